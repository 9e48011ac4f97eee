package conduct

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/targets/total"
)

// starving is a world in which no operation succeeds under a pause before the time until.
type starving struct {
	*sim.World
	until  time.Duration
	paused bool
}

func (w *starving) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	op, ok, err := w.World.Wait(ctx, until)
	switch {
	case !ok:
	case op.Process.Nemesis() && op.Process.String() == "nemesis/pause":
		w.paused = op.F == histories.Inject
	case op.Process.Client() && w.paused && w.Now().Duration() < w.until:
		op.Type = histories.Info
	}
	return op, ok, err
}

// A run that lacks operations under one kind goes on until the checker has enough, and says so. A
// replay of its faults lasts as long.
func TestExtendedRun(t *testing.T) {
	const limit = 10 * time.Second
	place := run.Simulator()
	place.Name, place.Exact, place.TimeLimit = "containers", false, func([]string) time.Duration { return limit }
	place.Launch = func(_ context.Context, tr *run.Trial, _ run.Setting) (run.World, error) {
		return &starving{World: tr.Simulated(), until: limit + 3*time.Second}, nil
	}
	for _, given := range []time.Duration{0, limit} {
		var said []string
		c := &Conductor{Places: []run.Place{place}, Store: t.TempDir(), Say: func(s string) { said = append(said, s) }}
		tr, err := c.Trial(total.Target, store.Manifest{World: place.Name, Nemesis: []string{"clock", "pause"}, TimeLimit: given, Seed: 1}, nil)
		if err != nil {
			t.Fatal(err)
		}
		o, err := c.Do(t.Context(), tr, nil)
		if err != nil {
			t.Fatal(err)
		}
		lacks := slices.ContainsFunc(o.Result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "few-operations:pause" })
		if given > 0 {
			if !lacks || o.Extended != "" || len(said) > 0 {
				t.Errorf("with a time limit: lacks operations: %v; %q, %q", lacks, o.Extended, said)
			}
			continue
		}
		if lacks || !strings.HasSuffix(o.Extended, "after its time limit of 10s, since too few operations had succeeded under pause") || len(said) != 1 {
			t.Errorf("without a time limit: lacks operations: %v; %q, %q", lacks, o.Extended, said)
		}
		if m, _ := run.RecordedFaults(o.Manifest, o.History, ""); m.TimeLimit < limit+3*time.Second || m.TimeLimit > 2*limit {
			t.Errorf("a replay lasts %v", m.TimeLimit)
		}
	}
}
