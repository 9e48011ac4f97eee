//go:build unix

package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/run/hunt"
	"github.com/torture-harness/torture/targets"
)

// A hunt reports the failing seed with the smallest number, also if another worker
// is faster.
func TestHuntBringsTheFirst(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	for range 3 {
		d := do(t, "hunt", "total", "--bug", "local-first", "--seeds", "20", "--first", "3", "--time-limit", "5s", "--workers", "4", "--no-shrink", "--json", "--store", t.TempDir())
		found := decode[hunts.Result](t, d)
		if d.code != exitInvalid || len(found.Found) == 0 || found.Found[0].Seed != 3 || found.Run == nil || found.Run.Manifest.Seed != 3 || found.Seeds > 4 {
			t.Fatalf("exit %d, %+v: want seed 3, and no seeds begun after it was found", d.code, found)
		}
	}
}

func TestHuntValid(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	store := t.TempDir()
	d := apart(t, "hunt", "total", "--nemesis", "none", "--time-limit", "5s", "--seeds", "4", "--first", "9", "--workers", "2", "--twice", "2", "--json", "--store", store)
	h := decode[hunts.Result](t, d)
	if d.code != exitValid || h.Seeds != 4 || h.Valid != 4 || h.Twice != 2 || h.Steps == 0 || h.Virtual < 20*time.Second {
		t.Errorf("exit %d, %+v", d.code, h)
	}
	if left, _ := os.ReadDir(store); len(left) != 1 || left[0].Name() != ".hunts" {
		t.Errorf("the store holds %v: want no run", left)
	}
	// Time is up before the seeds are done.
	d = apart(t, "hunt", "total", "--nemesis", "none", "--time-limit", "5s", "--seeds", "1000000", "--for", "1s", "--json")
	if h = decode[hunts.Result](t, d); h.Seeds >= 1000000 || h.Failed > 0 {
		t.Errorf("hunt --for 1s: exit %d, %+v", d.code, h)
	}
	// One seed may not take for ever.
	apart(t, "hunt", "raft", "--time-limit", "10h", "--seeds", "1", "--first", "42", "--seed-limit", "100ms").
		want(t, exitFailed, "seed 42: not finished after 100ms")
}

// A hunt does not keep vacuous runs, but prints the commands that repeat them.
func TestHuntVacuous(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	d := do(t, "hunt", "primary", "--reads", "primary", "--nemesis", "kill", "--aim", "primaries", "--time-limit", "5s", "--seeds", "1", "--first", "3")
	d.want(t, exitVacuous, "1 vacuous", "0 operations succeeded during kill faults")
	_, command, ok := strings.Cut(d.out, "\n    torture ")
	if !ok {
		t.Fatalf("no command:\n%s", d.out)
	}
	command, _, _ = strings.Cut(command, "\n")
	args := strings.Fields(command)
	runs := t.TempDir()
	do(t, append(args, "--store", runs)...).want(t, exitVacuous, "0 operations succeeded during kill faults")
	kept, err := store.Open(onlyRun(t, runs))
	if err != nil {
		t.Fatal(err)
	}
	again := do(t, "hunt", "primary", "--reads", "primary", "--nemesis", "kill", "--aim", "primaries", "--time-limit", "5s", "--seeds", "1", "--first", "3", "--json")
	if ops := decode[hunts.Result](t, again).Ops; ops != kept.History.Len() {
		t.Errorf("the hunt had %d operations, the run %d", ops, kept.History.Len())
	}
}

