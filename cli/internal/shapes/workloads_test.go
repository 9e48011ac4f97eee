package shapes

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/linear"
)

// A checker without a workload would pass a file of which it skipped any part.
func TestEveryCheckerOfClientsHasAWorkload(t *testing.T) {
	acceptAnyOperation := []string{"stats", "unhandled-exceptions"}
	var choices []all.Choice
	for _, name := range all.Checkers().Names() {
		if !all.Checkers().LooksAtRecords(name) && !slices.Contains(acceptAnyOperation, name) {
			choices = append(choices, all.Choice{Checker: name})
		}
	}
	for _, m := range linear.Models() {
		choices = append(choices, all.Choice{Checker: "linearizable", Options: []string{"model=" + m.Name}})
	}
	for _, c := range choices {
		if _, ok := workloadOf(c); !ok {
			t.Errorf("%v has no row in workloads", c)
		}
	}
}
