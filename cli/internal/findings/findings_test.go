package findings

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/targets"
)

func TestReproductionVerdict(t *testing.T) {
	seen, other := attempt{Verdict: checker.Invalid, Seen: true}, attempt{Verdict: checker.Invalid}
	valid, vacuous := attempt{Verdict: checker.Valid}, attempt{Verdict: checker.Vacuous}
	for _, c := range []struct {
		runs, controls []attempt
		want           checker.Verdict
	}{
		{[]attempt{valid, seen}, []attempt{valid}, checker.Valid},
		{[]attempt{valid, other}, nil, checker.Invalid},
		{[]attempt{seen, seen}, []attempt{other, valid}, checker.Invalid},
		{[]attempt{seen}, []attempt{vacuous}, checker.Vacuous},
	} {
		got, summary := Reproduction{Runs: c.runs, Controls: c.controls}.Conclude()
		if got != c.want || strings.HasPrefix(summary, "REPRODUCED") != (got == checker.Valid) {
			t.Errorf("%+v: %s, %s", c, got, summary)
		}
	}
}

func TestFindingsCanRun(t *testing.T) {
	all, _ := Of(systems.Systems())
	if len(all) == 0 {
		t.Fatal("no findings")
	}
	for _, f := range all {
		for _, changed := range []map[string]string{nil, f.Control} {
			if _, err := run.NewTrial(f.target, f.manifest(1, changed), nil, containers.Options{}.Place()); err != nil {
				t.Errorf("%s%s: %v", f.ID, spec.When(changed), err)
			}
		}
	}
}

func TestControlFollowsAnAnomalyWithItsSeed(t *testing.T) {
	f := Finding{ID: "finding", Published: targets.Published{Tries: 5}}
	f.Anomalies = []string{"lost"}
	for times, want := range map[int]string{0: "finding finding control", 2: "finding control finding control"} {
		var titles []string
		var lastSeed uint64
		_, err := f.Reproduce(times, func(title string, _ targets.Target, m store.Manifest) (*conduct.Outcome, error) {
			if title == "control" && m.Seed != lastSeed {
				t.Errorf("the control has the seed %d, want %d", m.Seed, lastSeed)
			}
			o := new(conduct.Outcome)
			if len(titles) > 0 {
				o.Result.Anomalies = []checker.Anomaly{{Kind: "lost"}}
			}
			titles, lastSeed = append(titles, title), m.Seed
			return o, nil
		})
		if got := strings.Join(titles, " "); got != want || err != nil {
			t.Errorf("%d times: ran %q (%v), want %q", times, got, err, want)
		}
	}
}
