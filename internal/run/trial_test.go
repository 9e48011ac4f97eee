package run_test

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/total"
)

// manifest is a run of target total under all kinds of faults that it bears,
// or those that the seed draws of them.
func manifest(seed uint64, bug string) store.Manifest {
	m := store.Manifest{Seed: seed, Bug: bug}
	for _, k := range total.Target.Faults {
		m.Nemesis = append(m.Nemesis, string(k))
	}
	return run.Draw(total.Target, m)
}

func trial(t testing.TB, m store.Manifest, script []histories.Op) *run.Trial {
	t.Helper()
	tr, err := run.NewTrial(total.Target, m, script)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

func TestOneSeedOneHistory(t *testing.T) {
	var first string
	for i := range 2 {
		h, r, err := trial(t, manifest(3, ""), nil).Simulate(context.Background())
		if err != nil || r.Verdict != checker.Valid {
			t.Fatalf("seed 3: %v %s %s %v", err, r.Verdict, r.Why, run.Kinds(r))
		}
		var b bytes.Buffer
		if err := jsonl.Write(&b, h); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			first = b.String()
		} else if b.String() != first {
			t.Error("one seed gave two histories")
		}
	}
}

// What a run did, played again from its schedule, is the same run.
func TestReplayRepeats(t *testing.T) {
	h, r, err := trial(t, manifest(0, "local-first"), nil).Simulate(context.Background())
	if err != nil || r.Verdict != checker.Invalid {
		t.Fatalf("seed 0 with a bug: %v %s %s", err, r.Verdict, r.Why)
	}
	m := manifest(0, "local-first")
	m.End = h.At(h.Len() - 1).Time.Duration()
	again, r2, err := trial(t, m, run.Schedule(h)).Simulate(context.Background())
	if err != nil || r2.Verdict != checker.Invalid {
		t.Fatalf("its replay: %v %s %s", err, r2.Verdict, r2.Why)
	}
	same := 0
	for i := range min(h.Len(), again.Len()) {
		if h.At(i).F == again.At(i).F && h.At(i).Process == again.At(i).Process {
			same++
		}
	}
	if same < h.Len()*9/10 {
		t.Errorf("%d of %d ops are the same in the replay", same, h.Len())
	}
}

func TestShrink(t *testing.T) {
	short.Skip(t, "more runs than one")
	tr := trial(t, manifest(0, "deliver-gap"), nil)
	h, r, err := tr.Simulate(context.Background())
	if err != nil || r.Verdict != checker.Invalid {
		t.Fatalf("seed 0 with a bug: %v %s %s", err, r.Verdict, r.Why)
	}
	s, err := run.Shrink(context.Background(), tr, h, r, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d ops of history to %d operations and %d faults in %v, after %d tries: %v",
		h.Len(), s.Ops, s.Faults, s.Manifest.End, s.Tries, run.Kinds(s.Result))
	if s.Ops > 30 || s.Faults > 3 {
		t.Errorf("%d operations and %d faults are left; want at most 30 and 3", s.Ops, s.Faults)
	}
	// On links that neither lose nor reorder there is a gap only by a fault.
	if s.Manifest.Conditions != nil || s.Faults == 0 {
		t.Errorf("conditions: %v, with %d faults; want ordinary ones, and a fault", s.Manifest.Conditions, s.Faults)
	}
	for range 2 {
		_, again, err := trial(t, s.Manifest, s.Script).Simulate(context.Background())
		if err != nil || again.Verdict != checker.Invalid {
			t.Fatalf("the shrunk schedule does not fail again: %v %s", err, again.Verdict)
		}
	}
}