// If a worker dies, its seed fails and the hunt continues.
func TestHuntWorkerDies(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := start(t, self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--first", "42", "--workers", "1", "--store", t.TempDir())
	worker := workerOf(t, child(t, p.Process.Pid))
	if err := syscall.Kill(worker, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.wait(t).want(t, exitFailed, "seed 42: the worker process died (signal: killed)", "1 seed: 0 valid", "1 failed")
}

// Ctrl-C reaches the hunt and its workers. The workers ignore it.
func TestHuntInterrupted(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := start(t, self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--workers", "1", "--store", t.TempDir())
	worker := workerOf(t, child(t, p.Process.Pid))
	eventually(t, "the worker ignores SIGINT", func() bool { return ignores(t, worker, syscall.SIGINT) })
	for _, pid := range []int{worker, p.Process.Pid} {
		if err := syscall.Kill(pid, syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
	}
	p.wait(t).want(t, exitUnknown, "0 seeds: 0 valid, 0 invalid, 0 vacuous, 0 unknown, 0 failed", "interrupted: 1000 of 1000 seeds were not run to the end")
}

// A job scheduler may send SIGTERM to all processes of a hunt. The workers ignore
// it.
func TestHuntTerminated(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := start(t, self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--workers", "1", "--json", "--store", t.TempDir())
	worker := workerOf(t, child(t, p.Process.Pid))
	eventually(t, "the worker ignores SIGTERM", func() bool { return ignores(t, worker, syscall.SIGTERM) })
	for _, pid := range []int{worker, p.Process.Pid} {
		if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
	}
	d := p.wait(t)
	h := decode[hunts.Result](t, d)
	if d.code != exitUnknown || h.State != store.Interrupted || h.Verdict != checker.Unknown || h.Failed != 0 || h.Asked != 1000 {
		t.Errorf("exit %d, %+v", d.code, h)
	}
}

// An interrupted selftest is unknown.
func TestSelftestInterrupted(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := start(t, self(t), nil, "selftest", "--workers", "1")
	workerOf(t, child(t, p.Process.Pid))
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	p.wait(t).want(t, exitUnknown, "interrupted: not every bug was tried")
}

// If the run of a failing seed cannot be written, the hunt still reports the seed
// and the command that repeats it.
func TestHuntCannotKeep(t *testing.T) {
	short.Skip(t, "scarce disks")
	args := []string{"hunt", "total", "--bug", "local-first", "--seeds", "20", "--time-limit", "10s", "--workers", "1", "--twice", "0", "--store", t.TempDir()}
	d := start(t, self(t), []string{envFileSize + "=30000"}, args...).wait(t)
	d.want(t, exitInvalid, "invalid: seed ", "could not be kept: ", "file too large", "repeat  torture run total --bug local-first --time-limit 10s --world sim --swarm --seed ")
	_, command, _ := strings.Cut(d.errors, "repeat  torture ")
	command, _, _ = strings.Cut(command, "\n")
	do(t, append(strings.Fields(command), "--store", t.TempDir())...).want(t, exitInvalid, "total-order")
}

// With --keep-going, a hunt keeps each failing run and shrinks the first.
func TestHuntKeepsEach(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	folder := t.TempDir()
	d := do(t, "hunt", "total", "--bug", "local-first", "--seeds", "4", "--time-limit", "5s", "--workers", "2", "--keep-going", "--json", "--store", folder)
	h := decode[hunts.Result](t, d)
	if d.code != exitInvalid || h.Verdict != checker.Invalid || h.Seeds != 4 || len(h.Found) < 2 || h.Shrunk == nil || h.Run == nil || h.Run.Manifest.Seed != h.Found[0].Seed {
		t.Fatalf("exit %d, %+v", d.code, h)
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
	do(t, "shrink", h.Run.Run).want(t, exitUsage, h.Run.Run+"-shrunk exists already")
}

// selftest finds every planted bug of a target.
func TestSelftest(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	d := apart(t, "selftest", "total", "--within", "50", "--json")
	test := decode[hunt.Selftest](t, d)
	if d.code != exitValid || len(test.Bugs) < 3 || test.Verdict != checker.Valid || test.State != store.Complete {
		t.Errorf("selftest: exit %d, %+v", d.code, test)
	}
	for _, p := range test.Bugs {
		if p.Target != "total" || !p.Found || len(p.Kinds) == 0 || p.Seeds == 0 {
			t.Errorf("selftest: %+v", p)
		}
	}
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

// A hunt reports at how many kinds of crash points nodes crashed.
func TestHuntTellsWhereCrashesCame(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	do(t, "hunt", "total", "--nemesis", "kill,loss", "--seeds", "6", "--time-limit", "10s", "--workers", "1", "--store", t.TempDir()).
		want(t, exitValid, "crash coverage: nodes were crashed at ", "next to a disk write, fsync or send")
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

// ignores reports whether a process ignores a signal by now.
func ignores(t *testing.T, pid int, s syscall.Signal) bool {
	t.Helper()
	for line := range strings.Lines(read(t, "/proc", strconv.Itoa(pid), "status")) {
		if mask, ok := strings.CutPrefix(line, "SigIgn:"); ok {
			bits, _ := strconv.ParseUint(strings.TrimSpace(mask), 16, 64)
			return bits&(1<<(s-1)) != 0
		}
	}
	return false
}

// workerOf waits for a worker of a hunt. The hunt may have other children for a
// moment.
func workerOf(t *testing.T, hunt int) (pid int) {
	t.Helper()
	eventually(t, "the hunt has a worker", func() bool {
		pid = child(t, hunt)
		args, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "cmdline"))
		return err == nil && strings.Contains(string(args), "hunt-worker")
	})
	return pid
}

// child waits until a process has a child, and returns the child's process ID.
func child(t *testing.T, parent int) (pid int) {
	t.Helper()
	eventually(t, "the process has a child", func() bool {
		stats, _ := filepath.Glob("/proc/[0-9]*/stat")
		return slices.ContainsFunc(stats, func(path string) bool {
			b, err := os.ReadFile(path)
			if err != nil {
				return false
			}
			// pid (name) state ppid …
			fields := strings.Fields(string(b[strings.LastIndexByte(string(b), ')')+1:]))
			if len(fields) < 2 || fields[1] != strconv.Itoa(parent) {
				return false
			}
			pid, _ = strconv.Atoi(filepath.Base(filepath.Dir(path)))
			return true
		})
	})
	return pid
}

// eventually waits until a condition holds, and gives up after a minute.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not true within a minute: %s", what)
		}
	}
}
