package externaltest

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestRoundEndsWithItsKilledSoak(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	d, runs := clitest.DepotAt(t, strangertest.DepotExecutable(t), ""), t.TempDir()
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "--at", d.Address, "--client", d.Client, "--workload", "set", "--time-limit", "2m", "--rate", "20", "--seeds", "1", "--store", runs)
	soak := clitest.Child(t, p.Process.Pid)
	round := clitest.Child(t, soak)
	clitest.Eventually(t, "the round has begun", func() bool { return len(clitest.StoredRuns(runs)) > 0 })
	if err := syscall.Kill(soak, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.Wait(t)
	clitest.Eventually(t, "the round is gone", func() bool { return clitest.Zombie(t, round) })
	if o, err := hunts.ReadOutcome(filepath.Dir(clitest.StoredRuns(runs)[0]), "torture"); err != nil || o.State != store.Interrupted {
		t.Errorf("the round has not ended in order: %+v, %v", o, err)
	}
}
