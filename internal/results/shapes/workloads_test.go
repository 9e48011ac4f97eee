package shapes

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/internal/checker/kinds"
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
			t.Errorf("%v declares no operations in internal/checker/kinds", c)
		}
	}
}

// Any skipped update would excuse a kind that the table misspells.
func TestCausesNameKindsOfTheirCheckers(t *testing.T) {
	reported := map[string][]string{} // by a list of the table, which checkers may share
	for _, name := range kinds.Checkers() {
		for _, list := range kinds.CheckerNamed(name).Causes {
			reported[list] = append(reported[list], kinds.Names(name)...)
		}
	}
	for list, names := range reported {
		for kind := range strings.FieldsSeq(list) {
			if !slices.Contains(names, kind) {
				t.Errorf("no checker with the list %q reports %s", list, kind)
			}
		}
	}
}
