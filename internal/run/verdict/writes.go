package verdict

import (
	"fmt"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// writeError returns a sentence with the most frequent error among the kinds of writes that never succeeded in h.
// It returns "" if there is no such error.
func writeError(h histories.History) string {
	type failure struct{ f, err string }
	var failures []failure // in the order of their first calls
	counts, succeeded := map[failure]int{}, map[string]bool{}
	for s := range h.Spans() {
		switch f := h.F(s.Begin); {
		case succeeded[f], s.End == histories.Never, gen.ReadOnly(gen.Op{F: f, Value: h.Value(s.Begin)}):
		case s.Outcome == histories.OK:
			succeeded[f] = true
		case h.Error(s.End) != "":
			failed := failure{f, h.Error(s.End)}
			if counts[failed]++; counts[failed] == 1 {
				failures = append(failures, failed)
			}
		}
	}
	var most failure
	for _, failed := range failures {
		if !succeeded[failed.f] && counts[failed] > counts[most] {
			most = failed
		}
	}
	if counts[most] == 0 {
		return ""
	}
	return fmt.Sprintf("%s ended with the error %.200q", plural.Count(counts[most], most.f+" operation"), most.err)
}
