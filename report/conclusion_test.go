package report

import (
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	grounds "github.com/torture-harness/torture/internal/checker/reason"
)

// The sentence of a conclusion keeps the caveats of its verdict.
func TestConclusion(t *testing.T) {
	stale := []checker.Anomaly{{Kind: "stale-read", Why: "op 4 read 1,\nwhich \x1b[2Jis old"}}
	for want, in := range map[string]Input{
		"VALID: No anomaly was found in 0 operations":                             {Result: checker.Result{Verdict: checker.Valid}},
		"VALID: No anomaly was found in 0 operations, but validity is not proven": {Result: checker.Result{Verdict: checker.Valid, Unproven: "out of budget"}},
		"VALID: The only anomalies are permitted ones: stale-read":                {Result: checker.Result{Verdict: checker.Valid, Permitted: stale}},
		"UNKNOWN: There is no verdict: the run was interrupted":                   {Result: checker.Result{Verdict: checker.Unknown, Why: "the run was interrupted; more", Reasons: []grounds.Reason{{Why: "the run was interrupted"}, {Why: "more"}}}},
		`INVALID: stale-read: op 4 read 1, which \x1b[2Jis old; but redis promises nothing under kill`: {
			Result: checker.Result{Verdict: checker.Invalid, Anomalies: stale}, Manifest: store.Manifest{Target: "redis"}, Unpromised: []string{"kill"},
		},
	} {
		c := conclusionOf(in)
		if got := c.Verdict + ": " + c.Sentence; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
