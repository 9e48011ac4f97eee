//go:build unix

package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
)

// selftest finds every planted bug of a target.
func TestSelftest(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	d := clitest.Run(t, "selftest", "total", "--within", "50", "--json")
	test := clitest.Decode[hunt.Selftest](t, d)
	if d.Code != exitValid || len(test.Bugs) < 3 || test.Verdict != checker.Valid || test.State != store.Complete {
		t.Errorf("selftest: exit %d, %+v", d.Code, test)
	}
	for _, p := range test.Bugs {
		if p.Target != "total" || !p.Found || len(p.Kinds) == 0 || p.Seeds == 0 {
			t.Errorf("selftest: %+v", p)
		}
	}
}

// An interrupted selftest is unknown.
func TestSelftestInterrupted(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := clitest.Start(t, clitest.Self(t), nil, "selftest", "--workers", "1")
	clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, exitUnknown, "interrupted: not every bug was tried")
}

// For a bug that was not found by its declared anomalies, selftest shows the other
// anomalies, or else what to try.
func TestSelftestSaysWhatItFoundInstead(t *testing.T) {
	test := &hunt.Selftest{Bugs: []hunt.Power{
		{Target: "primary", Bug: "replica-accepts-writes", Tried: true, Seeds: 2, Kinds: []string{"lost", "replica-wrote"}},
		{Target: "raft", Bug: "stale", Tried: true, Found: true, Seed: 7, Seeds: 8, Kinds: []string{"stale-read"}},
		{Target: "total", Bug: "shy", Tried: true, Seeds: 50},
	}}
	var out strings.Builder
	new(app).console().printSelftest(&out, test)
	if want := `TARGET   BUG                     FOUND   SEEDS  ANOMALIES
primary  replica-accepts-writes  no      2      others: lost replica-wrote
raft     stale                   seed 7  8      stale-read
total    shy                     no      50     
total shy was not found within 50 seeds. Try more: torture hunt total --bug shy --seeds 1000. Perhaps too few faults trigger it, or no operation reveals it
to see the first bug in a run: torture run raft --bug stale --world sim --swarm --seed 7
1 of 3 planted bugs found
`; out.String() != want {
		t.Errorf("%s", out.String())
	}
}

// selftest rejects a bug whose declared anomaly no checker reports.
func TestSelftestRefusesMisspeltAnomalies(t *testing.T) {
	target := mirrorTarget
	target.Bugs = []targets.Bug{{Name: "b", Workload: "register", Anomalies: []string{"stale-raed"}, Within: 1}}
	var out, errs bytes.Buffer
	a := &app{stdout: &out, stderr: &errs, args: []string{"selftest", "mirror"}, targets: targets.Catalogue{target}}
	if code := a.execute(); code != exitFailed || !strings.Contains(errs.String(), `target mirror, bug b: no checker reports the anomaly "stale-raed"`) {
		t.Errorf("exit %d: %s%s", code, out.String(), errs.String())
	}
}
