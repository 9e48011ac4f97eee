package timeline

import (
	"encoding/json"
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Contact is the state of a cluster over time: which nodes run, and which can reach each other. It
// assumes that each fault acts whenever it is possibly in force.
type Contact struct {
	*Timeline
	Nodes  []string
	States []State // ascending; the first begins with the history

	effects []effect // in the order of their injection
}

// State is the state of the cluster between two changes: the begin or the end of a fault or of
// a gap between faults, a crash or a restart.
type State struct {
	From int            // index of the op with which it begins
	At   histories.Time // time at which it begins

	Turns  int    // number of crashes and restarts so far; a fault may end a process later than it begins
	Out    []bool // by node: it is down, paused or removed from the group
	Mute   []bool // by node: it is cut off from clients
	Drifts []bool // by node: its clock runs too fast or too slowly
	Narrow bool   // the bandwidth of links is limited
	Lossy  bool   // messages are lost, at least now and then
	Rough  bool   // many messages are lost, or wait for long
	Admin  bool   // an administrator is changing the cluster
	Moved  bool   // an administrator has changed the cluster, now or before
	Cut    []bool // by i*len(nodes)+j: node i does not hear node j

	Group []int  // by node: number of its group, which has all nodes in contact with it, directly or not; -1: it is out
	Whole []bool // by group: each node hears all others directly

	// Gap says that the state may be a gap between two faults that separate nodes: one is being healed while the
	// other is being injected. An unverified fault counts as both for as long as it lasts. More nodes may then
	// be in contact than the state shows.
	Gap bool
}

// Contact returns the state of the nodes throughout the history. It ignores the faults of the kinds in except.
func (t *Timeline) Contact(nodes []string, except ...string) *Contact {
	var effects []effect
	var turns []int // crashes and restarts
	changes := []int{0}
	for _, f := range t.Faults {
		e := effect{fault: f}
		if !slices.Contains(except, f.Kind) && (!f.Traits().Links || json.Unmarshal(f.Value, &e) == nil) {
			effects, changes = append(effects, e), append(changes, f.Possibly.From, f.Possibly.To)
		}
	}
	down := make([]Periods[int], len(nodes))
	for n, node := range nodes {
		down[n], turns = t.Down(node), slices.Concat(turns, t.Lives[node], t.Restarts[node])
	}
	slices.Sort(turns)
	changes = append(changes, turns...)
	gaps := gapsBetween(effects)
	for _, gap := range gaps {
		changes = append(changes, gap.From, gap.To)
	}
	slices.Sort(changes)

	c := &Contact{Timeline: t, Nodes: nodes, effects: effects}
	var active []effect
	for _, i := range slices.Compact(changes) {
		if i == histories.Never {
			break
		}
		if len(effects) > 0 && effects[0].fault.Inject == i {
			active, effects = append(active, effects[0]), effects[1:]
		}
		active = slices.DeleteFunc(active, func(e effect) bool { return e.fault.Possibly.To == i })
		s := State{From: i, Turns: sort.SearchInts(turns, i+1), Gap: gaps.Covers(i, i+1)}
		if i > 0 || len(active) > 0 { // otherwise the state has lasted since the run began
			s.At = t.harnessTime(i)
		}
		for _, periods := range down {
			s.Out = append(s.Out, periods.Covers(i, i+1))
		}
		c.add(s, active)
	}
	return c
}

// gapsBetween returns the gaps that State.Gap describes. The last op of a period begins the first state after
// the gap. The effects must be in the order of their injection.
func gapsBetween(effects []effect) Periods[int] {
	var gaps []Period[int]
	add := func(ending, beginning Fault) {
		from := max(ending.Inject, ending.Certainly.To, beginning.Inject)
		to := min(ending.Possibly.To, beginning.Certainly.From, beginning.Possibly.To)
		if from < to {
			gaps = append(gaps, Period[int]{from, to})
		}
	}
	for k, a := range effects {
		for _, b := range effects[k+1:] {
			if b.fault.Inject > a.fault.Possibly.To {
				break
			}
			if a.separates() && b.separates() {
				add(a.fault, b.fault)
				add(b.fault, a.fault)
			}
		}
	}
	return Union(gaps)
}

// harnessTime returns the time of the last op of a client or a nemesis up to op i. Nodes in
// containers have other clocks.
func (t *Timeline) harnessTime(i int) histories.Time {
	for i = min(i, t.h.Len()-1); i >= 0; i-- {
		if p := t.h.Process(i); p.Client() || p.Nemesis() {
			return t.h.Time(i)
		}
	}
	return 0
}

// An effect is a fault with the parameters that say how it acts on links.
type effect struct {
	fault  Fault
	Params struct {
		Drop        map[string][]string `json:"drop"`
		Probability float64             `json:"probability"`
		Delay       histories.Duration  `json:"delay"`
		Rate        float64             `json:"rate"`
	} `json:"params"`
}

// takesOut reports whether the fault takes its victims out of service. A node with a faulty disk still takes part.
func (e effect) takesOut() bool { return e.fault.Traits().Halts && !e.fault.Traits().Files }

// separates reports whether the fault takes nodes out of contact with others.
func (e effect) separates() bool { return e.takesOut() || e.fault.Traits().Cuts }

// harmless reports whether nodes in contact still work together under the fault. Links of
// that quality are ordinary.
func (e effect) harmless() bool {
	switch e.fault.Kind {
	case "duplicate", "reorder":
		return true
	case "loss":
		return e.Params.Probability <= 0.05
	case "delay":
		return time.Duration(e.Params.Delay) <= 20*time.Millisecond
	case "bandwidth":
		return e.Params.Rate >= 200_000 // bytes per second
	}
	return false
}

// add appends the state s, with the effects of the faults that are in force in it.
func (c *Contact) add(s State, active []effect) {
	n := len(c.Nodes)
	s.Mute, s.Drifts, s.Cut = make([]bool, n), make([]bool, n), make([]bool, n*n)
	for _, e := range active {
		f := e.fault
		switch traits := f.Traits(); {
		case e.takesOut():
			c.mark(s.Out, f.Targets)
			s.Admin = s.Admin || traits.Admin
		case traits.Clients:
			c.mark(s.Mute, f.Targets)
		case traits.Cuts:
			for node, from := range e.Params.Drop { // the order makes no difference
				if i := slices.Index(c.Nodes, node); i >= 0 {
					c.mark(s.Cut[i*n:(i+1)*n], from)
				}
			}
		case traits.Admin:
			s.Admin = true
		case f.Drifts():
			c.mark(s.Drifts, f.Targets)
		case !traits.Skews:
			s.Narrow = s.Narrow || f.Kind == "bandwidth"
			s.Lossy = s.Lossy || f.Kind == "loss"
			s.Rough = s.Rough || !e.harmless()
		}
	}
	k := len(c.States)
	s.Moved = s.Admin || k > 0 && c.States[k-1].Moved
	s.join(n)
	c.States = append(c.States, s)
}

func (c *Contact) mark(set []bool, nodes []string) {
	for _, name := range nodes {
		if i := slices.Index(c.Nodes, name); i >= 0 {
			set[i] = true
		}
	}
}

// Hear reports whether nodes i and j run and hear each other.
func (s *State) Hear(i, j int) bool {
	n := len(s.Out)
	return !s.Out[i] && !s.Out[j] && (i == j || !s.Cut[i*n+j] && !s.Cut[j*n+i])
}

// join fills in the groups of n nodes.
func (s *State) join(n int) {
	s.Group = slices.Repeat([]int{-1}, n)
	for first := range n {
		if s.Group[first] >= 0 || s.Out[first] {
			continue
		}
		g := len(s.Whole)
		s.Group[first] = g
		members := []int{first}
		for k := 0; k < len(members); k++ {
			i := members[k]
			for j := range n { // one direction is enough to disturb the others
				if s.Group[j] < 0 && !s.Out[j] && (!s.Cut[i*n+j] || !s.Cut[j*n+i]) {
					s.Group[j] = g
					members = append(members, j)
				}
			}
		}
		whole := !slices.ContainsFunc(members, func(i int) bool {
			return slices.ContainsFunc(members, func(j int) bool { return !s.Hear(i, j) })
		})
		s.Whole = append(s.Whole, whole)
	}
}

// CertainlyCut returns the ops at which a verified fault kept node i from hearing node j.
func (c *Contact) CertainlyCut(i, j int) Periods[int] {
	var periods []Period[int]
	for _, e := range c.effects {
		if e.fault.Traits().Cuts && slices.Contains(e.Params.Drop[c.Nodes[i]], c.Nodes[j]) {
			periods = append(periods, e.fault.Certainly)
		}
	}
	return Union(periods)
}

// During returns the number of the state in which op i falls.
func (c *Contact) During(i int) int {
	k, found := slices.BinarySearchFunc(c.States, i, func(s State, i int) int { return s.From - i })
	if !found {
		k--
	}
	return k
}

// Lossy reports whether messages were lost at some time between two ops.
func (c *Contact) Lossy(from, to int) bool {
	return slices.ContainsFunc(c.States[c.During(from):c.During(to)+1], func(s State) bool { return s.Lossy })
}

// Steady reports whether node i, which clients could reach, was in contact with others during a
// call, and for the time settling before. No process may have ended or begun meanwhile, and no
// fault may have kept many messages away.
func (c *Contact) Steady(call histories.Span, settling time.Duration, i int, others ...int) bool {
	now := c.During(call.End)
	for k := now; k >= 0; k-- {
		s := &c.States[k]
		if s.Mute[i] || s.Rough || s.Turns != c.States[now].Turns || slices.ContainsFunc(others, func(j int) bool { return !s.Hear(i, j) }) {
			return false
		}
		if s.From <= call.Begin && s.At.Add(settling) <= c.Time(call.Begin) {
			return true
		}
	}
	return false
}

// SameGroup reports whether node i has the same group in two successive states, given by
// their numbers. No process may have ended or begun in between.
func (c *Contact) SameGroup(i, a, b int) bool {
	if c.States[a].Turns != c.States[b].Turns {
		return false
	}
	x, y := c.States[a].Group, c.States[b].Group
	for j := range x {
		if (x[j] == x[i]) != (y[j] == y[i]) {
			return false
		}
	}
	return true
}
