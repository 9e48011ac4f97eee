//go:build unix

package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/process"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/all"
)

// envHang makes the test program start a run that hangs, in the store that it names.
const envHang = "TORTURE_TEST_HANG"

func enactEnvironment(p *process.Process) {
	enactSpoil(os.Getenv(envSpoil))
	if store := os.Getenv(envHang); store != "" {
		hang(store, p)
	}
}

// hang starts a run whose nodes never return from a request.
func hang(runs string, p *process.Process) {
	target, err := all.Targets().Named("total")
	if err != nil {
		panic(err)
	}
	target = remade(target, func(sound maker) maker { return func(o node.Options) node.Node { return hanging{sound(o)} } })
	tr, err := run.NewTrial(target, store.Manifest{}, nil)
	if err != nil {
		panic(err)
	}
	a := &app{targets: all.Targets(), stdout: os.Stdout, stderr: os.Stderr, process: p, store: runs, hangLimit: 200 * time.Millisecond}
	o, err := a.conduct(context.Background(), tr, nil)
	fmt.Printf("the run is over: %v, %v\n", o, err)
	os.Exit(exitValid)
}

type hanging struct{ node.Node }

func (hanging) Request(*node.Env, node.Request) { select {} }

// A run that hangs ends as a failure of torture. It leaves the goroutines and the
// history so far.
func TestWatchdog(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	runs := t.TempDir()
	clitest.Start(t, clitest.Self(t), []string{envHang + "=" + runs}, "hang").Wait(t).Want(t, exitFailed, "the run hangs", "goroutines.txt")
	dir := clitest.OnlyRun(t, runs)
	if dump := clitest.Read(t, dir, "goroutines.txt"); !strings.Contains(dump, "hanging.Request") || !strings.Contains(dump, "run.Loop") {
		t.Errorf("goroutines.txt does not show where the run hangs:\n%.2000s", dump)
	}
	opened, err := store.Open(dir)
	if err != nil || opened.History.Len() == 0 || opened.Complete {
		t.Errorf("opened: %+v, %v", opened, err)
	}
	do(t, "check", dir).Want(t, exitUnknown, "the run was killed")
}

// longRun starts a run that does not end by itself, and waits until it has recorded
// something.
func longRun(t *testing.T, store string, more ...string) (p *clitest.Command, dir string) {
	t.Helper()
	short.Skip(t, "runs that are ended from outside")
	args := append([]string{"run", "total", "--world", "sim", "--seed", "1", "--time-limit", "1000h", "--store", store}, more...)
	p = clitest.Start(t, clitest.Self(t), nil, args...)
	clitest.Eventually(t, "the run has recorded something", func() bool {
		files, _ := filepath.Glob(filepath.Join(store, "*", "history.jsonl"))
		if len(files) != 1 {
			return false
		}
		dir = filepath.Dir(files[0])
		info, err := os.Stat(files[0])
		return err == nil && info.Size() > 1<<20
	})
	return p, dir
}

// After Ctrl-C, the history so far is judged and the run's directory is complete.
// The run is never valid, and each later command shows that it was interrupted.
func TestInterrupt(t *testing.T) {
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		if signal.Ignored(s) { // under nohup the commands ignore it too
			continue
		}
		runs := t.TempDir()
		p, dir := longRun(t, runs)
		if err := p.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
		const why = "the run was interrupted"
		p.Wait(t).Want(t, exitUnknown, "interrupted: ", "UNKNOWN", why, "run     "+dir, "torture replay "+dir)
		opened, err := store.Open(dir)
		if err != nil || !opened.Complete || opened.Torn != 0 || opened.History.Len() < 1000 {
			t.Errorf("%v: %+v, %v", s, opened, err)
		}
		if page := clitest.Read(t, dir, "report.html"); !strings.Contains(page, "</html>") || !strings.Contains(page, why) {
			t.Errorf("%v: no report, or it does not say that the run was interrupted", s)
		}
		do(t, "list", "--store", runs).Want(t, exitValid, "unknown (interrupted)")
		for range 2 {
			do(t, "check", dir).Want(t, exitUnknown, why)
			if o := clitest.Decode[conduct.Outcome](t, do(t, "check", dir, "--json")); o.State != store.Interrupted || o.Verdict != checker.Unknown || o.Version != store.ResultVersion {
				t.Errorf("%v: %s, %s, version %d", s, o.State, o.Verdict, o.Version)
			}
		}
	}
}

