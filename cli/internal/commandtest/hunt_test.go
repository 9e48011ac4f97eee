//go:build unix

package commandtest

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A hunt reports the failing seed with the smallest number, also if another worker
// is faster.
func TestHuntBringsTheFirst(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	for range 3 {
		d := clitest.Run(t, "hunt", "total", "--bug", "local-first", "--seeds", "20", "--first", "3", "--time-limit", "5s", "--workers", "4", "--no-shrink", "--json", "--store", t.TempDir())
		found := clitest.Decode[hunts.Result](t, d)
		if d.Code != clitest.ExitInvalid || len(found.Found) == 0 || found.Found[0].Seed != 3 || found.Run == nil || found.Run.Manifest.Seed != 3 || found.Seeds > 4 {
			t.Fatalf("exit %d, %+v: want seed 3, and no seeds begun after it was found", d.Code, found)
		}
	}
}

func TestHuntValid(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	store := t.TempDir()
	d := clitest.Run(t, "hunt", "total", "--nemesis", "none", "--time-limit", "5s", "--seeds", "4", "--first", "9", "--workers", "2", "--twice", "2", "--json", "--store", store)
	h := clitest.Decode[hunts.Result](t, d)
	if d.Code != clitest.ExitValid || h.Seeds != 4 || h.Valid != 4 || h.Twice != 2 || h.Steps == 0 || h.Virtual < 20*time.Second {
		t.Errorf("exit %d, %+v", d.Code, h)
	}
	if left, _ := os.ReadDir(store); len(left) != 1 || left[0].Name() != ".hunts" {
		t.Errorf("the store holds %v: want no run", left)
	}
	// Time is up before the seeds are done.
	d = clitest.Run(t, "hunt", "total", "--nemesis", "none", "--time-limit", "5s", "--seeds", "1000000", "--for", "1s", "--json", "--store", store)
	if h = clitest.Decode[hunts.Result](t, d); h.Seeds >= 1000000 || h.Failed > 0 {
		t.Errorf("hunt --for 1s: exit %d, %+v", d.Code, h)
	}
	// One seed may not take for ever.
	clitest.Run(t, "hunt", "raft", "--time-limit", "10h", "--seeds", "1", "--first", "42", "--seed-limit", "100ms", "--store", store).
		Want(t, clitest.ExitFailed, "seed 42: not finished after 100ms")
}

// A hunt does not keep vacuous runs, but prints the commands that repeat them.
func TestHuntVacuous(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	d := clitest.Run(t, "hunt", "primary", "--reads", "primary", "--nemesis", "kill", "--aim", "primaries", "--time-limit", "5s", "--seeds", "1", "--first", "3", "--store", t.TempDir())
	d.Want(t, clitest.ExitVacuous, "1 vacuous", "0 operations succeeded during kill faults")
	_, command, ok := strings.Cut(d.Stdout, "\n    torture ")
	if !ok {
		t.Fatalf("no command:\n%s", d.Stdout)
	}
	command, _, _ = strings.Cut(command, "\n")
	args := strings.Fields(command)
	runs := t.TempDir()
	clitest.Run(t, append(args, "--store", runs)...).Want(t, clitest.ExitVacuous, "0 operations succeeded during kill faults")
	kept, err := store.Open(clitest.OnlyRun(t, runs))
	if err != nil {
		t.Fatal(err)
	}
	again := clitest.Run(t, "hunt", "primary", "--reads", "primary", "--nemesis", "kill", "--aim", "primaries", "--time-limit", "5s", "--seeds", "1", "--first", "3", "--json", "--store", t.TempDir())
	if ops := clitest.Decode[hunts.Result](t, again).Ops; ops != kept.History.Len() {
		t.Errorf("the hunt had %d operations, the run %d", ops, kept.History.Len())
	}
}

// If a worker dies, its seed fails and the hunt continues.
func TestHuntWorkerDies(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--first", "42", "--workers", "1", "--store", t.TempDir())
	worker := clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
	if err := syscall.Kill(worker, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, clitest.ExitFailed, "seed 42: the worker process died (signal: killed)", "1 seed: 0 valid", "1 failed")
}

