package nemesis

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/heal"
)

// overtime is the stage of a paced schedule with respect to its time limit, see Pace.Overtime.
type overtime uint8

const (
	beforeOvertime overtime = iota
	// inOvertime: the kinds that lack operations inject mild faults, one fault at a time.
	inOvertime
	afterOvertime // the end of the schedule is final
)

// progress counts what clients have achieved in a paced schedule.
type progress struct {
	oks  int // successful operations
	open int // operations in progress; only with Pace.Dependencies

	proven, unproven []string // the kinds of completed operations with a success, and without one; never modified

	lastOK         histories.Time // time of the last successful operation
	gapFrom, gapTo histories.Time // the last period of slowMin or more between two of them
}

// unserved returns how long clients have gone without a successful operation since the time from.
// That is the current gap between successes, or the last long one: nodes may serve a little before
// their cure is confirmed.
func (p progress) unserved(from, now histories.Time) time.Duration {
	return max(now-max(p.lastOK, from), p.gapTo-max(p.gapFrom, from)).Duration()
}

// workEnd returns the time at which clients stop.
func (s *schedule) workEnd() histories.Time { return s.end.Add(-s.rules.pace.Quiet) }

// noteKind returns s after the completion ev of a client's operation, with its kind among the proven or unproven ones.
func (s *schedule) noteKind(ev gen.Op) *schedule {
	if s.rules.pace == nil || slices.Contains(s.progress.proven, ev.F) {
		return s
	}
	next := *s
	p := &next.progress
	p.unproven = slices.DeleteFunc(slices.Clone(p.unproven), func(f string) bool { return f == ev.F })
	if ev.Type == histories.OK {
		p.proven = append(slices.Clip(p.proven), ev.F)
	} else {
		p.unproven = append(p.unproven, ev.F)
	}
	return &next
}

// noteSuccess returns s after the successful completion ev of a client's operation.
func (s *schedule) noteSuccess(ev gen.Op) *schedule {
	if s.rules.pace == nil {
		return s
	}
	next := *s
	next.recovery = s.recovery.served(ev.Time, s.rules.interval)
	if next.progress.lastOK = ev.Time; ev.Time >= s.progress.lastOK.Add(slowMin) {
		next.progress.gapFrom, next.progress.gapTo = s.progress.lastOK, ev.Time
	}
	next.progress.oks++
	return &next
}

// Lacking returns the kinds under which fewer operations than Plan.MinOps have succeeded. If there are none,
// but fewer than Pace.Enough have succeeded in all, it returns all kinds. Package run calls it before Prolong.
// A kind with steps is lacking until its stepper is done.
func (s *schedule) Lacking() (kinds []Kind) {
	for i, k := range s.rules.kinds {
		if steps := s.stepper(i); !s.exposure.Enough(string(k)) || steps != nil && (!steps.done() || s.unsteady) {
			kinds = append(kinds, k)
		}
	}
	if pace := s.rules.pace; len(kinds) == 0 && pace != nil && s.rules.cycle() > 0 && s.progress.oks < pace.Enough {
		return s.rules.kinds
	}
	return kinds
}

// unseenMax is the number of faults without a visible effect after which a kind is not tried in
// overtime, unless one of its faults was seen.
const unseenMax = 2

// hiddenByOthers reports whether other faults kept the completed injection ev from being observed.
func hiddenByOthers(ev gen.Op) bool {
	e, _ := histories.Decode[Evidence](ev)
	return len(e.Checks) == 0 && len(e.Holders) > 0
}

// hopeless reports whether the run lacks more than operations under some kinds, so that more
// time would not lead to a verdict.
// That is so if no operation has succeeded, a node has failed, a fault does not end, or a kind has no victims or
// no visible effect.
func (s *schedule) hopeless(ctx gen.Context) bool {
	if s.progress.oks == 0 || slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Failed }) {
		return true
	}
	calm := clusterState{Cluster: s.rules.cluster, playing: ctx.Playing, budget: s.rules.budget}
	for i, k := range s.rules.kinds {
		switch l, steps := s.states[i], s.stepper(i); {
		case l.Attempts >= heal.AttemptsMax:
			return true // its fault does not end
		case steps != nil && steps.stuck(ctx.Time):
			return true
		case l.seen, steps != nil:
		case l.unseen >= unseenMax:
			return true
		case !l.Open:
			calm.preferred = s.preferredVictims(ctx, i, calm)
			if _, out := choose(s.rand(ctx, i, l.n, drawFault), k, s.rules.terms[i], calm); out == impossible {
				return true
			}
		}
	}
	return false
}

// extend begins the overtime when clients would stop, if some kinds lack operations. It ends the
// overtime as soon as none does.
func (s *schedule) extend(ctx gen.Context) *schedule {
	pace := s.rules.pace
	if pace.Overtime == 0 || s.overtime == afterOvertime || s.overtime == beforeOvertime && ctx.Time < s.workEnd() {
		return s
	}
	kinds := s.Lacking()
	switch goesOn := len(kinds) > 0 && !s.hopeless(ctx); {
	case !goesOn && s.overtime == beforeOvertime:
		next := *s
		next.overtime = afterOvertime
		return &next
	case s.overtime == beforeOvertime:
		s = s.withTurn(ctx, turn{kinds: kinds})
		s.overtime, s.end = inOvertime, s.end.Add(pace.Overtime)
	case !goesOn || ctx.Time >= s.workEnd():
		s = s.withTurn(ctx, turn{})
		s.overtime, s.end = afterOvertime, min(s.end, ctx.Time.Add(pace.Quiet))
	case !slices.Equal(kinds, s.turn.kinds):
		s = s.withTurn(ctx, turn{kinds: kinds})
	}
	return s
}

// Prolong returns s in overtime until end, with faults of these kinds; nil means all kinds.
// Package run calls it for simulated runs, which have no Pace.
func (s *schedule) Prolong(ctx gen.Context, kinds []Kind, end histories.Time) gen.Generator {
	s = s.withTurn(ctx, turn{kinds: kinds})
	s.overtime, s.end = inOvertime, end
	return s
}

// With returns a generator that injects and cures the plan's faults while work runs. The plan
// must have kinds, a Pace and a time limit. work ends Pace.Quiet before the faults do, even if
// the plan goes on after its time limit.
func (p Plan) With(work gen.Generator) gen.Generator {
	return &accompanied{p.Generator().(*schedule), work}
}

// accompanied is the generator that Plan.With returns.
type accompanied struct {
	faults *schedule
	work   gen.Generator // nil after its end
}

func (a *accompanied) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, wake := a.faults.Op(ctx.At(1))
	if rest == nil {
		return nil, nil, 0
	}
	next := &accompanied{rest.(*schedule), a.work}
	if ctx.Time >= next.faults.workEnd() {
		next.work = nil
	}
	if op != nil {
		return op, next, 0
	}
	op, work, at := gen.Ask(next.work, ctx.At(0))
	next.work = work
	return op, next, gen.Sooner(wake, at)
}

func (a *accompanied) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	return &accompanied{a.faults.Update(ctx.At(1), ev).(*schedule), gen.Tell(a.work, ctx.At(0), ev)}
}
