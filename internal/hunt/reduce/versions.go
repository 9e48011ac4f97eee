package reduce

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// This file has the controls of a run with an upgrade. Replays on each version alone tell whether the upgrade has
// caused the anomaly. A replay with the services in reverse order tells whether the order matters.

// A control is a replay of all faults in which one thing differs.
type control struct {
	name     string
	schedule Schedule
	amend    func(*system.System) // nil: the system stays the same
	result   *hunts.Frequency
}

// controls returns the controls of the run, whose results go to e. It returns nil if the run has had no upgrade.
func (r *Run) controls(e *hunts.Examination) (all []control) {
	whole := r.search.Whole
	if !whole.changesVersions() {
		return nil
	}
	if reversed, order := whole.inReverseOrder(*r.system); order != nil {
		e.Order, all = order, []control{{"the replay with the services in reverse order", reversed, nil, &e.Reversed}}
	}
	alone := func(onNext bool) func(*system.System) {
		return func(s *system.System) { *s = upgrade.Alone(*s, onNext) }
	}
	return append(all,
		control{"the replay on the old version alone", whole.withoutMigration(), alone(false), &e.OldAlone},
		control{"the replay on the new version alone", whole.withoutMigration(), alone(true), &e.NewAlone})
}

// startControls starts the controls in the background. finish must follow the search. If time is left, it repeats
// the controls that have not failed. It returns an examination with nothing but their results.
func (r *Run) startControls(ctx context.Context) (finish func() hunts.Examination) {
	var e hunts.Examination
	var running sync.WaitGroup
	searched := make(chan struct{})
	for _, c := range r.controls(&e) {
		running.Go(func() {
			// On a machine that bears only one cluster, the search must first show that the anomaly recurs.
			for ctx.Err() == nil && !r.repeated.Load() && !r.gate.Crowded() {
				time.Sleep(admitEvery)
			}
			r.replayControl(ctx, c)
			if <-searched; c.result.Failed == 0 {
				r.replayControl(ctx, c)
			}
		})
	}
	return func() hunts.Examination {
		close(searched)
		running.Wait()
		return e
	}
}

// replayControl plays c once, and counts a clear result.
func (r *Run) replayControl(ctx context.Context, c control) {
	a, ok := r.awaitRoom(ctx)
	if !ok {
		return
	}
	if c.amend != nil {
		a.target = a.target.Amended(c.amend)
	}
	name, f := c.name, c.result
	switch o, err := r.play(ctx, a, c.schedule.until(r.search.Clues.Shown), false, func() {}); {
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

// inReverseOrder returns s with other targets in the steps that replace nodes of sys, so that their services come in
// reverse order. A step that has met a leader keeps its target. order has the services in the order of s. It is nil
// if the result would have the same one.
func (s Schedule) inReverseOrder(sys system.System) (_ Schedule, order []string) {
	var at []int // in s.Ops
	var steps []nemesis.Fault
	var nodes []string
	for i, op := range s.Ops {
		f, err := nemesis.Decode(op)
		if err == nil && op.F == histories.Inject && f.Kind == nemesis.Upgrade && f.Params.Shape == rollout.Replace && !s.leads(f.Targets, op.Time) {
			at, steps, nodes = append(at, i), append(steps, f), append(nodes, f.Targets[0])
		}
	}
	if order = upgrade.Services(sys, nodes); len(order) < 2 {
		return s, nil
	}
	s.Ops = slices.Clone(s.Ops)
	for k, i := range at {
		f := steps[k]
		f.Targets = steps[len(steps)-1-k].Targets
		s.Ops[i].Value = histories.Encode(f)
	}
	return s, order
}

// leads reports whether one of the nodes was a leader at the time t.
func (s Schedule) leads(nodes []string, t histories.Time) bool {
	for _, r := range slices.Backward(s.Reigns) {
		if r.From <= t {
			return slices.ContainsFunc(nodes, func(n string) bool { return slices.Contains(r.Leaders, n) })
		}
	}
	return false
}

// changesVersions reports whether s has a migration, or replaces a node by its next version.
func (s Schedule) changesVersions() bool {
	return slices.ContainsFunc(s.Faults(), func(f nemesis.Fault) bool { return f.Kind == nemesis.Upgrade && f.Params.Shape != rollout.Restart })
}

// missedStep reports whether a step of an upgrade has failed in h. A replay does not keep other faults away from the migration.
func missedStep(h histories.History) bool {
	return slices.ContainsFunc(timeline.Of(h).Faults.OfKind(rollout.Kind), func(f timeline.Fault) bool { return !f.Verified })
}
