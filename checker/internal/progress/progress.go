// Package progress measures for how long nodes could work together, even while faults kept
// other nodes away. Checkers use it to judge progress during faults: a node is stalled if a step is
// still missing after enough of that time.
package progress

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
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
	h        histories.History
	contact  *timeline.Contact
	late     timeline.Periods[histories.Time] // the machine was overloaded, or the harness stood still
	together map[string][]period              // of contact, by the nodes
}

type period = timeline.Period[histories.Time]

// Of returns the timeline of the nodes, and adds what the caller judges to the properties of f.
// The limit is the time that the caller allows for a step.
//
// The result is nil if nothing can be judged: the limit is 0, the history is shorter or explored,
// or the cluster is so slow that no limit holds.
func Of(f *checker.Findings, what string, h histories.History, nodes []string, limit time.Duration) *Timeline {
	if !measurable(h, limit) {
		return nil
	}
	return In(f, what, h, timeline.Of(h).Contact(nodes), limit)
}

// In is like Of, for a caller that has worked out the contact between the nodes.
func In(f *checker.Findings, what string, h histories.History, c *timeline.Contact, limit time.Duration) *Timeline {
	if !measurable(h, limit) {
		return nil
	}
	t := &Timeline{margins: simulated, h: h, contact: c, late: c.Late(h.Clock), together: map[string][]period{}}
	if !slices.ContainsFunc(t.contact.States, calm) {
		return nil
	}
	if !Quick(h) {
		f.Skipped(what + ": most requests were too slow to tell")
		return nil
	}
	f.Looked(what)
	if h.Lamport(h.Len()-1) > 0 {
		t.margins = containers
	}
	return t
}

// measurable reports whether a step can exceed the limit in h.
func measurable(h histories.History, limit time.Duration) bool {
	return limit != 0 && h.Len() > 0 && h.Clock(h.Len()-1) >= h.Clock(0).Add(limit) && h.Process(0) != explored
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

// calm reports whether links are as good as without faults, unless they are cut.
func calm(s timeline.State) bool { return !s.Rough && !s.Lossy && !s.Narrow }

// Together returns for how long the nodes could work together between two ops. They ran, heard
// each other over calm links, and their clocks kept time. The margins of each such period do not
// count, nor does the time in which an exchange could not have ended before op to.
func (t *Timeline) Together(from, to int, nodes ...int) time.Duration {
	begin, end := t.h.Clock(from), t.h.Clock(to)
	sum := -t.late.Within(begin, end)
	for _, p := range t.periodsOf(nodes) {
		sum += max(0, min(end, p.To).Add(-t.transit)-max(begin, p.From.Add(t.settling)))
	}
	return max(sum, 0).Duration()
}

// Throughout reports whether the nodes could work together for all of the time d before op i.
func (t *Timeline) Throughout(i int, d time.Duration, nodes ...int) bool {
	begin, end := t.h.Clock(i).Add(-d-t.settling), t.h.Clock(i)
	covers := func(p period) bool { return p.From <= begin && end <= p.To }
	return slices.ContainsFunc(t.periodsOf(nodes), covers) && t.late.Within(begin, end) == 0
}

// periodsOf returns the periods in which the nodes could work together, with their margins.
func (t *Timeline) periodsOf(nodes []int) []period {
	key := fmt.Sprint(nodes)
	all, known := t.together[key]
	if known {
		return all
	}
	before := false
	for k, s := range t.contact.States {
		now := calm(s) && !slices.ContainsFunc(nodes, func(i int) bool {
			return s.Drifts[i] || slices.ContainsFunc(nodes, func(j int) bool { return !s.Hear(i, j) })
		})
		if now && !before {
			all = append(all, period{From: t.h.Clock(s.From)})
		}
		if before = now; now {
			all[len(all)-1].To = t.h.Clock(t.end(k))
		}
	}
	t.together[key] = all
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
// service, or during a gap between faults, in which its contacts are unknown.
func (t *Timeline) Groups(node int) (all []Group) {
	for k, s := range t.contact.States {
		g := Group{From: s.From, To: t.end(k)}
		for i, number := range s.Group {
			if !s.Gap && number >= 0 && number == s.Group[node] {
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
