package cli

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
)

// With --quiet-time, clients send nothing at the end of the time limit. --quiet-time 0 keeps a
// seed from drawing such a time, also in printed commands.
func TestQuiet(t *testing.T) {
	quiet := func(args ...string) (time.Duration, *store.Opened) {
		t.Helper()
		runs := t.TempDir()
		args = append([]string{"run", "total", "--world", "sim", "--nemesis", "none", "--time-limit", "4s", "--seed", "4", "--store", runs}, args...)
		do(t, args...).Want(t, exitValid)
		r, err := store.Open(clitest.OnlyRun(t, runs))
		if err != nil {
			t.Fatal(err)
		}
		return r.Manifest.Quiet, r
	}
	given, r := quiet("--quiet-time", "2500ms")
	last := time.Duration(0) // when clients last asked, of the time limit
	for _, c := range r.History.Calls() {
		if at := c.Invoke.Time.Duration(); at < 4*time.Second {
			last = max(last, at)
		}
	}
	if given != 2500*time.Millisecond || last > 1500*time.Millisecond || last < time.Second {
		t.Errorf("--quiet-time 2500ms of 4s: run.json says %v, and clients last asked after %v", given, last)
	}
	if drawn, _ := quiet("--swarm"); drawn == 0 {
		t.Error("seed 4 draws no quiet time: take another seed")
	}
	if none, _ := quiet("--swarm", "--quiet-time", "0"); none != 0 {
		t.Errorf("--quiet-time 0: the seed draws %v", none)
	}
	do(t, "hunt", "total", "--nemesis", "none", "--time-limit", "100ms", "--quiet-time", "0", "--seeds", "1", "--store", t.TempDir()).Want(t, exitVacuous, "torture run total", " --quiet-time 0s ")
	do(t, "run", "total", "--world", "sim", "--quiet-time", "-1ns").Want(t, exitUsage, "--quiet-time -1ns: want 0s to ")
	do(t, "run", "total", "--world", "sim", "--quiet-time", "4s", "--time-limit", "4s").Want(t, exitUsage, "--quiet-time 4s leaves clients no time to work: want less than --time-limit (4s)")
}
