package stall

import (
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
)

// round returns the result of a round with successful reads, and with calls of f. Only stats has judged it.
func round(t *testing.T, reads int, f string, succeeded, failed int) checker.Result {
	var b histories.Builder
	call := func(f string, times int, outcome histories.Type) {
		for range times {
			b.Add(histories.Op{Type: histories.Invoke, F: f})
			b.Add(histories.Op{Type: outcome, F: f})
		}
	}
	call("read", reads, histories.OK)
	call(f, succeeded, histories.OK)
	call(f, failed, histories.Fail)
	return checker.All("round", health.Stats(health.StatsOptions{MinOps: 20})).Check(t.Context(), b.History())
}

func TestRoundIsComparedWithEarlierOnes(t *testing.T) {
	b := Baseline{}
	b.Add(round(t, 50, "write", 50, 0))
	b.Add(round(t, 50, "compact", 0, 50))
	b.Add(round(t, 50, "cas", 10, 30))
	b.Add(round(t, 50, "cas", 0, 1000))
	for name, c := range map[string]struct {
		result checker.Result
		want   bool
	}{
		"idle":             {round(t, 0, "write", 0, 0), false},
		"light":            {round(t, 10, "write", 5, 20), false},
		"unlucky":          {round(t, 200, "write", 0, ofOneKindMin-1), false},
		"never served":     {round(t, 200, "compact", 0, 200), false},
		"refused":          {round(t, 200, "write", 0, ofOneKindMin), true},
		"unlucky cas":      {round(t, 200, "cas", 0, 12), false},
		"refused cas":      {round(t, 200, "cas", 0, 40), true},
		"nearly refused":   {round(t, 5, "write", 5, operationsMin-10), true},
		"one call too few": {round(t, 5, "write", 5, operationsMin-11), false},
	} {
		if got := b.StoodStill(c.result); got != c.want || c.result.Verdict != checker.Vacuous {
			t.Errorf("%s: got %t for a round that is %v", name, got, c.result.Verdict)
		}
	}
}

func TestEarlierFailuresDoNotExplainTimeouts(t *testing.T) {
	earlier := outcomes{OK: 10, Fail: 90}
	if earlier.rulesOutLuck(outcomes{Fail: 7, Info: 1}) || !earlier.rulesOutLuck(outcomes{Info: ofOneKindMin}) {
		t.Error("want a stall only for the round of timeouts")
	}
}

func TestTooFewRequestsForTheTestOfRecoveryAreNoStall(t *testing.T) {
	for name, want := range map[string]bool{"recovery": false, "register": true} {
		r := round(t, 100, "write", 100, 0)
		r.Parts = append(r.Parts, checker.Result{Checker: name, Verdict: checker.Vacuous})
		if got := (Baseline{}).StoodStill(r); got != want {
			t.Errorf("%s is vacuous: got %t", name, got)
		}
	}
}

// A checker that wants 20 commits is vacuous at a healthy store if a few of 21 attempts fail.
func TestFailedWritesOfALightRoundAreNoStall(t *testing.T) {
	for _, c := range []struct {
		earlier, succeeded, failed int
		want                       bool
	}{
		{100, 16, 5, false}, {100, writesMin, 5, true}, {100, 1, 2*writesMin - 1, true},
		{0, 16, operationsMin - 17, false}, {0, 16, operationsMin - 16, true},
	} {
		b := Baseline{}
		b.Add(round(t, 30, "transfer", c.earlier, 0))
		r := round(t, 30, "transfer", c.succeeded, c.failed)
		r.Parts = append(r.Parts, checker.Result{Checker: "bank", Verdict: checker.Vacuous})
		if got := b.StoodStill(r); got != c.want {
			t.Errorf("%d successes and %d failures: got %t", c.succeeded, c.failed, got)
		}
	}
}
