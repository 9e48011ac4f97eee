// Package progress measures for how long nodes could work together, even while faults kept
// other nodes away. Checkers use it to judge progress during faults: a node is stalled if a step is
// still missing after enough of that time.
package progress

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/contact"
	"github.com/torture-harness/torture/histories"
)

// margins are the parts of a period of contact that do not count.
type margins struct {
	settling time.Duration // at its start: for old messages to drain, and for connections to open
	transit  time.Duration // at its end: for an exchange that is under way
}

var (
	simulated = margins{settling: time.Second, transit: 500 * time.Millisecond}
	// A connection between containers can stay dead for two seconds after a partition.
	containers = margins{settling: 3 * time.Second, transit: time.Second}
)

// explored is the first process of a history in which a search, not a clock, has ordered the events.
var explored = histories.Named("nemesis/asynchrony")

// A Timeline has the periods in which nodes were in contact. Its methods name nodes by their
// positions in the list that Of got, and moments by the indices of ops.
type Timeline struct {
	margins
	h       histories.History
	contact *contact.Contact
	late    []period            // the machine was overloaded, or the harness stood still
	periods map[string][]period // of contact, by the nodes
}

type period struct{ from, to histories.Time }

// Of returns the timeline of the nodes, and adds what the caller judges to the properties of f.
// The limit is the time that the caller allows for a step.
//
// The result is nil if nothing can be judged: the limit is 0, the history is shorter or explored,
// or the cluster is so slow that no limit holds.
func Of(f *checker.Findings, what string, h histories.History, nodes []string, limit time.Duration) *Timeline {
	if limit == 0 {
		return nil
	}
	return In(f, what, h, contact.Of(h, nodes), limit)
}

// In is like Of, for a caller that has worked out the contact between the nodes.
func In(f *checker.Findings, what string, h histories.History, c *contact.Contact, limit time.Duration) *Timeline {
	last := h.Len() - 1
	if limit == 0 || last < 0 || h.Clock(last) < h.Clock(0).Add(limit) || h.Process(0) == explored {
		return nil
	}
	t := &Timeline{margins: simulated, h: h, contact: c, periods: map[string][]period{}}
	if !slices.ContainsFunc(t.contact.States, calm) {
		return nil
	}
	if !contact.Quick(h) {
		f.Skipped(what + ": the cluster needs long for most requests")
		return nil
	}
	f.Looked(what)
	if h.Lamport(last) > 0 {
		t.margins = containers
	}
	for i := range h.Len() {
		if d := contact.Late(h, i); d > 0 {
			t.late = append(t.late, period{h.Clock(i).Add(-d), h.Clock(i)})
		}
	}
	return t
}

// calm reports whether links are as good as without faults, unless they are cut.
func calm(s contact.State) bool { return !s.Rough && !s.Lossy && !s.Narrow }

// Together returns for how long the nodes could work together between two ops. They ran, heard
// each other over calm links, and their clocks kept time. The margins of each such period do not
// count, nor does the time in which an exchange could not have ended before op to.
func (t *Timeline) Together(from, to int, nodes ...int) time.Duration {
	asked := period{t.h.Clock(from), t.h.Clock(to).Add(-t.transit)}
	if asked.to <= asked.from {
		return 0
	}
	var sum time.Duration
	for _, p := range t.periodsOf(nodes) {
		sum += asked.overlap(period{p.from.Add(t.settling), p.to.Add(-t.transit)})
	}
	for _, p := range t.late {
		sum -= p.overlap(period{asked.from, t.h.Clock(to)})
	}
	return max(sum, 0)
}

// Throughout reports whether the nodes could work together for all of the time d before op i.
func (t *Timeline) Throughout(i int, d time.Duration, nodes ...int) bool {
	asked := period{t.h.Clock(i).Add(-d - t.settling), t.h.Clock(i)}
	covers := func(p period) bool { return p.from <= asked.from && asked.to <= p.to }
	overlaps := func(p period) bool { return p.overlap(asked) > 0 }
	return slices.ContainsFunc(t.periodsOf(nodes), covers) && !slices.ContainsFunc(t.late, overlaps)
}

func (p period) overlap(o period) time.Duration {
	return max(0, min(p.to, o.to)-max(p.from, o.from)).Duration()
}

// periodsOf returns the periods in which the nodes could work together, with their margins.
func (t *Timeline) periodsOf(nodes []int) []period {
	key := fmt.Sprint(nodes)
	all, known := t.periods[key]
	if known {
		return all
	}
	before := false
	for k, s := range t.contact.States {
		now := calm(s) && !slices.ContainsFunc(nodes, func(i int) bool {
			return s.Drifts[i] || slices.ContainsFunc(nodes, func(j int) bool { return !s.Hear(i, j) })
		})
		if now && !before {
			all = append(all, period{from: t.h.Clock(s.From)})
		}
		if before = now; now {
			all[len(all)-1].to = t.h.Clock(t.end(k))
		}
	}
	t.periods[key] = all
	return all
}

// end returns the op with which state k ends.
func (t *Timeline) end(k int) int {
	if k+1 < len(t.contact.States) {
		return t.contact.States[k+1].From
	}
	return t.h.Len() - 1
}

// A Group is a set of nodes that no other node was in contact with between two ops.
type Group struct {
	From, To int
	Nodes    []int
}

// Groups returns the successive groups of a node. A group has no nodes while that node is out of
// service.
func (t *Timeline) Groups(node int) (all []Group) {
	for k, s := range t.contact.States {
		g := Group{From: s.From, To: t.end(k)}
		for i, number := range s.Group {
			if number >= 0 && number == s.Group[node] {
				g.Nodes = append(g.Nodes, i)
			}
		}
		if last := len(all) - 1; last >= 0 && slices.Equal(all[last].Nodes, g.Nodes) {
			all[last].To = g.To
		} else {
			all = append(all, g)
		}
	}
	return all
}
