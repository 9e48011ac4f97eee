package clusters

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/hunted"
)

// TestRunProcess stands in for the command run in a process that a Pool has started. Its arguments are the
// run's directory, and how the run ends.
func TestRunProcess(t *testing.T) {
	if flag.NArg() != 2 {
		t.Skip("TestSecondTryFollowsOnlyAFailedStart starts it")
	}
	dir, end := flag.Arg(0), flag.Arg(1)
	hunted.Send(hunted.Report{Load: histories.Load{Processors: 3, For: time.Second}})
	if strings.HasPrefix(filepath.Base(dir), "talking-") {
		hunted.Send(hunted.Report{Notice: "starting " + end})
	}
	fmt.Fprintln(os.Stderr, "torture failed:", end)
	if end == "no-engine" {
		os.Exit(255)
	}
	if end == "deaf" { // it has no handler of interrupts yet
		_ = os.WriteFile(dir, nil, 0o666)
		time.Sleep(time.Minute)
	}
	if end == "awaiting" { // it ends once the test has removed the file
		hunted.Send(hunted.Report{Awaiting: true})
		hunted.Send(hunted.Report{Load: histories.Load{Processors: 4, For: time.Second}})
		for _, err := os.Stat(dir); err == nil; _, err = os.Stat(dir) {
			time.Sleep(10 * time.Millisecond)
		}
		end = "valid"
	}
	r, err := store.Create(dir, store.Manifest{Version: store.ManifestVersion, Target: "store", World: "docker", FirstKey: hunted.FirstKey()})
	if err != nil {
		t.Fatal(err)
	}
	if end != "no-start" {
		err = r.Record(histories.Op{Type: histories.Invoke, F: "read"})
	}
	if end == "unproven" {
		err = errors.Join(err, recordFault(r, 1, "kill", true), recordFault(r, 3, "pause", false))
	}
	o, code := conduct.Outcome{Run: dir, State: store.Failed, Manifest: store.Manifest{FirstKey: hunted.FirstKey()}}, 255
	if end == "valid" || end == "unproven" {
		o.State, o.Verdict, o.Result.Verdict, code = store.Complete, checker.Valid, checker.Valid, 0
	}
	switch end {
	case "unproven":
		o.Result.Unproven = "out of budget"
	case "excused":
		o.State, o.Result.ExcusedKinds, code = store.Complete, []string{"final-never-ok:read", "no-recovery"}, 2
	case "sparse":
		o.State, o.Result.ExcusedKinds, code = store.Complete, []string{"few-operations:kill"}, 2
	case "no-recovery", "stale-read":
		o.State, o.Verdict, o.Result.Verdict, code = store.Complete, checker.Invalid, checker.Invalid, 1
		o.Result.Anomalies = []checker.Anomaly{{Kind: end}}
	case "full-disk", "lost-history": // the run has a violation, and cannot store its result
		o.State, o.Verdict, o.Result.Verdict = store.Complete, checker.Invalid, checker.Invalid
		o.Result.Anomalies = []checker.Anomaly{{Kind: "stale-read", Ops: []int{0}}}
		if _ = r.CloseAs(o.State); end == "lost-history" {
			_ = os.RemoveAll(dir)
		}
		fmt.Printf("%s\n", histories.Encode(o))
		os.Exit(code)
	}
	if err := errors.Join(err, r.CloseAs(o.State), r.Dir.Save(store.ResultName, o)); err != nil {
		t.Fatal(err)
	}
	if end != "crash" {
		fmt.Printf("%s\n", histories.Encode(o))
	}
	os.Exit(code)
}

func recordFault(r *store.Run, index int, kind string, verified bool) error {
	value := histories.Encode(map[string]any{"id": kind, "kind": kind, "verified": verified})
	op := histories.Op{Index: index, Process: histories.Named("nemesis/" + kind), Type: histories.Invoke, F: histories.Inject, Value: value}
	done := op
	done.Index, done.Type = index+1, histories.OK
	return errors.Join(r.Record(op), r.Record(done))
}

func TestSecondTryFollowsOnlyAFailedStart(t *testing.T) {
	for _, c := range []struct {
		ends, failedStart, failure string
		kept                       int // runs in the store
	}{
		{"valid", "", "", 0},
		{"unproven", "", "", 1},
		{"no-engine valid", "no-engine", "", 0},
		{"no-start valid", "no-start", "", 1},
		{"no-start no-start valid", "no-start", "no-start", 2},
		{"broken-judge valid", "", "broken-judge", 1},
		{"crash valid", "", "crash", 1},
	} {
		runs, tries := t.TempDir(), 0
		p := NewPool(Config{Clusters: 1, Store: runs, Say: func(string) {}, Args: func(seed uint64) []string {
			tries++
			return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprintf("try%d-%d", tries, seed)), strings.Fields(c.ends)[tries-1]}
		}})
		p.verdicts = true
		s, err := worker{p}.Simulate(t.Context(), hunt.Request{})
		failure, _, _ := strings.Cut(s.Error, "\n")
		if kept := len(p.storedRuns(s.Seed)); err != nil || s.FailedStart != c.failedStart || failure != c.failure || kept != c.kept {
			t.Errorf("%s: %+v, %v, with %d runs kept", c.ends, s, err, kept)
		}
	}
}

