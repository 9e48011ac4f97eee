// Package contact works out from the faults in a history which nodes run, and which reach
// each other.
package contact

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/faultkind"
)

// Contact is the state of a cluster over time, as far as faults determine it: which nodes
// run, and which can reach each other.
type Contact struct {
	Nodes  []string
	States []State // ascending; the first begins with the history
}

// State is the state of the cluster between two changes: the begin or the end of a fault,
// a crash or a restart.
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
}

// Of returns the state of the nodes throughout h.
func Of(h histories.History, nodes []string) *Contact { return of(h, nodes, "") }

// WithLeavers is like Of, for a cluster whose nodes go on working after they have left the group.
func WithLeavers(h histories.History, nodes []string) *Contact { return of(h, nodes, "membership") }

// of returns the state of the nodes throughout h, without the faults of one kind.
func of(h histories.History, nodes []string, without string) *Contact {
	type change struct {
		fault string // id of the fault that begins or ends; "": the node does
		node  int
		begin bool
	}
	changes := map[int][]change{}
	faults := map[string]*fault{}
	for _, v := range h.Intervals() {
		f := &fault{kind: v.Kind}
		if without != "" && v.Kind == without || json.Unmarshal(v.Value, f) != nil {
			continue
		}
		id := fmt.Sprintf("%s/%d", v.ID, v.Inject) // a fault can be injected again after its cure
		faults[id] = f
		changes[v.Inject] = append(changes[v.Inject], change{fault: id, begin: true})
		if v.Over >= 0 && v.CuredWell {
			changes[v.Over] = append(changes[v.Over], change{fault: id})
		}
	}
	c := &Contact{Nodes: nodes}
	turns := 0
	down := make([]bool, len(nodes))
	var active []string
	now := histories.Time(0)
	c.add(0, now, down, nil)
	for i := range h.Len() {
		p := h.Process(i)
		if p.Client() || p.Nemesis() { // nodes in containers have other clocks
			now = max(now, h.Time(i))
		}
		changed := changes[i]
		if f := h.F(i); f == histories.CrashRecord || f == histories.RestartRecord {
			if n := slices.Index(nodes, p.String()); n >= 0 {
				turns++
				changed = append(changed, change{node: n, begin: f == histories.CrashRecord})
			}
		}
		if len(changed) == 0 {
			continue
		}
		for _, ch := range changed {
			switch {
			case ch.fault == "":
				down[ch.node] = ch.begin
			case ch.begin:
				active = append(active, ch.fault)
			default:
				active = slices.DeleteFunc(active, func(id string) bool { return id == ch.fault })
			}
		}
		var all []*fault
		for _, id := range active {
			all = append(all, faults[id])
		}
		c.add(i, now, down, all)
		c.States[len(c.States)-1].Turns = turns
	}
	return c
}

// fault has what the value of an injection says about its effect.
type fault struct {
	kind    string
	Targets []string `json:"targets"`
	Params  struct {
		Drop        map[string][]string `json:"drop"`
		Probability float64             `json:"probability"`
		Delay       histories.Duration  `json:"delay"`
		Rate        float64             `json:"rate"`
		Shape       string              `json:"shape"`
	} `json:"params"`
}

// harmless reports whether nodes in contact still work together under the fault. Links of
// that quality are ordinary.
func (f *fault) harmless() bool {
	switch f.kind {
	case "duplicate", "reorder":
		return true
	case "loss":
		return f.Params.Probability <= 0.05
	case "delay":
		return time.Duration(f.Params.Delay) <= 20*time.Millisecond
	case "bandwidth":
		return f.Params.Rate >= 200_000 // bytes per second
	}
	return false
}

// add adds the state that begins with op from, while the given faults are in force.
func (c *Contact) add(from int, at histories.Time, down []bool, faults []*fault) {
	n := len(c.Nodes)
	s := State{From: from, At: at, Out: slices.Clone(down), Mute: make([]bool, n), Drifts: make([]bool, n), Cut: make([]bool, n*n)}
	for _, f := range faults {
		switch traits := faultkind.Of(f.kind); {
		case traits.Halts && !traits.Files:
			c.mark(s.Out, f.Targets)
			s.Admin = s.Admin || traits.Admin
		case traits.Clients:
			c.mark(s.Mute, f.Targets)
		case traits.Cuts:
			for node, from := range f.Params.Drop { // the order makes no difference
				if i := slices.Index(c.Nodes, node); i >= 0 {
					c.mark(s.Cut[i*n:(i+1)*n], from)
				}
			}
		case traits.Admin:
			s.Admin = true
		case f.kind == "clock":
			if f.Params.Shape == "drift" {
				c.mark(s.Drifts, f.Targets)
			}
		default:
			s.Narrow = s.Narrow || f.kind == "bandwidth"
			s.Lossy = s.Lossy || f.kind == "loss"
			s.Rough = s.Rough || !f.harmless()
		}
	}
	k := len(c.States)
	s.Moved = s.Admin || k > 0 && c.States[k-1].Moved
	s.join(n)
	if k > 0 && c.States[k-1].From == from {
		c.States = c.States[:k-1]
	}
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
func (c *Contact) Steady(h histories.History, call histories.Span, settling time.Duration, i int, others ...int) bool {
	now := c.During(call.End)
	for k := now; k >= 0; k-- {
		s := &c.States[k]
		if s.Mute[i] || s.Rough || s.Turns != c.States[now].Turns || slices.ContainsFunc(others, func(j int) bool { return !s.Hear(i, j) }) {
			return false
		}
		if s.From <= call.Begin && s.At.Add(settling) <= h.Time(call.Begin) {
			return true
		}
	}
	return false
}

// SameGroup reports whether node i has the same group in two successive states, given by
// their numbers, and no process ended or began in between.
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

// quick is the time in which a healthy cluster answers most requests.
const quick = 100 * time.Millisecond

// Quick reports whether the cluster answers at least half of the successful requests quickly. In
// a slower one, messages arrive after nodes have repeated them or given up. Requests are then
// refused although no node is at fault.
func Quick(h histories.History) bool {
	all, soon := 0, 0
	for c := range h.Spans() {
		if c.Outcome == histories.OK && h.Process(c.Begin).Client() {
			if all++; h.Time(c.End) <= h.Time(c.Begin).Add(quick) {
				soon++
			}
		}
	}
	return 2*soon >= all
}

// Late returns the length of the overload or stall that op i records, or 0.
func Late(h histories.History, i int) time.Duration {
	if h.Process(i) != histories.World {
		return 0
	}
	switch h.F(i) {
	case histories.LoadRecord:
		if l, err := histories.Decode[histories.Load](h.At(i)); err == nil && l.Overloaded() {
			return l.For
		}
	case histories.StallRecord:
		if s, err := histories.Decode[histories.Stall](h.At(i)); err == nil {
			return s.For
		}
	}
	return 0
}
