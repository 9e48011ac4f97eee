package object

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// This file judges the final reads of each node by themselves, so that no other node makes up for what they lack.

// A gap is a final read that lacks a known element.
type gap struct {
	read    int  // index in timelines.reads, or noRead
	arrival int  // completion of the read from which on the node has returned the element, or noRead
	mayCome bool // the node's last read is provisional, and lacks the element too
}

// finalGaps has what the final reads lack. Its slices have one value for each element, and are nil without final reads.
type finalGaps struct {
	gaps      []gap // the read proves a loss
	awaited   []int // a provisional read, after which its node has not returned the element, or noRead
	heldUntil []int // the last completion of a final read that returned the element, or noRead
}

// findGaps sets t.finalGaps.
func (t *timelines) findGaps() {
	var nodes []string
	byNode := map[string][]int{}
	for i, r := range t.reads {
		if node := t.h.Node(r.begin); t.h.Final(r.begin) {
			if byNode[node] == nil {
				nodes = append(nodes, node)
			}
			byNode[node] = append(byNode[node], i)
		}
	}
	if nodes == nil {
		return
	}
	n := len(t.order)
	t.finalGaps = finalGaps{slices.Repeat([]gap{{read: noRead}}, n), slices.Repeat([]int{noRead}, n), slices.Repeat([]int{noRead}, n)}
	for _, node := range nodes {
		lost, awaited := t.gapsOf(byNode[node])
		for i := range n {
			// An element that never arrives is a better example than a late one.
			if before := t.gaps[i]; lost[i].read != noRead && (before.read == noRead || before.late() && !lost[i].late()) {
				t.gaps[i] = lost[i]
			}
			if !t.resigned[node] {
				t.awaited[i] = max(t.awaited[i], awaited[i])
			}
		}
	}
}

func (g gap) late() bool { return g.arrival != noRead || g.mayCome }

// gapsOf returns the values of finalGaps for the final reads of one node, and updates t.heldUntil.
func (t *timelines) gapsOf(reads []int) (lost []gap, awaited []int) {
	lost, awaited = slices.Repeat([]gap{{read: noRead}}, len(t.order)), slices.Repeat([]int{noRead}, len(t.order))
	var has number.Marks
	for _, n := range reads {
		r := t.reads[n]
		has.Empty(len(t.ids.Texts))
		for _, id := range r.ids {
			has.Set(id)
		}
		overdue := catchup.IsOverdue(t.h, r.begin)
		for i, id := range t.order {
			g, known := &lost[i], t.known[i]
			switch {
			case has.Has(id):
				t.heldUntil[i] = max(t.heldUntil[i], r.end)
				if awaited[i] != noRead && t.reads[awaited[i]].end < r.begin {
					awaited[i] = noRead
				}
				if g.read == noRead || r.begin < t.reads[g.read].end {
					continue
				}
				if t.makesUpFor(r, t.reads[g.read]) {
					g.read = noRead
				} else if g.arrival == noRead {
					g.arrival, g.mayCome = r.end, false
				}
			case known > r.begin:
			case g.read != noRead && !(r.final && t.makesUpFor(r, t.reads[g.read])):
				g.arrival, g.mayCome = noRead, !r.final && !catchup.Marked(t.h, t.reads[g.read].begin)
			case !r.final && t.isAwaited(i):
				awaited[i] = n
			case r.final && t.times.Healed() && (overdue || t.times.InLoad(known)): // a deadline is only for the elements of the load
				*g = gap{read: n, arrival: noRead}
			}
		}
	}
	return lost, awaited
}

// makesUpFor reports whether a node's read takes the place of an earlier one. It does not if the earlier read had a deadline,
// or if a test request came between them.
func (t *timelines) makesUpFor(later, earlier setRead) bool {
	missedDeadline := !catchup.Marked(t.h, earlier.begin) && catchup.Marked(t.h, later.begin)
	return !missedDeadline && t.times.TestsBefore(earlier.begin) == t.times.TestsBefore(later.begin)
}

// isAwaited reports whether a run repeats its reads for the element at position i. After the first test request, it does
// so only for acknowledged elements, and for those that earlier reads have returned.
func (t *timelines) isAwaited(i int) bool {
	return t.adds[t.order[i]].outcome == histories.OK || t.times.TestsBefore(t.known[i]) == 0
}

// reportAwaited makes the verdict Unknown if provisional reads lack elements. lacking has such a read for each of
// them, and first is the position of the first one.
func (t *timelines) reportAwaited(lacking []int, first int) {
	r, what := t.reads[lacking[0]], t.ids.Texts[t.order[first]]
	if others := len(slices.DeleteFunc(lacking[1:], func(read int) bool { return t.reads[read].end != r.end })); others > 0 {
		what += " and " + plural.Count(others, "other element")
	}
	t.Undecided(reason.Independent(t.Stats,
		fmt.Sprintf("%sop %d%s lacks %s%s", display.Object(t.key), r.end, spread.At(t.h.Node(r.begin)), what, catchup.Advice("--timeout"))))
}
