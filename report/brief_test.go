package report

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/ansi"
	grounds "github.com/torture-harness/torture/internal/checker/reason"
)

// A short result keeps the caveats of its verdict, and escapes the words of a checker.
func TestBriefKeepsCaveats(t *testing.T) {
	stale := []checker.Anomaly{{Kind: "stale-read", Why: "op 4 read 1, which \x1b[2Jis old"}}
	invalid := checker.Result{Verdict: checker.Invalid, Anomalies: stale}
	redis := store.Manifest{Target: "redis"}
	for want, in := range map[string]Input{
		"caveat validity is not proven: out of budget":       {Result: checker.Result{Verdict: checker.Valid, Unproven: "out of budget"}},
		"caveat permitted anomalies: stale-read":             {Result: checker.Result{Verdict: checker.Valid, Permitted: stale}},
		"caveat not checked: recovery not checked: logs":     {Result: checker.Result{Verdict: checker.Valid, Unchecked: []string{"recovery", "logs"}}},
		"untested split brain (--aim leader)":                {Result: checker.Result{Verdict: checker.Valid}, Misses: []string{"split brain (--aim leader)"}},
		"guessed sets":                                       {Result: checker.Result{Verdict: checker.Valid}, Guess: "sets"},
		"error the disk is full":                             {Result: invalid, Error: "the disk is full"},
		`which \x1b[2Jis old`:                                {Result: invalid},
		"caveat With these flags, redis promises nothing":    {Result: invalid, Manifest: redis, Unpromised: []string{"kill"}},
		"Too little happened: op 4 read 1":                   {Result: checker.Result{Verdict: checker.Vacuous, Anomalies: stale}},
		"try run longer":                                     {Result: checker.Result{Verdict: checker.Vacuous}, Advice: []string{"run longer"}},
		"There is no verdict: it was interrupted also later": {Result: checker.Result{Verdict: checker.Unknown, Why: "it was interrupted; later", Reasons: []grounds.Reason{{Why: "it was interrupted"}, {Why: "later"}}}},
	} {
		text := string(ansi.Strip([]byte(Brief(in).Text(100))))
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("this result lacks %q:\n%s", want, text)
		}
	}
}
