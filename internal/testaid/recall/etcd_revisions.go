package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// revisionKinds are the anomalies of members that disagree on revisions.
var revisionKinds = []string{"version-conflict", "version-order", "applied-twice", "replica-divergence"}

// A numbering is the revision that a member has given to a write, or to an index of the Raft log.
type numbering struct {
	of, node string
	revision int64
	op       int
}

// numberingsOf returns those that writes, watches and the probe of replicas show, in the order of the history.
func numberingsOf(r *run) (all []numbering) {
	h, changes := r.history, changesOf(r)
	for _, s := range streamsOf(h, never) {
		changes = append(changes, s.events...)
	}
	for _, e := range changes {
		if isWrite := len(e.Value) > 0 && string(e.Value) != "null"; isWrite {
			all = append(all, numbering{fmt.Sprintf("write %s %s", e.Key, e.Value), h.Node(e.op), e.Revision, e.op})
		}
	}
	for i, op := range h.All() {
		sample, _ := replica.Of(op)
		for _, state := range sample.States {
			n := numbering{of: fmt.Sprint("index ", state.Position), node: op.Node, op: i}
			if _, err := fmt.Sscanf(state.Digest, "revision %d", &n.revision); err == nil {
				all = append(all, n)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b numbering) int { return cmp.Compare(a.op, b.op) })
	return all
}

// A shift is a disagreement on a revision. Either one member has applied too much, or one too little.
type shift struct {
	high, low numbering
	time      histories.Time
	// tooHigh and tooLow name the wrong side, if a majority or the member's own earlier answer decides it.
	tooHigh, tooLow bool
}

// firstShift returns the run's first shift, and whether there is one. Later ones may follow from it.
func firstShift(r *run) (shift, bool) {
	if !r.has(revisionKinds...) {
		return shift{}, false
	}
	all, earliest := numberingsOf(r), map[string]numbering{}
	for i, n := range all {
		first := cmp.Or(earliest[n.of], n)
		earliest[n.of] = first
		if first.revision == n.revision {
			continue
		}
		s := shift{high: n, low: first, time: r.history.Time(n.op)}
		if n.revision < first.revision {
			s.high, s.low = first, n
		}
		if n.node == first.node {
			s.tooHigh, s.tooLow = s.high == n, s.low == n
		} else {
			votes := []numbering{s.low, s.high}
			// The probe often sees only two members at an index. If either may be wrong, later numberings
			// decide. They are weaker evidence, since two members may each have skipped an entry by then.
			if crashedInDefragmentation(r, s.high.node, s.time) {
				votes = append(votes, all[i:]...)
			}
			right := s.backedNode(votes, majorities(all, r.manifest.Nodes))
			s.tooHigh, s.tooLow = right == s.low.node, right == s.high.node
		}
		return s, true
	}
	return shift{}, false
}

// majorities returns a function that gives the nodes which agree with a numbering, or nil if they are no majority.
func majorities(all []numbering, size int) func(numbering) map[string]bool {
	type claim struct {
		of       string
		revision int64
	}
	nodes := map[claim]map[string]bool{}
	for _, n := range all {
		c := claim{n.of, n.revision}
		if nodes[c] == nil {
			nodes[c] = map[string]bool{}
		}
		nodes[c][n.node] = true
	}
	return func(n numbering) map[string]bool {
		if agreeing := nodes[claim{n.of, n.revision}]; 2*len(agreeing) > size {
			return agreeing
		}
		return nil
	}
}

// backedNode returns the node of s with which a majority agrees, or "". The first vote on which a majority includes
// only one of the two nodes decides. Votes on revisions before the shift do not count.
func (s shift) backedNode(votes []numbering, majority func(numbering) map[string]bool) string {
	for _, n := range votes {
		switch agreeing := majority(n); {
		case n.revision < s.low.revision, agreeing[s.low.node] == agreeing[s.high.node]:
		case agreeing[s.low.node]:
			return s.low.node
		default:
			return s.high.node
		}
	}
	return ""
}

func (s shift) String() string {
	return fmt.Sprintf("%s has revision %d at %s (op %d), but %d at %s (op %d)",
		s.low.of, s.low.revision, s.low.node, s.low.op, s.high.revision, s.high.node, s.high.op)
}
