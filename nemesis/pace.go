package nemesis

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Pace adapts a schedule to a cluster that runs in real time. There a run is too costly to
// repeat often, so each one must test something. A paced schedule differs in five ways:
//
//   - With Serving, the first fault waits until some operations of each kind have succeeded.
//   - If it has many kinds of faults, they take turns.
//   - After a cure, most faults that keep nodes from answering wait until an operation has
//     succeeded. After a long outage, all of them wait, and for longer.
//   - A node that restarts slowly does not hold up the faults of other nodes.
//   - It may go on after its time limit, with the kinds under which too few operations have
//     succeeded.
type Pace struct {
	// Patience is the longest wait for successful operations at the start, and after a cure before the time limit.
	Patience time.Duration
	// Overtime is the longest time for which the schedule goes on after Plan.TimeLimit.
	Overtime time.Duration
	// LeavesAim means that the faults in overtime are mild even if Plan.Aim selects their victims.
	LeavesAim bool
	// Enough is the number of operations that should succeed in all, if the kinds take turns. With
	// fewer, the schedule goes on too.
	Enough int
	// Quiet is the time at the end of the schedule in which clients send nothing.
	Quiet time.Duration
	// Serving are the nodes that serve clients. If a fault halts all of them, the operations
	// after it count for its kind. With nil, only operations during a fault count.
	Serving []string
	// Dependencies are the nodes of each service behind Serving, by its name. A kind needs no further
	// operations once one of its faults has taken a whole service away from a request.
	Dependencies map[string][]string
}

// hastyEvery is the number of successive faults of a kind of which one does not wait for a
// successful operation.
const hastyEvery = 5

// A recovery is the wait of a paced schedule for the cluster to serve again after a cure.
type recovery struct {
	since  histories.Time // time of the cure; 0: an operation has succeeded since
	until  histories.Time // time until which faults wait
	struck bool           // a fault has not waited, and no operation has succeeded since

	owed      time.Duration  // length of a respite that begins with the next successful operation
	respiteTo histories.Time // end of the respite, in which no fault keeps nodes from answering
}

// A respite lasts 1/respiteShare of the time for which a slow cure has left clients without
// service, but at most respiteMax intervals.
const respiteShare, respiteMax = 2, 10

// warmUpShare limits the wait for the first operations to 1/warmUpShare of the time limit, so that
// a short run keeps its faults.
const warmUpShare = 4

// warmUpEnd returns the time until which faults wait for the first operations, or 0 if they do not
// wait. A fault that strikes a real system before its first write tests nothing, and the restart
// may take the rest of the run. So they also wait for each kind of operation that has only failed so far.
func (s *schedule) warmUpEnd() histories.Time {
	r := s.rules
	wanted := max(1, r.minOps)
	if r.pace.Dependencies != nil {
		wanted = max(wanted, baselineOps)
	}
	if r.pace.Serving == nil || s.progress.oks >= wanted && len(s.progress.unproven) == 0 {
		return 0
	}
	if r.limit == 0 {
		return r.start.Add(r.pace.Patience)
	}
	return r.start.Add(min(r.pace.Patience, r.limit/warmUpShare))
}

// advance returns s after the changes that the passing of time causes in a paced schedule.
// wake is the time of the next such change, or 0.
func (s *schedule) advance(ctx gen.Context) (next *schedule, wake histories.Time) {
	if s.rules.pace == nil {
		return s, 0
	}
	s, slow := s.noteUnsteady(ctx).takeTurns(ctx).extend(ctx).yieldToStarved(ctx).setSlowAside(ctx)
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

// grantRespite returns s after the cure of l's fault was confirmed at the time now. If clients had
// no service for long during the cure, they are owed a respite.
// That is a pause of disabling faults, from the first success after the restart.
func (s *schedule) grantRespite(l kindState, now histories.Time) *schedule {
	if s.rules.pace == nil || !l.kind.haltsProcess() || s.rules.limit > 0 && now >= s.workEnd() {
		return s
	}
	unserved := s.progress.unserved(l.firstCure, now)
	if unserved < max(slowMin, s.rules.interval) {
		return s
	}
	next := *s
	next.recovery.owed = max(s.recovery.owed, min(unserved/respiteShare, respiteMax*s.rules.interval))
	return &next
}

// served returns the recovery after a successful operation at the time now. Clients then get
// as long again as they have waited, up to limit. So a slow cluster does some work between two
// faults.
func (r recovery) served(now histories.Time, limit time.Duration) recovery {
	next := recovery{until: r.until, respiteTo: r.respiteTo}
	if r.since > 0 {
		next.until = now.Add(min((now - r.since).Duration(), limit))
	}
	if r.owed > 0 {
		next.respiteTo = max(r.respiteTo, now.Add(r.owed))
	}
	return next
}

// waitsForService reports whether the next fault of kind i waits until the cluster serves.
// Follow-ups and a few other faults do not wait. After such a fault, the next one always does.
// All faults wait for a respite.
func (s *schedule) waitsForService(ctx gen.Context, i int) bool {
	l := s.states[i]
	if !s.recovers(ctx, l.kind) {
		return false
	}
	if s.owesService(ctx, i) || s.provokes(ctx, i) {
		return true
	}
	hasty := s.rand(ctx, i, l.n/hastyEvery, drawHasty).IntN(hastyEvery) == int(l.n%hastyEvery)
	return l.victim == "" && !hasty
}

// recovers reports whether a fault of kind k would disturb the recovery of the cluster after a cure.
func (s *schedule) recovers(ctx gen.Context, k Kind) bool {
	return k.Disabling() && ctx.Time < s.recoveryEnd()
}

// recoveryEnd returns the time until which disabling faults wait after a cure. In overtime they wait until the cluster
// serves, since each of them might set a slow recovery back to its start.
func (s *schedule) recoveryEnd() histories.Time {
	if s.overtime == inOvertime && s.recovery.since > 0 {
		return s.end
	}
	return max(s.recovery.until, s.recovery.respiteTo)
}

// owesService reports whether even a follow-up or a triggered fault of kind i waits until the
// cluster serves.
// The first such fault after a heal usually need not wait.
func (s *schedule) owesService(ctx gen.Context, i int) bool {
	respite := s.recovery.owed > 0 || ctx.Time < s.recovery.respiteTo
	return s.recovers(ctx, s.states[i].kind) && (respite || s.recovery.struck || s.lacksOps(ctx, i))
}

// earliest returns the time from which on the idle kind i may inject a fault. ok is false if it
// must wait for its event, for another turn, or for the cure of another fault.
func (s *schedule) earliest(ctx gen.Context, i int) (at histories.Time, ok bool) {
	l := s.states[i]
	switch l.due, ok = s.fallbackTime(ctx, i); {
	case !ok, s.unsteady, s.yieldsToSteps(ctx.Time, i):
		return 0, false
	case s.stepper(i) != nil:
		return s.stepper(i).due()
	case l.spare, s.turn.excludes(l.kind) && l.victim == "" && !s.starves(ctx, i):
		return 0, false
	case s.overtime == inOvertime && slices.ContainsFunc(s.states, func(o kindState) bool { return o.Open && !o.slow }):
		return 0, false
	case s.rules.pace == nil:
		return l.due, true
	case s.waitsForService(ctx, i):
		return max(l.due, s.recoveryEnd()), true
	}
	return max(l.due, s.warmUpEnd()), true
}