// Ctrl-C reaches the hunt and its workers. The workers ignore it.
func TestHuntInterrupted(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--workers", "1", "--store", t.TempDir())
	worker := clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
	clitest.Eventually(t, "the worker ignores SIGINT", func() bool { return clitest.Ignores(t, worker, syscall.SIGINT) })
	for _, pid := range []int{worker, p.Process.Pid} {
		if err := syscall.Kill(pid, syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
	}
	p.Wait(t).Want(t, clitest.ExitUnknown, "0 seeds: 0 valid, 0 invalid, 0 vacuous, 0 unknown, 0 failed with an error", "interrupted: 1000 of 1000 seeds were not run to the end")
}

// A job scheduler may send SIGTERM to all processes of a hunt. The workers ignore
// it.
func TestHuntTerminated(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--workers", "1", "--json", "--store", t.TempDir())
	worker := clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
	clitest.Eventually(t, "the worker ignores SIGTERM", func() bool { return clitest.Ignores(t, worker, syscall.SIGTERM) })
	for _, pid := range []int{worker, p.Process.Pid} {
		if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
	}
	d := p.Wait(t)
	h := clitest.Decode[hunts.Result](t, d)
	if d.Code != clitest.ExitUnknown || h.State != store.Interrupted || h.Verdict != checker.Unknown || h.Failed != 0 || h.Asked != 1000 {
		t.Errorf("exit %d, %+v", d.Code, h)
	}
}

// If the run of a failing seed cannot be written, the hunt still reports the seed
// and the command that repeats it.
func TestHuntCannotKeep(t *testing.T) {
	short.Skip(t, "scarce disks")
	args := []string{"hunt", "total", "--bug", "local-first", "--seeds", "20", "--time-limit", "10s", "--workers", "1", "--twice", "0", "--store", t.TempDir()}
	d := clitest.Start(t, clitest.Self(t), []string{clitest.EnvFileSize + "=30000"}, args...).Wait(t)
	d.Want(t, clitest.ExitInvalid, "invalid: seed ", "could not be kept: ", "file too large", "repeat  torture run total --bug local-first --time-limit 10s --world sim --swarm --seed ")
	_, command, _ := strings.Cut(d.Stderr, "repeat  torture ")
	command, _, _ = strings.Cut(command, "\n")
	clitest.Run(t, append(strings.Fields(command), "--store", t.TempDir())...).Want(t, clitest.ExitInvalid, "total-order")
}

// With --keep-going, a hunt keeps each failing run and shrinks the first.
func TestHuntKeepsEach(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	folder := t.TempDir()
	d := clitest.Run(t, "hunt", "total", "--bug", "local-first", "--seeds", "4", "--time-limit", "5s", "--workers", "2", "--keep-going", "--json", "--store", folder)
	h := clitest.Decode[hunts.Result](t, d)
	if d.Code != clitest.ExitInvalid || h.Verdict != checker.Invalid || h.Seeds != 4 || len(h.Found) < 2 || h.Shrunk == nil || h.Run == nil || h.Run.Manifest.Seed != h.Found[0].Seed {
		t.Fatalf("exit %d, %+v", d.Code, h)
	}
	for _, f := range h.Found {
		opened, err := store.Open(f.Run)
		if err != nil || opened.Manifest.Seed != f.Seed || filepath.Dir(f.Run) != folder {
			t.Errorf("seed %d is kept in %s: %+v, %v", f.Seed, f.Run, opened, err)
		}
	}
	if runs, _ := filepath.Glob(filepath.Join(folder, "[^.]*")); len(runs) != len(h.Found)+1 {
		t.Errorf("the store has %d runs, and %d were found", len(runs), len(h.Found))
	}
	// What is shrunk is not shrunk in vain.
	clitest.Run(t, "shrink", h.Run.Run).Want(t, clitest.ExitUsage, h.Run.Run+"-shrunk exists already")
}

// A hunt reports at how many kinds of crash points nodes crashed.
func TestHuntTellsWhereCrashesCame(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	clitest.Run(t, "hunt", "total", "--nemesis", "kill,loss", "--seeds", "6", "--time-limit", "10s", "--workers", "1", "--store", t.TempDir()).
		Want(t, clitest.ExitValid, "crash coverage: nodes passed through ", "the hunt crashed them at ", "next to a disk write, fsync or send")
}
