package crdt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A pair is two elements that a read returned one directly after the other.
type pair struct{ first, second int32 }

// checkOrder reports the anomaly order-disagreement if no order of all elements agrees
// with every read. It sorts the elements topologically by the pairs of all reads. A cycle
// is left if there is no such order.
func (s *sequence) checkOrder(f *checker.Findings, x *object) {
	shown := map[pair]int{} // by pair: the first read that has it
	followers := make([][]int32, len(s.elements))
	before := make([]int, len(s.elements)) // by element: how many unsorted elements come directly before it
	for _, r := range x.reads {
		if s.repeats(r) {
			continue
		}
		for i := 1; i < len(r.ids); i++ {
			n := pair{r.ids[i-1], r.ids[i]}
			if _, known := shown[n]; !known {
				shown[n] = r.end
				followers[n.first] = append(followers[n.first], n.second)
				before[n.second]++
			}
		}
	}
	var free []int32
	for id, n := range before {
		if n == 0 {
			free = append(free, int32(id))
		}
	}
	for len(free) > 0 {
		id := free[len(free)-1]
		free = free[:len(free)-1]
		for _, next := range followers[id] {
			if before[next]--; before[next] == 0 {
				free = append(free, next)
			}
		}
	}
	if cycle := findCycle(followers, before); cycle != nil {
		s.reportCycle(f, cycle, shown)
	}
}

// repeats reports whether r returned an element twice.
func (s *sequence) repeats(r *read) bool {
	s.seen.Empty(len(s.elements))
	for _, id := range r.ids {
		if s.seen.Has(id) {
			return true
		}
		s.seen.Set(id)
	}
	return false
}

// findCycle returns elements that form a cycle: each comes before the next, and the last
// before the first. It is called after a topological sort. The argument followers has,
// for each element, those that a read returned directly after it. The argument before
// has, for each element, how many unsorted ones come directly before it. If all elements
// were sorted, the result is nil.
func findCycle(followers [][]int32, before []int) []int32 {
	previous := make([]int32, len(before))
	at := int32(-1)
	for id := range before {
		if before[id] == 0 {
			continue
		}
		at = int32(id)
		for _, next := range followers[id] {
			previous[next] = at
		}
	}
	if at < 0 {
		return nil
	}
	for range before { // as many steps back as there are elements end on the cycle
		at = previous[at]
	}
	cycle := []int32{at}
	for id := previous[at]; id != at; id = previous[id] {
		cycle = append(cycle, id)
	}
	slices.Reverse(cycle)
	return cycle
}

// reportCycle reports the anomaly order-disagreement, with the reads that form the cycle.
// The argument shown has, for each pair of neighbours, the first read that returned it.
// If one read has several consecutive pairs of the cycle, the message joins them.
func (s *sequence) reportCycle(f *checker.Findings, cycle []int32, shown map[pair]int) {
	by := func(i int) int {
		return shown[pair{cycle[i%len(cycle)], cycle[(i+1)%len(cycle)]}]
	}
	start := 0
	for by(start) == by(start+len(cycle)-1) {
		start++ // begin where another read takes over
	}
	var ops []int
	var why []string
	var wrong []int32 // the two elements that each of the ops has in order
	for i := start; i < start+len(cycle); {
		first, op := cycle[i%len(cycle)], by(i)
		for i++; i < start+len(cycle) && by(i) == op; i++ {
		}
		ops, wrong = append(ops, op), append(wrong, first, cycle[i%len(cycle)])
		why = append(why, fmt.Sprintf("op %d read %s before %s", op, s.ids.Texts[first], s.ids.Texts[cycle[i%len(cycle)]]))
	}
	f.With(s.misordered(wrong[0], wrong[1])).Addf("order-disagreement", records.Compact(ops), "reads disagree on the order: %s", strings.Join(why, ", "))
}

// misordered returns the fact that a read has the element first before second.
func (s *sequence) misordered(first, second int32) (string, any) {
	return fact.Misordered.Is([2]fact.Text{fact.Text(s.ids.Texts[first]), fact.Text(s.ids.Texts[second])})
}
