package report

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

func TestEachKindHasAnAnchorAndAnExplanation(t *testing.T) {
	var b histories.Builder
	for i := range 3 {
		if err := b.Add(histories.Op{Index: i, Process: histories.Named("n1"), Type: histories.Info, F: "note"}); err != nil {
			t.Fatal(err)
		}
	}
	r := checker.Result{Checker: "panics", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Kind: "unplanned-crash", Ops: []int{0}, Why: "n1 ended"},
		{Kind: "node-panic", Ops: []int{1}, Why: "n1 panicked"}, {Kind: "node-panic", Ops: []int{2}, Why: "n1 panicked again"},
	}}
	page := render(t, "kinds", Input{Manifest: store.Manifest{Target: "raft", World: "sim"}, History: b.History(), Result: r})
	for _, kind := range []string{"unplanned-crash", "node-panic"} {
		anchor := `id="kind-` + kind + `"`
		_, after, _ := strings.Cut(page, anchor)
		_, explained, _ := strings.Cut(after, "The broken rule (")
		if strings.Count(page, anchor) != 1 || !strings.HasPrefix(explained, kind) {
			t.Errorf("the page has %s %d times, and the next explanation is of %.40q", anchor, strings.Count(page, anchor), explained)
		}
	}
}
