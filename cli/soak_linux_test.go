package cli

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestRoundEndsWithItsKilledSoak(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	d, runs := depotAt(t, strangertest.DepotExecutable(t), ""), t.TempDir()
	p := start(t, self(t), nil, "hunt", "--at", d.address, "--client", d.client, "--workload", "set", "--time-limit", "2m", "--rate", "20", "--seeds", "1", "--store", runs)
	soak := child(t, p.Process.Pid)
	round := child(t, soak)
	eventually(t, "the round has begun", func() bool { return len(storedRuns(runs)) > 0 })
	if err := syscall.Kill(soak, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.wait(t)
	eventually(t, "the round is gone", func() bool { return zombie(t, round) })
	if o, err := hunts.ReadOutcome(filepath.Dir(storedRuns(runs)[0]), "torture"); err != nil || o.State != store.Interrupted {
		t.Errorf("the round has not ended in order: %+v, %v", o, err)
	}
}

// The time is up within the first round, which still counts.
func TestSoakGoesOnAfterItsLastRound(t *testing.T) {
	s := newSession(t)
	d := depotAt(t, strangertest.DepotExecutable(t), "")
	if err := os.WriteFile(filepath.Join(s.dir, "client"), []byte("#!/bin/sh\nexec "+d.client+"\n"), 0o777); err != nil {
		t.Fatal(err)
	}
	text := s.text(exitValid, "torture hunt --at "+d.address+" --client ./client --workload set --time-limit 1s --rate 300 --recovery 200ms --first 7 --for 1ms")
	if _, next, _ := strings.Cut(text, "\nnext"); !strings.Contains(strings.Join(strings.Fields(next), " ")+" ", "--first 8 ") {
		t.Errorf("the next soak does not begin with seed 8:\n%s", text)
	}
}