// What shrinking itself would bring about is not what was found: here a checker finds
// fault with runs of few operations.
func TestShrinkBringsNothingNew(t *testing.T) {
	short.Skip(t, "more runs than one")
	few := checker.Declaration{Name: "few", Kinds: []string{"few"}}
	target := total.Target
	target.Workloads = slices.Clone(target.Workloads)
	judge := target.Workloads[0].Checker
	target.Workloads[0].Checker = func(p targets.Params) checker.Checker {
		return checker.All("both", judge(p), checker.Func(func(_ context.Context, h histories.History) checker.Result {
			f := checker.Find(few)
			if n := len(h.Calls()); n < 4 {
				f.Addf("few", nil, "%d calls", n)
			}
			return f.Result()
		}))
	}
	tr, err := run.NewTrial(target, manifest(0, "deliver-gap"), nil)
	if err != nil {
		t.Fatal(err)
	}
	h, r, err := tr.Simulate(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s, err := run.Shrink(t.Context(), tr, h, r, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := run.Kinds(s.Result); slices.Contains(got, "few") || s.Ops != 4 {
		t.Errorf("%d operations are left, with %v", s.Ops, got)
	}
}

func TestTrialTellsAllThatIsWrong(t *testing.T) {
	m := store.Manifest{Workload: "chess", Bug: "none-such", Nodes: 1000, Rate: -1, Nemesis: []string{"meteor", "membership"},
		Flags: map[string]string{"colour": "red"}, Budget: "lots", Aim: "n77"}
	_, err := run.NewTrial(total.Target, m, nil)
	if err == nil {
		t.Fatal("no error")
	}
	for _, want := range []string{"chess", "none-such", "nodes is 1000", "rate is -1", "meteor", "membership", "colour", "lots"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not speak of %q:\n%v", want, err)
		}
	}
}

// A schedule written by hand may ask for what no run can do.
func TestTrialTellsWhatIsWrongWithItsScript(t *testing.T) {
	for _, c := range []struct {
		op   histories.Op
		want string
	}{
		{histories.Op{Process: 0, F: "broadcast", Node: "n9"}, `no node "n9"`},
		{histories.Op{Process: nemesis.Kill.Process(), F: "hurt"}, `process nemesis/kill injects faults, but its operation is "hurt"`},
	} {
		c.op.Type, c.op.Index = histories.Invoke, 7
		ops := []histories.Op{{Process: 0, Type: histories.Invoke, F: "broadcast", Node: "n1"}, c.op}
		_, err := run.NewTrial(total.Target, store.Manifest{}, ops)
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "op 7") {
			t.Errorf("error %v: want one about op 7 and %s", err, c.want)
		}
	}
}

// A run in which the faults asked for cannot happen proves nothing.
func TestNothingHappenedIsVacuous(t *testing.T) {
	m := manifest(1, "")
	m.TimeLimit = 1e6 // a millisecond
	_, r, err := trial(t, m, nil).Simulate(context.Background())
	if err != nil || r.Verdict != checker.Vacuous {
		t.Errorf("a run of a millisecond: %v %s, want vacuous", err, r.Verdict)
	}
}

// Whoever sleeps for ever does not wake at once: the loop says so.
func TestEndlessSleep(t *testing.T) {
	sleep := gen.Clients(gen.Seq(gen.Sleep(time.Second), gen.Sleep(math.MaxInt64)))
	err := run.Loop(context.Background(), run.Plan{Clients: 1, Generator: sleep}, &idle{nodes: []string{"n1"}}, func(histories.Op) error { return nil })
	if !errors.Is(err, run.ErrStuck) {
		t.Errorf("error %v, want %v", err, run.ErrStuck)
	}
}

func TestGeneratorThatIsWrongFailsTheRun(t *testing.T) {
	for want, g := range map[string]gen.Generator{
		"the generator returned an invalid operation: operation read of process 77":    odd{},
		"the generator waits until -1ns, which has passed already: the time is now 0s": stale{},
	} {
		err := run.Loop(context.Background(), run.Plan{Clients: 1, Generator: g}, &idle{nodes: []string{"n1"}}, func(histories.Op) error { return nil })
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v: want %s", err, want)
		}
	}
}

// odd gives an operation of a process that does not exist.
type odd struct{}

func (odd) Op(gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	return &gen.Op{Process: 77, Type: histories.Invoke, F: "read"}, nil, 0
}
func (o odd) Update(gen.Context, gen.Op) gen.Generator { return o }

// stale waits for a time that has passed.
type stale struct{}

func (s stale) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	return nil, s, ctx.Time - 1
}
func (s stale) Update(gen.Context, gen.Op) gen.Generator { return s }
