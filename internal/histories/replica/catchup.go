package replica

import (
	"cmp"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// progress has the final samples of one stream at one node.
type progress struct {
	latest, lowest Reading
	since          histories.Time // the start of the first sample
	advanced       histories.Time // the start of the sample in which the position last changed
}

// A Lag describes a node that has not caught up with another one.
type Lag struct {
	// Behind is the node's latest reading. Goal is a reading of the other node, with a later position or
	// with another digest.
	Behind, Goal Reading
	// Stuck means that the node has lagged without advancing for the second half of its time, and has answered after it.
	Stuck bool
}

func (a *Account) addFinal(n *Node, op histories.Op, s Sample) {
	if !slices.ContainsFunc(a.Nodes, func(n *Node) bool { return n.asked }) {
		a.deadline = s.Began.Add(a.patience)
	}
	n.asked, n.askedAt, n.Error = true, s.Began, op.Error
	if op.Error != "" {
		n.hasFinal = n.hasFinal && !s.Rewinds // the node may have discarded what it reported before
		return
	}
	current := map[string]Reading{} // an answer may also list earlier positions of a stream
	for _, state := range s.States {
		if state.Position >= current[state.Stream].Position {
			current[state.Stream] = Reading{state, n.Name, op.Index}
		}
	}
	earlier := n.progresses
	n.hasFinal, n.progresses = true, map[string]*progress{}
	for name, r := range current {
		p := earlier[name]
		switch {
		case p == nil:
			p = &progress{lowest: r, since: s.Began, advanced: s.Began}
		case r.Position < p.lowest.Position:
			p.lowest, p.advanced = r, s.Began
		case r.Position != p.latest.Position:
			p.advanced = s.Began
		}
		p.latest, n.progresses[name] = r, p
	}
}

// Silent returns the members that have answered no final probe. If the system rewinds, only the latest
// probe counts.
func (a *Account) Silent() []*Node {
	return slices.DeleteFunc(a.Members(), func(n *Node) bool { return n.hasFinal })
}

// peers returns the progress of the other members that hold the named stream of n, in the order of their
// first samples. It leaves out silent members.
func (a *Account) peers(n *Node, name string) (all []*progress) {
	for _, other := range a.Members() {
		if other != n && other.hasFinal && other.group == n.group && other.progresses[name] != nil {
			all = append(all, other.progresses[name])
		}
	}
	slices.SortStableFunc(all, func(p, q *progress) int { return cmp.Compare(p.since, q.since) })
	return all
}

// HasPeer reports whether another member holds one of the streams of n at the end.
func (a *Account) HasPeer(n *Node) bool {
	for name := range n.progresses {
		if a.peers(n, name) != nil {
			return true
		}
	}
	return false
}

// Lags returns a Lag for each stream in which a member has not caught up. A member must reach the lowest
// position that each other member has had in a final sample. That goal does not rise if positions move
// without requests, and it falls if the other member discards the end of its log.
func (a *Account) Lags() (all []Lag) {
	for _, n := range a.Members() {
		for _, name := range slices.Sorted(maps.Keys(n.progresses)) {
			own := n.progresses[name]
			if goal, lags := own.goalAmong(a.peers(n, name)); lags {
				unchangedSince := max(own.advanced, a.node(goal.Node).progresses[name].since)
				stuck := a.Expired(n) && n.Error == "" && unchangedSince <= a.deadline.Add(-a.patience/2)
				all = append(all, Lag{own.latest, goal, stuck})
			}
		}
	}
	return all
}

// goalAmong returns the reading of the first peer that p has not reached, and whether there is one. Another
// digest counts only if at least as many nodes have other digests as have that of p.
func (p *progress) goalAmong(peers []*progress) (goal Reading, lags bool) {
	same, different := 1, 0
	for _, peer := range peers {
		switch {
		case p.latest.Position < peer.lowest.Position:
			return peer.lowest, true
		case p.latest.contradicts(peer.latest):
			goal = cmp.Or(goal, peer.latest)
			different++
		case p.latest.State == peer.latest.State:
			same++
		}
	}
	return goal, different >= same
}

// Expired reports whether n was probed after its time to catch up.
func (a *Account) Expired(n *Node) bool { return n.asked && n.askedAt >= a.deadline }

// Done reports whether the run needs no further final samples. impaired means that a node has failed or
// has a damaged file; one sample of each node then suffices.
func (a *Account) Done(impaired bool) bool {
	switch {
	case slices.ContainsFunc(a.Nodes, func(n *Node) bool { return !n.asked }):
		return false
	case impaired, a.Hindrance() != "", len(a.Divergences) > 0:
		return true
	}
	timeLeft := slices.ContainsFunc(a.Nodes, func(n *Node) bool { return !a.Expired(n) })
	return !timeLeft || len(a.Silent())+len(a.Lags()) == 0
}
