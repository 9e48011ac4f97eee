package linear

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// withExcerpts returns c with excerpts for anomalies whose reads depend on more updates than
// a proof can list. edit gets the ops of an anomaly's calls, in order. It changes their
// values so that they show the anomaly by themselves, and reports whether it changed any.
func withExcerpts(c checker.Checker, edit func(h histories.History, a checker.Anomaly, ops []histories.Op) bool) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		for i, a := range r.Anomalies {
			if ops := callsOf(h, a.Ops); edit(h, a, ops) {
				r.Anomalies[i].Excerpt = ops
			}
		}
		return r
	})
}

// callsOf returns the invocations and completions of the calls that have the given ops, in
// order.
func callsOf(h histories.History, named []int) (ops []histories.Op) {
	var all []int
	for _, i := range named {
		if all = append(all, i); h.Pair(i) >= 0 {
			all = append(all, h.Pair(i))
		}
	}
	slices.Sort(all)
	for _, i := range slices.Compact(all) {
		ops = append(ops, h.At(i))
	}
	return ops
}
