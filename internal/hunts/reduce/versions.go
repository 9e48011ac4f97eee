package reduce

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/rollout"
	"github.com/torture-harness/torture/internal/data/timeline"
	"github.com/torture-harness/torture/internal/data/upgrade"
	"github.com/torture-harness/torture/internal/hunts/hunts"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// This file replays a run with an upgrade on each version alone, to tell whether the upgrade has caused its anomaly.

// startVersionControls starts a replay on each version in the background, unless the run has had no upgrade. finish
// must follow the search. If time is left, it repeats the controls that have not failed, and returns the results.
func (r *Run) startVersionControls(ctx context.Context) (finish func() (old, next hunts.Frequency)) {
	var old, next hunts.Frequency
	var running sync.WaitGroup
	searched := make(chan struct{})
	control := func(onNext bool, f *hunts.Frequency) {
		// On a machine that bears only one cluster, the search must first show that the anomaly recurs.
		for ctx.Err() == nil && !r.repeated.Load() && !r.gate.Crowded() {
			time.Sleep(admitEvery)
		}
		r.replayAlone(ctx, onNext, f)
		if <-searched; f.Failed == 0 {
			r.replayAlone(ctx, onNext, f)
		}
	}
	if r.search.Whole.changesVersions() {
		running.Go(func() { control(false, &old) })
		running.Go(func() { control(true, &next) })
	}
	return func() (hunts.Frequency, hunts.Frequency) {
		close(searched)
		running.Wait()
		return old, next
	}
}

// replayAlone replays all faults on the old or on the next version, and adds a clear result to f.
func (r *Run) replayAlone(ctx context.Context, onNext bool, f *hunts.Frequency) {
	name := "the replay on the old version alone"
	if onNext {
		name = "the replay on the new version alone"
	}
	a, ok := r.awaitRoom(ctx)
	if !ok {
		return
	}
	a.target = a.target.Amended(func(s *system.System) { *s = upgrade.Alone(*s, onNext) })
	switch o, err := r.play(ctx, a, r.search.Whole.withoutMigration().until(r.search.Clues.Shown), false, func() {}); {
	case o.Run != "":
		f.Failed, f.Replays = f.Failed+1, f.Replays+1
		r.say(name + " failed")
	case ctx.Err() != nil:
	case err != nil:
		r.say(fmt.Sprintf("%s had no result: %v", name, err))
	case o.Unclear || !o.Valid:
		r.say(name + " had no clear result")
	default:
		f.Replays++
		r.say(name + " passed")
	}
}

// awaitRoom waits until a replay is admitted. ok is false if ctx ends first. Meanwhile the search starts no
// replay, since it would take each place that becomes free.
func (r *Run) awaitRoom(ctx context.Context) (a admitted, ok bool) {
	r.waiting.Add(1)
	defer r.waiting.Add(-1)
	for ; ctx.Err() == nil; time.Sleep(admitEvery) {
		if a, ok = r.enter(); ok {
			break
		}
	}
	return a, ok
}

// withoutMigration returns s without the step in which the jobs run again.
func (s Schedule) withoutMigration() Schedule {
	var keep []int
	for i, f := range s.Faults() {
		if f.Kind != nemesis.Upgrade || f.Params.Shape != rollout.Migrate {
			keep = append(keep, i)
		}
	}
	return s.only(keep)
}

// changesVersions reports whether s has a migration, or replaces a node by its next version.
func (s Schedule) changesVersions() bool {
	return slices.ContainsFunc(s.Faults(), func(f nemesis.Fault) bool { return f.Kind == nemesis.Upgrade && f.Params.Shape != rollout.Restart })
}

// missedStep reports whether a step of an upgrade has failed in h. A replay does not keep other faults away from the migration.
func missedStep(h histories.History) bool {
	return slices.ContainsFunc(timeline.Of(h).Faults.OfKind(rollout.Kind), func(f timeline.Fault) bool { return !f.Verified })
}
