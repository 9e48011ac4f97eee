package catchup

import (
	"sort"

	"github.com/torture-harness/torture/histories"
)

// StillArriving is the reason of the verdict Unknown for a history of which EndsArriving is true.
const StillArriving = "acknowledged writes were still arriving at the time limit of the final reads: raise --recovery or lower --rate"

// EndsArriving reports whether data still arrived when the final operations of h reached their time limit.
func EndsArriving(h histories.History) bool {
	last := h.Len() - 1
	for last >= 0 && !(AtRest(h, last) && h.Type(last) == histories.Invoke) {
		last--
	}
	return last >= 0 && h.Ext(last, Arriving) != nil
}

// FirstCanary returns the first op of h for which IsCanary is true, or h.Len().
func FirstCanary(h histories.History) (i int) {
	for i < h.Len() && !IsCanary(h, i) {
		i++
	}
	return i
}

// BeforeCanaries returns the part of h before the first test request of the recovery check. ok is false if h has none.
// The probe's writes blur the evidence of an earlier defect, so this part gives that defect its better name and measure.
// The part has all final operations, even if h was cut short.
func BeforeCanaries(h histories.History) (before histories.History, ok bool) {
	end := FirstCanary(h)
	if end == h.Len() {
		return h, false
	}
	var b histories.Builder
	b.Grow(end)
	for i := range end {
		if b.Add(h.At(i)) != nil {
			return h, false
		}
	}
	return b.History().WithCompleteness(histories.Complete), true
}

// Tests has the invocations of a history's test requests, in ascending order.
type Tests []int

// TestsIn returns the test requests of h. from is the first op of its final phase.
func TestsIn(h histories.History, from int) (t Tests) {
	for i := from; i < h.Len(); i++ {
		if h.Type(i) == histories.Invoke && IsTest(h, i) {
			t = append(t, i)
		}
	}
	return t
}

// Before returns the number of test requests that began before op i. If it differs for two reads, then the later one
// does not show that the system has caught up by itself: a new write may replace missing data, or push it out of a buffer.
func (t Tests) Before(i int) int { return sort.SearchInts(t, i) }
