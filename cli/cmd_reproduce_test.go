package cli

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/adapter/containers"
	"github.com/torture-harness/torture/run"
	systems "github.com/torture-harness/torture/systems/all"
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
		got, summary := reproduction{Runs: c.runs, Controls: c.controls}.conclude()
		if got != c.want || strings.HasPrefix(summary, "REPRODUCED") != (got == checker.Valid) {
			t.Errorf("%+v: %s, %s", c, got, summary)
		}
	}
}

func TestFindingsCanRun(t *testing.T) {
	all, _ := findingsOf(systems.Systems())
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
