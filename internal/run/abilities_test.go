package run_test

import (
	"testing"

	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// A user's place has the abilities that follow from Exact, even with the name of one of torture's worlds.
func TestAbilitiesOfUsersPlaces(t *testing.T) {
	for _, w := range append([]worldkind.Traits{{}, {Name: "elsewhere"}}, worldkind.All...) {
		for _, exact := range []bool{false, true} {
			p := run.Place{Name: w.Name, Exact: exact, External: w.External}
			m, _ := run.Measured(targets.Target{}, targets.Setup{}, p)
			if p.Repeatable() != exact || p.InProcess() != exact || m.ServiceTime > 0 != exact || m.CPUs > 0 == exact {
				t.Errorf("%q with Exact %v: repeatable %v, in process %v, service time %v, %v processors", p.Name, exact, p.Repeatable(), p.InProcess(), m.ServiceTime, m.CPUs)
			}
		}
	}
}

func TestRunningClusterHasNoCost(t *testing.T) {
	w := worldkind.Running
	if m, _ := run.Measured(targets.Target{}, targets.Setup{}, run.Place{Name: w.Name, Title: w.Title, External: true}); m.CPUs > 0 || m.SyncTime > 0 {
		t.Errorf("%v processors and a sync time of %v, which the world cannot enact", m.CPUs, m.SyncTime)
	}
}
