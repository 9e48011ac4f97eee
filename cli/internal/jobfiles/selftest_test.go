package jobfiles

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/report"
)

// A selftest has a test case for each planted bug.
func TestAddSelftest(t *testing.T) {
	j := Files{JUnit: "x", job: report.Job{Class: "selftest"}}
	j.AddSelftest(&hunt.Selftest{Verdict: checker.Invalid, State: store.Interrupted, Bugs: []hunt.Power{
		{Target: "raft", Bug: "a", Tried: true, Found: true, Seeds: 3},
		{Target: "raft", Bug: "b", Tried: true, Seeds: 50, Kinds: []string{"stale-read"}},
		{Target: "total", Bug: "c"},
		{Target: "total", Bug: "d", Tried: true, Error: "seed 4: out of order"},
	}}, "")
	var got []string
	for _, c := range j.job.Cases {
		got = append(got, fmt.Sprintf("%s/%s %d %s", c.Class, c.Name, c.Status, c.Why))
	}
	want := []string{
		"selftest.raft/a 0 ", "selftest.raft/b 1 not found within 50 seeds; other anomalies: stale-read",
		"selftest.total/c 3 interrupted before it was found", "selftest.total/d 2 seed 4: out of order",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
