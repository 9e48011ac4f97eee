package reduce

import (
	"context"
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/hunt/clusters"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// A closing world returns err after its removal.
type closing struct {
	run.World
	err error
}

func (w closing) Close() error { return errors.Join(w.World.Close(), w.err) }

type leftovers struct{}

func (leftovers) Error() string { return "a container is left" }
func (leftovers) Left() bool    { return true }

func TestAReplayStaysIfItsClusterIsNotRemoved(t *testing.T) {
	total := all.Targets()[slices.IndexFunc(all.Targets(), func(t targets.Target) bool { return t.Name == "total" })]
	for closed, want := range map[error]int{nil: 0, leftovers{}: 1} {
		place := run.Simulator()
		place.Name = "elsewhere"
		place.Launch = func(_ context.Context, tr *run.Trial, _ run.Setting) (run.World, error) {
			return closing{tr.Simulated(), closed}, nil
		}
		r := &Run{
			conductor: &conduct.Conductor{Targets: all.Targets(), Places: []run.Place{place}}, target: total,
			manifest: store.Manifest{ID: "run", World: place.Name, Seed: 1}, scratch: t.TempDir(),
			gate: clusters.NewGate(nil, 1), admitted: make(chan admitted, 1),
		}
		r.admit()
		o, err := r.replay(t.Context(), Schedule{Limit: 5 * time.Second}, true, func() {})
		r.clean()
		if kept, _ := filepath.Glob(filepath.Join(r.scratch, "*", "run-1")); err != nil || !reflect.DeepEqual(o, Outcome{Valid: true}) || len(kept) != want {
			t.Errorf("after the error %v of the removal: %+v, %v, with the runs %q", closed, o, err, kept)
		}
	}
}

// A shrunk run is interrupted only if the user has ended the search. Checkers know in both cases that its end is missing.
func TestACutReplayIsKeptAsComplete(t *testing.T) {
	total, _ := all.Targets().Named("total")
	for interrupted, want := range map[bool]store.State{false: store.Complete, true: store.Interrupted} {
		ctx, cut := context.WithCancel(t.Context())
		defer cut()
		c := &conduct.Conductor{Targets: all.Targets(), Store: t.TempDir()}
		c.Watch = func(*run.Trial) (func(histories.Op), func()) {
			return func(op histories.Op) {
				if op.Index == 1000 {
					cut()
				}
			}, func() {}
		}
		tr, err := c.Trial(total, store.Manifest{World: run.Simulator().Name, Seed: 1, Bug: "local-first"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		replay, err := c.Do(ctx, tr, nil)
		if err != nil || replay.State != store.Interrupted || replay.Verdict != checker.Invalid {
			t.Fatalf("the replay is %+v, %v", replay, err)
		}
		kept := replay.Run + "-shrunk"
		if _, err := keep(t.Context(), c, replay.Run, kept, interrupted); err != nil {
			t.Fatal(err)
		}
		o, err := c.JudgeBy(t.Context(), nil, tr, kept, c.CutShort(kept, replay.Ops)) // as the command check does
		if err != nil {
			t.Fatal(err)
		}
		if o.State != want || strings.Contains(o.Cut(), "interrupted") != interrupted || o.Cut() == "" {
			t.Errorf("after an interrupt %v, the state is %s: %q", interrupted, o.State, o.Cut())
		}
		if !reflect.DeepEqual(o.Result.Anomalies, replay.Result.Anomalies) || !slices.Equal(o.Result.Unchecked, replay.Result.Unchecked) {
			t.Errorf("after an interrupt %v, the result is %+v, want %+v", interrupted, o.Result, replay.Result)
		}
	}
}

func TestAReplayLingersOnlyAfterItsTime(t *testing.T) {
	r := &Run{manifest: store.Manifest{Recovery: 10 * time.Second}, gate: clusters.NewGate(nil, 1)}
	lingers := false
	w := &watch{run: r, pass: r.gate.Enter(), due: r.due(Schedule{Limit: 20 * time.Second}), lingers: func() { lingers = true }}
	note, stop := w.begin(t.Context(), nil, run.Setting{})
	defer stop()
	for _, at := range []time.Duration{34 * time.Second, 36 * time.Second} {
		if note(histories.Op{Time: histories.Time(at)}); lingers != (at > 35*time.Second) {
			t.Errorf("lingers after %v: %v", at, lingers)
		}
	}
}

func TestOnlyALateAnomalyHasAWait(t *testing.T) {
	r, s := &Run{manifest: store.Manifest{Recovery: 10 * time.Second}}, Schedule{Limit: 20 * time.Second}
	if early, late := r.wait(s, 34*time.Second), r.wait(s, 90*time.Second); early != 0 || late != 70*time.Second {
		t.Errorf("the waits are %v and %v", early, late)
	}
}

func TestAStaleReadCountsOnlyIfTheOriginalRunHadOneToo(t *testing.T) {
	stale, general := checker.Anomaly{Kind: "stale-read"}, checker.Anomaly{Kind: "nonlinearizable"}
	for _, c := range []struct {
		original []checker.Anomaly // the first is wanted
		find     *hunts.Group
		replay   checker.Anomaly
		want     bool
	}{
		{[]checker.Anomaly{general, stale}, nil, stale, true},
		{[]checker.Anomaly{general, stale}, nil, general, true},
		{[]checker.Anomaly{general}, nil, stale, false},
		{[]checker.Anomaly{stale, general}, nil, general, false},
		{[]checker.Anomaly{general, stale}, new(hunts.Group), stale, false},
		{[]checker.Anomaly{general, stale}, new(hunts.Group), general, true},
	} {
		symptoms := symptom.In(histories.History{}, c.original)
		r, o := &Run{wanted: Options{Find: c.find}.wanted(symptoms, c.original[0])}, new(conduct.Outcome)
		o.Result = checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{c.replay}}
		if _, got := r.shownIn(o); got != c.want || r.wants(c.replay.Kind) != c.want {
			t.Errorf("%s after a run with %v, in a hunt %v: got %v, want %v", c.replay.Kind, c.original, c.find != nil, got, c.want)
		}
	}
}

func TestAResultMovesUnlessAMessageHasNamedIt(t *testing.T) {
	r := &Run{dir: filepath.Join(t.TempDir(), "run")}
	r.failed.Store(filepath.Join("scratch", "1"), true)
	movable, named := filepath.Join("scratch", "1", "run-1"), filepath.Join("scratch", "2", "run-2")
	if got, want := []string{r.placeOf(movable), r.placeOf(named)}, []string{r.dir + "-shrunk", named}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheCluesOfAnOutageBeginAtTheLastSuccess(t *testing.T) {
	var b histories.Builder
	for i, outcome := range []histories.Type{histories.OK, histories.Fail, histories.Fail, histories.Fail} {
		for j, typ := range []histories.Type{histories.Invoke, outcome} {
			op := histories.Op{Index: 2*i + j, Time: histories.Time(time.Duration(10*i+j) * time.Second), Process: histories.Process(i), Type: typ, F: "read"}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	var facts fact.Builder
	facts.Add(fact.WholeSystem.Holds())
	h, a := b.History(), checker.Anomaly{Kind: "no-recovery", Ops: []int{5, 7}, Facts: facts.Map}
	if got := cluesOf(Schedule{}, h, symptom.In(h, []checker.Anomaly{a}), a).Edges; !slices.Equal(got, []time.Duration{time.Second, 31 * time.Second}) {
		t.Errorf("got the edges %v", got)
	}
}

// faulted returns a history in which f is injected, the events follow, and the injection ends with these checks.
// Its last op is a crash of n1.
func faulted(t *testing.T, f nemesis.Fault, checks []nemesis.Check, events ...histories.Op) histories.History {
	t.Helper()
	inject := nemesis.InjectOp(f)
	inject.Process, inject.Type = histories.Named("nemesis/"+string(f.Kind)), histories.Invoke
	done, e := inject, nemesis.Evidence{ID: f.ID, Kind: f.Kind, Checks: checks}.Conclude()
	if done.Type, done.Value = histories.Info, histories.Encode(e); e.Verified {
		done.Type = histories.OK
	}
	var b histories.Builder
	for i, op := range slices.Concat([]histories.Op{inject}, events, []histories.Op{done, crashOf("n1", "exit 1")}) {
		op.Index = i
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

func crashOf(node, kind string) histories.Op {
	return histories.Op{Process: histories.Named(node), Type: histories.Info, F: histories.CrashRecord, Value: histories.Encode(histories.Crash{Kind: kind})}
}

func TestAFaultIsIneffectiveIfItHasStruckNoVictim(t *testing.T) {
	missed, struck := nemesis.Check{Node: "n1"}, nemesis.Check{Node: "n2", OK: true}
	for _, c := range []struct {
		name   string
		kind   nemesis.Kind
		checks []nemesis.Check
		event  histories.Op
		want   bool
	}{
		{"the node has exited by itself", nemesis.Kill, []nemesis.Check{missed}, crashOf("n1", "exit 1"), true},
		{"only its disk has lost power", nemesis.Power, []nemesis.Check{missed, {Node: "n1", OK: true}}, crashOf("n1", "exit 1"), true},
		{"one of two victims is killed", nemesis.Kill, []nemesis.Check{missed, struck}, crashOf("n2", "kill"), false},
		{"the node has crashed as it stopped", nemesis.Stop, []nemesis.Check{missed}, crashOf("n1", "exit 1"), false},
		{"no victim is paused", nemesis.Pause, []nemesis.Check{missed}, crashOf("n1", "exit 1"), true},
		{"one of two victims is paused", nemesis.Pause, []nemesis.Check{missed, struck}, crashOf("n1", "exit 1"), false},
		{"no victim was observed", nemesis.Pause, nil, crashOf("n1", "exit 1"), false},
	} {
		h := faulted(t, nemesis.Fault{ID: "f", Kind: c.kind, Targets: []string{"n1", "n2"}}, c.checks, c.event)
		a := checker.Anomaly{Kind: symptom.Exit, Ops: []int{h.Len() - 1}}
		if got := cluesOf(Schedule{Ops: run.Schedule(h)}, h, symptom.In(h, []checker.Anomaly{a}), a).Ineffective; (got != nil) != c.want {
			t.Errorf("%s: the ineffective faults are %q", c.name, got)
		}
	}
}

func TestTheResultNamesTheVictimsOfItsRun(t *testing.T) {
	moved := nemesis.Fault{ID: "f0", Kind: nemesis.Kill, Targets: []string{"n3"}}
	r := Result{Schedule: twelve().only(selection{0})}
	if r.describe(&conduct.Outcome{History: faulted(t, moved, nil)}, nil); !slices.Equal(r.Faults, []string{"kill of n3"}) || !slices.Equal(r.Kinds, []string{"kill"}) {
		t.Errorf("got %q of the kinds %q", r.Faults, r.Kinds)
	}
}
