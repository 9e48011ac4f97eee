package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/downtime"
)

func TestTerminalShowsTheLongestOutagesAndThePageAll(t *testing.T) {
	failures := downtime.Failures{Failed: 7, Errors: []downtime.ErrorCount{{Error: "<b>\x1b", Requests: 4}, {Error: "timeout", Requests: 2}, {Error: "reset", Requests: 1}}}
	var outages []downtime.Outage
	for i, seconds := range []time.Duration{3, 1, 6, 2, 5, 4} {
		outages = append(outages, downtime.Outage{
			Requests: "writes", From: histories.Time(i) * 10e9, Duration: seconds * time.Second, Fault: fmt.Sprint("kill-", i), Targets: []string{"n1"}, Failures: failures,
		})
	}
	deployment := checker.Result{Checker: "deployment", Stats: map[string]any{"stages": []downtime.Stage{{Name: "old", Requests: 900}, {Name: "mixed", Requests: 1200, Failures: failures}}}}
	in := Input{Result: checker.Result{Verdict: checker.Valid, Stats: map[string]any{downtime.OutagesStat: outages}, Parts: []checker.Result{deployment}}}
	var terminal, page strings.Builder
	if Text(&terminal, in) != nil || HTML(&page, in) != nil {
		t.Fatal("no report")
	}
	const errors = `<b>\x1b ×4, timeout ×2, other errors ×1`
	want := `
outages writes: 3.00s from 0.00s on, under kill-0 of n1: ` + errors + `
        writes: 6.00s from 20.00s on, under kill-2 of n1: ` + errors + `
        writes: 5.00s from 40.00s on, under kill-4 of n1: ` + errors + `
        writes: 4.00s from 50.00s on, under kill-5 of n1: ` + errors + `
        and 2 shorter ones
stages  old: 0 of 900 requests failed
        mixed: 7 of 1,200 requests failed (` + errors + `)
`
	if !strings.Contains(terminal.String(), want) {
		t.Errorf("got %s\nwant %s", &terminal, want)
	}
	if n := strings.Count(page.String(), `<td>&lt;b&gt;\x1b ×4, timeout ×2, reset ×1</td>`); n != len(outages)+1 {
		t.Errorf("the page has the errors in %d cells, want one for each outage, and one for the mixed stage", n)
	}
}
