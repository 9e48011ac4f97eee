package reduce

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/real/upgrade"
	"github.com/torture-harness/torture/internal/rollout"
	"github.com/torture-harness/torture/internal/timeline"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// This file replays a run with an upgrade on each version alone, to tell whether the upgrade has caused its anomaly.

// versionReplays is the greatest number of replays on each version.
const versionReplays = 2

// startVersionControls starts those replays in the background, unless the run has had no upgrade. wait returns their
// results, once they have ended by themselves or with ctx.
func (r *Run) startVersionControls(ctx context.Context) (wait func() (old, next hunts.Frequency)) {
	var old, next hunts.Frequency
	var running sync.WaitGroup
	if r.search.Whole.changesVersions() {
		running.Go(func() { old = r.replayAlone(ctx, false) })
		running.Go(func() { next = r.replayAlone(ctx, true) })
	}
	return func() (hunts.Frequency, hunts.Frequency) {
		running.Wait()
		return old, next
	}
}

// replayAlone replays all faults on the old or on the next version, until one replay fails. A machine that bears only
// one cluster gets a single replay, and only after the anomaly has recurred. That leaves time for the search.
func (r *Run) replayAlone(ctx context.Context, next bool) (f hunts.Frequency) {
	name := "the replay on the old version alone"
	if next {
		name = "the replay on the new version alone"
	}
	for ctx.Err() == nil && !r.repeated.Load() && !r.gate.Crowded() {
		time.Sleep(admitEvery)
	}
	schedule := r.search.Whole.withoutMigration().until(r.search.Clues.Shown)
	for i := 0; i == 0 || i < versionReplays && f.Failed == 0 && r.gate.Crowded(); i++ {
		a, ok := r.awaitRoom(ctx)
		if !ok {
			break
		}
		a.target = a.target.Amended(func(s *system.System) { *s = upgrade.Alone(*s, next) })
		switch o, err := r.play(ctx, a, schedule, false, func() {}); {
		case o.Run != "":
			f.Failed, f.Replays = f.Failed+1, f.Replays+1
			r.say(name + " failed")
		case ctx.Err() != nil:
		case err != nil:
			r.say(fmt.Sprintf("%s had no result: %v", name, err))
			return f
		case o.Unclear || !o.Valid:
			r.say(name + " had no clear result")
		default:
			f.Replays++
			r.say(name + " passed")
		}
	}
	return f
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
