// Package witnesstest tests that anomalies can be reproduced from their excerpts.
package witnesstest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
)

var opNumber = regexp.MustCompile(`\bop \d+`)

// Alone fails the test unless each anomaly of r, the result of c for h, is well described
// and shows in its excerpt. There it must have the same sentence up to the first of the
// texts vary, apart from the numbers of the ops.
func Alone(t *testing.T, c checker.Checker, h histories.History, r checker.Result, vary ...string) {
	t.Helper()
	reason := func(a checker.Anomaly) string {
		why := opNumber.ReplaceAllString(a.Why, "op")
		for _, v := range vary {
			why, _, _ = strings.Cut(why, v)
		}
		return a.Kind + ": " + why
	}
	for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
		if len(a.Ops) == 0 && r.Verdict != checker.Invalid {
			continue
		}
		checkertest.CheckAnomaly(t, r, a, h)
		for _, step := range a.Steps {
			checkertest.CheckAnomaly(t, r, checker.Anomaly{Kind: a.Kind, Ops: a.Ops, Why: step}, h)
		}
		ops := a.Excerpt
		if ops == nil {
			ops = witness.Calls(h, a.Ops)
		}
		b := histories.Builder{Compact: true}
		for _, op := range ops {
			if err := b.Add(op); err != nil {
				t.Fatalf("%s: excerpt: %v%s", a.Why, err, checkertest.Show(h))
			}
		}
		again := c.Check(t.Context(), b.History())
		var reasons []string
		for _, other := range slices.Concat(again.Anomalies, again.Permitted) {
			reasons = append(reasons, reason(other))
		}
		if !slices.Contains(reasons, reason(a)) {
			t.Errorf("%s, but the excerpt has %q %s%s\nof%s", reason(a), reasons, again.Why, checkertest.Show(b.History()), checkertest.Show(h))
		}
	}
}

// Counts returns the number of anomalies of each kind, with those that are permitted or
// were left out.
func Counts(r checker.Result) map[string]int {
	counts := map[string]int{}
	for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
		counts[a.Kind]++
	}
	for kind, n := range r.Truncated {
		counts[kind] += n
	}
	return counts
}