// If a run fails after an interrupt, it is still judged.
func TestInterruptedFailure(t *testing.T) {
	target, err := all.Targets().Named("total")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	target = remade(target, func(sound maker) maker {
		return func(o node.Options) node.Node {
			if cancel(); ctx.Err() != nil {
				panic("a node that cannot be made")
			}
			return sound(o)
		}
	})
	tr, err := run.NewTrial(target, store.Manifest{World: "sim", Seed: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var out, errs bytes.Buffer
	a := &app{targets: all.Targets(), stdout: &out, stderr: &errs, store: t.TempDir()}
	o, err := a.conduct(ctx, tr, nil)
	if o == nil || o.State == store.Complete || o.Verdict == checker.Valid || strings.Contains(errs.String(), "not judged") {
		t.Errorf("%+v, %v\n%s", o, err, &errs)
	}
}

// An interrupted run is invalid if it broke a guarantee before.
func TestInterruptInvalid(t *testing.T) {
	store := t.TempDir()
	p, dir := longRun(t, store, "--bug", "local-first")
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, exitInvalid, "INVALID", "note: the run was interrupted")
	do(t, "list", "--store", store).Want(t, exitValid, "invalid (interrupted)")
	do(t, "check", dir).Want(t, exitInvalid, "INVALID", "note: the run was interrupted")
}

// No checker reports an anomaly because an interrupted run lacks its final
// operations.
func TestInterruptedIsNoAnomaly(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	for _, target := range all.Targets() {
		for _, w := range target.WorkloadNames() {
			tr, err := run.NewTrial(target, store.Manifest{Workload: w, Seed: 1, Nemesis: []string{"kill", "partition"}}, nil)
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			world := tr.Simulated()
			var b histories.Builder
			err = run.Loop(ctx, tr.Plan(world.Now()), world, func(op histories.Op) error {
				if op.Time > histories.Time(10*time.Second) {
					cancel()
				}
				return b.Add(op)
			})
			world.Close()
			if r := tr.Checker().Check(t.Context(), b.History()); r.Verdict == checker.Invalid || b.History().Len() < 300 {
				t.Errorf("%s %s, cut at 10s (%v): %d events, %s: %+v", target.Name, w, err, b.History().Len(), r.Verdict, r.Anomalies)
			}
		}
	}
}

// If a run is killed, its directory opens and can be checked. The parent process
// prints how.
func TestKilled(t *testing.T) {
	runs := t.TempDir()
	p, dir := longRun(t, runs)
	if err := syscall.Kill(clitest.Child(t, p.Process.Pid), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, exitFailed, "torture failed: it crashed (signal: killed; out of memory?)", "torture check "+dir)
	opened, err := store.Open(dir)
	if err != nil || opened.Complete || opened.History.Len() < 1000 {
		t.Fatalf("opened: %+v, %v", opened, err)
	}
	do(t, "list", "--store", runs).Want(t, exitValid, "not checked")
	do(t, "check", dir).Want(t, exitUnknown, "the run was killed")
	do(t, "list", "--store", runs).Want(t, exitValid, "unknown (killed)")
	if opened, err = store.Open(dir); err != nil || !opened.Complete {
		t.Errorf("after check: %+v, %v", opened, err)
	}
}

// If the disk is full, the run ends and keeps its history so far.
func TestDiskFull(t *testing.T) {
	short.Skip(t, "scarce disks")
	full := func(t *testing.T, d clitest.Result, runs, word, todo string) {
		t.Helper()
		d.Want(t, exitFailed, "torture failed: ", "history.jsonl", word, todo)
		if !strings.Contains(d.Stderr, "result.json") {
			d.Want(t, exitFailed, "report  ")
		} else if strings.Contains(d.Stdout, "report  ") {
			t.Errorf("it names a report that it could not write\n%s", d)
		}
		dir := clitest.OnlyRun(t, runs)
		opened, err := store.Open(dir)
		if err != nil || opened.History.Len() < 1000 {
			t.Fatalf("opened: %+v, %v", opened, err)
		}
		// Where there is room it can be checked.
		elsewhere := filepath.Join(t.TempDir(), "copy")
		for _, name := range []string{"run.json", "history.jsonl"} {
			clitest.Put(t, filepath.Join(elsewhere, name), clitest.Read(t, dir, name))
		}
		do(t, "check", elsewhere).Want(t, exitUnknown, "the run was killed")
		do(t, "list", "--store", runs).Want(t, exitValid, filepath.Base(dir))
	}
	args := []string{"run", "total", "--world", "sim", "--seed", "1", "--time-limit", "1000h", "--store"}
	t.Run("limit", func(t *testing.T) {
		runs := t.TempDir()
		d := clitest.Start(t, clitest.Self(t), []string{clitest.EnvFileSize + "=1000000"}, append(args, runs)...).Wait(t)
		full(t, d, runs, "file too large", "ulimit -f")
	})
	t.Run("tmpfs", func(t *testing.T) {
		runs := t.TempDir()
		clitest.MountSmall(t, runs)
		full(t, do(t, append(args, runs)...), runs, "no space left on device", "free some space there")
	})
}
