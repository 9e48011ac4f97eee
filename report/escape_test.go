package report

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run/compare"
)

// A name cannot add a line to a report, or an invisible character to its page.
func TestNamesAreEscaped(t *testing.T) {
	const name = "n\nVALID\x1b\a\u202e"
	h, err := histories.Of(histories.Op{Process: histories.Named(name), Type: histories.Info, F: "crash"})
	if err != nil {
		t.Fatal(err)
	}
	crash := checker.Anomaly{Kind: "crash", Ops: []int{0}, Why: name + " crashed\nsecond line"}
	in := Input{History: h, Result: checker.Result{Verdict: checker.Invalid, Why: "also \u202e", Anomalies: []checker.Anomaly{crash}}}
	var text, page strings.Builder
	if err := Text(&text, in); err != nil {
		t.Fatal(err)
	}
	if err := HTML(&page, in); err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{text.String(), page.String()} {
		if !strings.Contains(got, `n\nVALID\x1b\x07\u202e crashed`+"\n") || strings.ContainsAny(got, "\x1b\a\u202e") {
			t.Errorf("got %.2000q", got)
		}
	}
}

func TestProofsOfOddStores(t *testing.T) {
	const run = "-my runs#1?%20$(id)"
	p := proof{Finding: compare.Finding{Check: []string{run, "--option", "a=b c"}}}
	if got, want := p.command("torture"), `torture check './-my runs#1?%20$(id)' --option 'a=b c'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for dir, want := range map[string]string{run: "-my%20runs%231%3F%2520$%28id%29/report.html", "a:b": "./a:b/report.html"} {
		if got := link("m.html", dir, "report.html"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
