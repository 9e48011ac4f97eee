package conduct

import (
	"context"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/internal/run/interim"
)

// A loadEnder ends the load of a hunt's run once a new violation is certain.
type loadEnder struct {
	known   []string                   // the kinds of anomalies that --known names, or that earlier runs have shown
	records []histories.Op             // the ops so far, without those of clients
	grown   atomic.Bool                // the load has gone on since the latest check
	writes  int                        // acknowledged so far
	end     atomic.Pointer[plannedEnd] // nil: no new violation is certain
}

// A plannedEnd is the end of a load, which also waits until the run has that number of acknowledged writes.
type plannedEnd struct {
	loadend.End
	writes int
}

// isWrite reports whether op acknowledges a write.
func isWrite(op histories.Op) bool {
	return op.Process.Client() && op.Type == histories.OK && !gen.ReadOnly(op)
}

// endingLoad returns the context for the loop of the run tr in dir, which ends its load early if a hunt has started it.
// note and stop are as for Conductor.Meanwhile. The round of a soak keeps its length. The next round would
// only continue the same load at the same system.
func (c *Conductor) endingLoad(ctx context.Context, tr *run.Trial, dir string) (_ context.Context, note func(histories.Op), stop func()) {
	if !hunted.Is() || tr.Place.InProcess() || tr.Place.External {
		return ctx, func(histories.Op) {}, func() {}
	}
	e := &loadEnder{known: hunted.KnownKinds()}
	noteChecks, stop := interim.Hunted.Watch(ctx, func(ctx context.Context) (*checker.Anomaly, time.Duration) {
		if e.end.Load() != nil || !e.grown.Swap(false) {
			return nil, 0
		}
		began := time.Now()
		h, violations, _ := c.violationsSoFar(ctx, dir) // the check at the end reports a history that cannot be read
		return e.consider(h, violations), time.Since(began)
	}, func(*checker.Anomaly) {})
	return loadend.When(ctx, e.due), func(op histories.Op) { noteChecks(op); e.note(ctx, op) }, stop
}

// note takes the run's next op. It judges a crash at once, which needs no op of a client.
func (e *loadEnder) note(ctx context.Context, op histories.Op) {
	if op.Process.Client() {
		if e.grown.Store(op.Ext[histories.Aftermath] == nil); isWrite(op) {
			e.writes++
		}
		return
	}
	if e.records = append(e.records, op); op.F != histories.CrashRecord {
		return
	}
	if crash, _ := histories.Decode[histories.Crash](op); faultkind.Of(crash.Kind).Ends { // a fault has caused it
		return
	}
	if h, err := histories.Of(e.records...); err == nil {
		e.consider(h, checker.All("run", health.Panics()).Check(ctx, h).Anomalies)
	}
}

// consider plans the end of the load for the first of the violations in h that is new, and returns that one or nil.
func (e *loadEnder) consider(h histories.History, violations []checker.Anomaly) *checker.Anomaly {
	i := slices.IndexFunc(violations, func(a checker.Anomaly) bool { return !mayBeKnown(a, e.known) })
	if i < 0 {
		return nil
	}
	a := &violations[i]
	end := plannedEnd{End: loadend.End{Anomaly: a.Kind}}
	if !symptom.IsCrash(a.Kind) && len(a.Ops) > 0 {
		last := slices.Max(a.Ops)
		end.At, end.writes = h.Time(last).Duration()+loadend.ShapeTime, loadend.ShapeWrites
		for i := range last {
			if isWrite(h.At(i)) {
				end.writes++
			}
		}
	}
	if symptom.IsCrash(a.Kind) { // an earlier end may wait for writes that now never come
		e.end.Store(&end)
	} else {
		e.end.CompareAndSwap(nil, &end)
	}
	return a
}

// due implements loadend.Due.
func (e *loadEnder) due(now histories.Time) string {
	if end := e.end.Load(); end != nil && now.Duration() >= end.At && e.writes >= end.writes {
		return end.Anomaly
	}
	return ""
}

// mayBeKnown reports whether a line that names one of the known kinds may cover a at the end of the run. The shape and the
// cause of a are still open. So is its kind: with more evidence, a checker may report the same defect by another of its kinds.
func mayBeKnown(a checker.Anomaly, known []string) bool {
	possible := kinds.Names(path.Base(a.Part))
	if len(possible) == 0 { // the checker of another module may have any kind
		return len(known) > 0
	}
	story := func(kind string) string { return symptom.Story(kind, string(extent.Gaps)) } // gaps is the shape that joins the most kinds
	return slices.ContainsFunc(append(possible, a.Kind), func(kind string) bool {
		return slices.ContainsFunc(known, func(k string) bool { return story(k) == story(kind) })
	})
}
