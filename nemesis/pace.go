package nemesis

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Pace adapts a schedule to a cluster that runs in real time. There a run is too costly to
// repeat often, so each one must test something. A paced schedule differs in four ways:
//
//   - If it has many kinds of faults, they take turns.
//   - After a cure, most faults that keep nodes from answering wait until an operation has
//     succeeded.
//   - A node that restarts slowly does not hold up the faults of other nodes.
//   - It may go on after its time limit, with the kinds under which too few operations have
//     succeeded.
type Pace struct {
	// Patience is the longest wait for a successful operation after a cure.
	Patience time.Duration
	// Overtime is the longest time for which the schedule goes on after Plan.TimeLimit.
	Overtime time.Duration
	// Enough is the number of operations that should succeed in all, if the kinds take turns. With
	// fewer, the schedule goes on too.
	Enough int
	// Quiet is the time at the end of the schedule in which clients send nothing.
	Quiet time.Duration
	// Serving are the nodes that serve clients. If a fault halts all of them, the operations
	// after it count for its kind. With nil, only operations during a fault count.
	Serving []string
}

// hastyEvery is the number of successive faults of a kind of which one does not wait for a
// successful operation.
const hastyEvery = 5

// A recovery is the wait of a paced schedule for the cluster to serve again after a cure.
type recovery struct {
	since  histories.Time // time of the cure; 0: an operation has succeeded since
	until  histories.Time // time until which faults wait
	struck bool           // a fault has not waited, and no operation has succeeded since
}

// advance returns s after the changes that the passing of time causes in a paced schedule.
// wake is the time of the next such change, or 0.
func (s *schedule) advance(ctx gen.Context) (next *schedule, wake histories.Time) {
	if s.rules.pace == nil {
		return s, 0
	}
	s, slow := s.takeTurns(ctx).extend(ctx).setSlowAside(ctx)
	for _, at := range []histories.Time{slow, s.turn.until, s.workEnd()} {
		if at > ctx.Time {
			wake = gen.Sooner(wake, at)
		}
	}
	return s, wake
}

// awaitService returns s after the cure of a fault of kind k has begun or was confirmed, at the
// time now.
func (s *schedule) awaitService(k Kind, now histories.Time) *schedule {
	if s.rules.pace == nil || !k.Disabling() || s.rules.limit > 0 && now >= s.workEnd() {
		return s
	}
	next := *s
	next.recovery.since, next.recovery.until = now, now.Add(s.rules.pace.Patience)
	return &next
}

// served returns the recovery after a successful operation at the time now. Clients then get
// as long again as they have waited, up to limit. So a slow cluster does some work between two
// faults.
func (r recovery) served(now histories.Time, limit time.Duration) recovery {
	if r.since == 0 {
		return recovery{until: r.until}
	}
	return recovery{until: now.Add(min((now - r.since).Duration(), limit))}
}

// waitsForService reports whether the next fault of kind i waits until the cluster serves.
// Follow-ups and a few other faults do not wait. After such a fault, the next one always does.
func (s *schedule) waitsForService(ctx gen.Context, i int) bool {
	l := s.states[i]
	if !l.kind.Disabling() || ctx.Time >= s.recovery.until {
		return false
	}
	if s.recovery.struck || s.lacksOps(ctx, i) {
		return true
	}
	hasty := s.rand(ctx, i, l.n/hastyEvery, drawHasty).IntN(hastyEvery) == int(l.n%hastyEvery)
	return l.victim == "" && !hasty
}

// earliest returns the time from which on the idle kind i may inject a fault. ok is false if it
// must wait for another turn, or for the cure of another fault.
func (s *schedule) earliest(ctx gen.Context, i int) (at histories.Time, ok bool) {
	l := s.states[i]
	switch {
	case s.rules.pace == nil:
		return l.due, true
	case l.spare, s.turn.excludes(l.kind) && l.victim == "":
		return 0, false
	case s.overtime == inOvertime && slices.ContainsFunc(s.states, func(o kindState) bool { return o.phase != idle && !o.slow }):
		return 0, false
	case s.waitsForService(ctx, i):
		return max(l.due, s.recovery.until), true
	}
	return l.due, true
}

// anyFailed reports whether some node will not serve again. Waiting for the cluster is then of
// no use.
func anyFailed(ctx gen.Context) bool {
	return slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Failed })
}
