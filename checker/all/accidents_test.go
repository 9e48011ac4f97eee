package all

import (
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
)

// The golden histories also cover the checkers of records.
func TestLawAccidentsDecideNothingInGoldens(t *testing.T) {
	for _, g := range goldens(t) {
		if lawtest.NamesNode(histories.Encode(g.Opts)) { // the options would have to change too
			continue
		}
		want := g.check(t).Verdict
		for _, a := range lawtest.Accidents(g.history, checkertest.Rand(0)) {
			g.history = a.History
			if r := g.check(t); r.Verdict != want {
				t.Errorf("%s is %v, but %v %s: %s %v", g.Example, want, r.Verdict, a.Name, r.Why, checkertest.Kinds(r))
			}
		}
	}
}
