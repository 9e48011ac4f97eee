// Package interimtest holds the checks of a run that goes on to the run's verdict.
package interimtest

import (
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/interim"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
)

// NoFalseAlarm fails the test if a prefix of h shows a violation, although the verdict of all of h is not invalid.
// The prefix ends at a random op in the second half of the load.
func NoFalseAlarm(t testing.TB, tr *run.Trial, h histories.History, verdict checker.Verdict) {
	t.Helper()
	if verdict == checker.Invalid {
		return
	}
	load := checker.EndingOf(h).From
	n := load - rand.New(rand.NewPCG(tr.Manifest.Seed, uint64(h.Len()))).IntN(load/2+1)
	if v := interim.Violations(t.Context(), tr, lawtest.Prefix(h, n)); len(v) > 0 {
		t.Errorf("the run is %s, but its first %d of %d ops show %s: %s", verdict, n, h.Len(), v[0].Kind, v[0].Why)
	}
}