func TestAHuntShowsEachNoticeOfItsFirstStartsOnce(t *testing.T) {
	ends, runs := []string{"no-start", "no-start", "valid", "unproven"}, t.TempDir()
	var notices []string
	p := NewPool(Config{Clusters: 1, Store: runs, Args: func(seed uint64) []string {
		return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprint("talking-", seed)), ends[seed]}
	}, Say: func(line string) {
		if strings.Contains(line, "starting") {
			notices = append(notices, line)
		}
	}})
	for seed := range ends {
		if _, err := (worker{p}).Simulate(t.Context(), hunt.Request{Manifest: store.Manifest{Seed: uint64(seed)}}); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"seed 0: starting no-start", "seed 2: starting valid"}; !slices.Equal(notices, want) {
		t.Errorf("got %q, want %q", notices, want)
	}
}

// expired is a context whose cancellation looks like the end of a hunt's time limit.
type expired struct{ context.Context }

func (e expired) Err() error { return context.Cause(e.Context) }

func TestTimeLimitSparesARunThatAwaitsLateData(t *testing.T) {
	for _, interrupted := range []bool{false, true} {
		runs := t.TempDir()
		dir := filepath.Join(runs, "run-0")
		if err := os.WriteFile(dir, nil, 0o666); err != nil {
			t.Fatal(err)
		}
		p := NewPool(Config{Store: runs, Args: func(uint64) []string { return []string{"-test.run=^TestRunProcess$", dir, "awaiting"} }})
		whole, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		p.Equip(whole, new(hunt.Hunt))
		p.begin(0)
		limited, expire := context.WithCancelCause(whole)
		go func() {
			for reported := false; !reported; time.Sleep(time.Millisecond) {
				p.mu.Lock()
				reported = p.pace.processors == 4
				p.mu.Unlock()
			}
			expire(context.DeadlineExceeded)
			time.Sleep(100 * time.Millisecond) // a run that is not spared ends meanwhile
			if interrupted {
				interrupt()
			} else {
				_ = os.Remove(dir)
			}
		}()
		o, err := p.perform(expired{limited}, store.Manifest{})
		if finished := o != nil && o.Verdict == checker.Valid; finished == interrupted {
			t.Errorf("interrupted: %t; the outcome is %+v, %v", interrupted, o, err)
		}
	}
}

func TestDescribeFaults(t *testing.T) {
	for want, m := range map[string]store.Manifest{
		"no faults": {},
		"fault power (on all nodes, at a disk operation)":            {Nemesis: []string{"power"}, Aim: atAll, Triggers: []string{"disk"}},
		"faults membership, partition (split into random halves)":    {Nemesis: []string{"membership", "partition"}, Aim: inHalves},
		"faults kill, delay (--aim 'app|db', --trigger kill=leader)": {Nemesis: []string{"kill", "delay"}, Aim: "app|db", Triggers: []string{"kill=leader"}},
		"fault kill (sequence failover)":                             {Nemesis: []string{"kill"}, Sequence: "failover"},
	} {
		if got := describeFaults(m); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPoolRunsTheRequestedSeed(t *testing.T) {
	runs, said := t.TempDir(), ""
	p := NewPool(Config{Store: runs, Say: func(line string) { said = line }, Args: func(seed uint64) []string {
		return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprint("run-", seed)), "unproven"}
	}})
	s, err := worker{p}.Simulate(t.Context(), hunt.Request{Manifest: store.Manifest{Seed: 17, Workload: "set", Nemesis: []string{"kill"}}})
	if err != nil || s.Seed != 17 || !strings.HasPrefix(said, "seed 17, workload set, fault kill: ") {
		t.Fatalf("%+v, %v, with the line %q", s, err, said)
	}
	if s.Faults != 1 || p.pace.processors != 3 {
		t.Errorf("%d verified faults, and a report of %d processors", s.Faults, p.pace.processors)
	}
	if o, abort := p.Judged(s); o == nil || filepath.Base(o.Run) != "run-17" || abort {
		t.Errorf("outcome %+v, abort: %t", o, abort)
	}
	if _, abort := p.Judged(hunt.Seed{Verdict: checker.Invalid}); !abort {
		t.Error("a find does not end the other runs")
	}
}

func TestRediscoveryEndsNoLoadUnlessItIsACrash(t *testing.T) {
	p := NewPool(Config{KeepGoing: true, KnownKinds: []string{"lost-write"}})
	p.Judged(hunt.Seed{Seed: 1, Verdict: checker.Invalid, Kinds: []string{"stale-read", "unplanned-crash"}})
	p.Judged(hunt.Seed{Seed: 2, Verdict: checker.Invalid, Kinds: []string{"stale-read"}})
	p.Judged(hunt.Seed{Seed: 3, Verdict: checker.Unknown, Kinds: []string{"no-recovery"}})
	if got, want := p.familiarKinds(), []string{"lost-write", "stale-read"}; !slices.Equal(got, want) {
		t.Errorf("later runs keep their load for %v; want %v", got, want)
	}
}
