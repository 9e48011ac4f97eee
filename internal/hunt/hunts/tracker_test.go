package hunts

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
)

func TestBugReportDescribesTheSmallestRunWithTheFind(t *testing.T) {
	lost, crash := checker.Anomaly{Kind: "lost", Why: "7 is gone"}, checker.Anomaly{Kind: "unplanned-crash", Why: "n1 ended"}
	stored := map[string][]checker.Anomaly{"whole": {lost, crash}, "small": {lost, crash}, "other": {lost}}
	open := func(run string) (*conduct.Outcome, error) {
		if stored[run] == nil {
			return nil, fs.ErrNotExist
		}
		m := store.Manifest{Target: "kv", System: true, Seed: 3, Args: []string{"shrink", "whole"}}
		if run == "whole" {
			m.Args = []string{"run", "--compose", "c.yaml", "--json", "--store", "/home/me", "--junit=j.xml"}
		}
		return &conduct.Outcome{Manifest: m, Repeat: "torture replay " + run, Result: checker.Result{Verdict: checker.Invalid, Anomalies: stored[run]}}, nil
	}
	for _, c := range []struct{ whole, small, want string }{
		{"whole", "small", "small"}, {"whole", "other", "whole"}, {"whole", "moved", "whole"}, {"whole", "", "whole"}, {"moved", "", "moved"},
	} {
		e := &Examination{Run: c.small, Replays: 4}
		g := Group{Anomaly: crash.Kind, Sentence: crash.Why, Seeds: 2, Example: Example{Run: c.whole, Repeat: "torture replay " + c.whole}, Examination: e}
		text := Result{Tally: &hunt.Tally{Seeds: 9}}.BugReport(g, "torture", open)
		wanted := []string{"crash\n", crash.Why, "2 of 9 test runs", e.String(), "torture replay " + c.want + "\n"}
		if c.whole == "whole" {
			wanted = append(wanted, "torture run --compose c.yaml --seed 3\n")
		}
		for _, want := range wanted {
			if !strings.Contains(text, want) || strings.Contains(text, lost.Why) {
				t.Errorf("%v: want %q, and no other anomaly, in\n%s", c, want, text)
			}
		}
	}
}

func TestBugReportNamesOnlyTheFaultsOfItsRun(t *testing.T) {
	crash := checker.Anomaly{Kind: "unplanned-crash", Why: "n1 ended"}
	g := Group{Anomaly: crash.Kind, Example: Example{Run: "whole"}, Examination: &Examination{Run: "small", Faults: []string{"kill of n3"}, Removed: 2}}
	for readable, want := range map[string]bool{"small": true, "whole": false, "neither": false} {
		text := Result{Tally: &hunt.Tally{Seeds: 9}}.BugReport(g, "torture", func(run string) (*conduct.Outcome, error) {
			if run != readable {
				return nil, fs.ErrNotExist
			}
			return &conduct.Outcome{Manifest: store.Manifest{Target: "kv"}, Result: checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{crash}}}, nil
		})
		if strings.Contains(text, "kill of n3") != want {
			t.Errorf("only %s is readable, and the report is\n%s", readable, text)
		}
	}
}
