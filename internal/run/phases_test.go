package run_test

import (
	"context"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/targets/total"
)

// realTime is the simulator with the defaults and the rules of containers.
func realTime() run.Place {
	p := run.Simulator()
	p.Name, p.Exact, p.Timeout, p.Interval = "containers", false, 5*time.Second, 3*time.Second
	p.TimeLimit = func([]string) time.Duration { return time.Minute }
	return p
}

func TestOnlyADefaultTimeLimitIsExtended(t *testing.T) {
	for _, c := range []struct {
		place       run.Place
		limit, want time.Duration
	}{{realTime(), 0, 3 * time.Minute}, {realTime(), time.Minute, 0}, {run.Simulator(), 0, 75 * time.Second}, {run.Simulator(), time.Minute, 0}} {
		tr, err := run.NewTrial(total.Target, store.Manifest{World: c.place.Name, Nemesis: []string{"kill"}, TimeLimit: c.limit}, nil, c.place)
		if err != nil {
			t.Fatal(err)
		}
		if got := tr.Manifest.TimeLimitMax; got != c.want {
			t.Errorf("%s with the limit %v: up to %v, want %v", c.place.Name, c.limit, got, c.want)
		}
	}
}

// wedged is a world in which final operations fail at some nodes.
type wedged struct {
	*sim.World
	at     func(node string) bool
	failed bool // the first node has failed for good
}

func (w wedged) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	op, ok, err := w.World.Wait(ctx, until)
	if op.Final && w.at(op.Node) {
		op.Type = histories.Fail
	}
	return op, ok, err
}

func (w wedged) Roles() []histories.Player {
	return []histories.Player{{Node: "n1", Failed: w.failed}}
}

// Clients give up early on a cluster that cannot recover, but late enough for the checker to judge.
// A single node that may still recover gets the whole time.
func TestFinalPhaseGivesUp(t *testing.T) {
	first, all := func(node string) bool { return node == "n1" }, func(string) bool { return true }
	for name, c := range map[string]struct {
		world wedged
		want  time.Duration
	}{
		"one node is silent":   {wedged{at: first}, 110 * time.Second},
		"all nodes are silent": {wedged{at: all}, 30 * time.Second},
		"one node has failed":  {wedged{at: first, failed: true}, 15 * time.Second},
	} {
		tr, err := run.NewTrial(total.Target, store.Manifest{World: "containers", TimeLimit: time.Second}, nil, realTime())
		if err != nil {
			t.Fatal(err)
		}
		c.world.World = tr.Simulated()
		var b histories.Builder
		err = run.Loop(t.Context(), tr.Plan(0), c.world, b.Add)
		if c.world.Close(); err != nil {
			t.Fatal(err)
		}
		got := (c.world.Now().Duration() - tr.Manifest.TimeLimit - tr.Manifest.Recovery).Truncate(time.Second)
		judged := false
		for _, a := range tr.Checker().Check(t.Context(), b.History()).Anomalies {
			judged = judged || a.Kind == "no-recovery"
		}
		if got != c.want || !judged {
			t.Errorf("%s: the final phase takes %v, want %v; no-recovery reported: %v", name, got, c.want, judged)
		}
	}
}
