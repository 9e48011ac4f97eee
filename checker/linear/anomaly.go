package linear

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// anomaly returns the anomaly that a witness proves. failed is a failed call that tried to write
// the witness's missing value, or nil.
//
// Ops has the support too, unless that is long or edited. Then the Excerpt has it.
func (m Model[S, C]) anomaly(h histories.History, kind, key string, part []span[C], w *witness, failed *histories.Span) checker.Anomaly {
	w.facts.Add(fact.NoLinearization.Holds())
	a := checker.Anomaly{Kind: kind, Key: display.Name(key), Why: w.why, Steps: w.steps, Facts: w.facts.Map}
	listed := slices.Concat(w.support, w.spans)
	if w.plain != nil || len(w.support) > 0 && len(listed) > witnessMax {
		listed, a.Excerpt = w.spans, m.excerpt(h, part, w)
	}
	for _, i := range listed {
		a.Ops = append(a.Ops, part[i].op())
	}
	if failed != nil {
		if !slices.Contains(a.Ops, failed.End) {
			a.Ops = slices.Insert(a.Ops, 0, failed.End)
		}
		a.Why += fmt.Sprintf(": op %d (process %s) tried to, but failed", failed.End, h.Process(failed.End))
	}
	a.Why = display.Object(key) + a.Why
	return a
}

// excerpt returns the ops of all calls of a witness, as a history of their own.
func (m Model[S, C]) excerpt(h histories.History, part []span[C], w *witness) (ops []histories.Op) {
	for _, i := range w.calls() {
		s := part[i]
		call := []histories.Op{h.At(s.begin)}
		if end := h.Pair(s.begin); end >= 0 {
			call = append(call, h.At(end))
		} else if call[0].Type != histories.Invoke {
			call = append(call, call[0])
			call[0].Type, call[0].Error = histories.Invoke, ""
		}
		if slices.Contains(w.plain, i) {
			_, f, argument := m.values.plain(s.call)
			for k := range call {
				call[k].F, call[k].Value = f, json.RawMessage(argument)
			}
		}
		ops = append(ops, call...)
	}
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return a.Index - b.Index })
	return ops
}

// calls returns the spans and the support of w, sorted.
func (w *witness) calls() []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.spans, w.support))))
}

// pick returns the calls of part with the given indices.
func pick[C any](part []span[C], indices []int) []span[C] {
	sub := make([]span[C], len(indices))
	for k, i := range indices {
		sub[k] = part[i]
	}
	return sub
}

// indices returns the numbers below n.
func indices(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// without returns a copy of all without the numbers in sorted.
func without(all, sorted []int) []int {
	return slices.DeleteFunc(slices.Clone(all), func(i int) bool {
		_, found := slices.BinarySearch(sorted, i)
		return found
	})
}

// lastOf returns the last n numbers of all, or all of them if they are fewer.
func lastOf(all []int, n int) []int { return all[max(0, len(all)-n):] }
