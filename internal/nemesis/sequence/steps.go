package sequence

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/nemesis"
)

const (
	ms = time.Millisecond
	// patience is the longest wait for an event that a healthy cluster shows at once.
	patience = 5 * time.Second
	// electionMax is the longest wait for a new leader, except in a failover.
	electionMax = 12 * time.Second
)

// A builder draws the steps of one round. Its runner shows the state before the round. A step must use
// the runner that it is given instead, and must not draw from rand.
type builder struct {
	*runner
	rand  *rand.Rand
	steps []step
}

type condition func(*runner) bool

func (b *builder) add(s step) { b.steps = append(b.steps, s) }

func (b *builder) do(action func(*runner)) {
	b.add(func(r *runner) status {
		action(r)
		return done
	})
}

// oneIn reports true with the chance 1/n.
func (b *builder) oneIn(n int) bool { return b.rand.IntN(n) == 0 }

// between draws a log-uniform value.
func between[T int | time.Duration](b *builder, low, high T) T {
	return T(float64(low) * math.Pow(float64(high)/float64(low), b.rand.Float64()))
}

// has reports whether the run has one of the kinds.
func (b *builder) has(ks ...nemesis.Kind) bool { return len(among(b.Kinds, ks)) > 0 }

// kind draws one of the run's kinds, from the first list that has one. Unused kinds go first.
func (b *builder) kind(lists ...kinds) nemesis.Kind {
	list := lists[slices.IndexFunc(lists, func(ks kinds) bool { return b.has(ks...) })]
	return oneOf(b.rand, preferring(among(b.Kinds, list), func(k nemesis.Kind) bool { return b.uses[k] == 0 })...)
}

// commands returns the matching commands that the run may request.
func (b *builder) commands(match func(nemesis.Admin) bool) []nemesis.Admin {
	if !b.has(nemesis.Maintenance) {
		return nil
	}
	return where(commandsOf(b.Cluster), match)
}

// command draws a command, a matching one if there is any.
func (b *builder) command(match func(nemesis.Admin) bool) nemesis.Admin {
	return oneOf(b.rand, preferring(commandsOf(b.Cluster), match)...)
}

// unlimited reports whether the budget lets all nodes be out of service.
func (b *builder) unlimited() bool { return mayStop(b.Plan, b.Nodes...) }

// unless adds the steps of body. They are skipped if the condition holds when they are due.
func (b *builder) unless(c condition, body func()) {
	i := len(b.steps)
	b.add(nil)
	body()
	n := len(b.steps) - i - 1
	b.steps[i] = func(r *runner) status {
		if c(r) {
			r.steps = r.steps[n:]
		}
		return done
	}
}

// require abandons the round unless the condition holds.
func (b *builder) require(c condition) {
	b.unless(c, func() { b.add(func(*runner) status { return missed }) })
}

func until(c condition) step {
	return func(r *runner) status {
		if c(r) {
			return done
		}
		return waiting
	}
}

// await waits until the condition holds, or for the time limit.
func (b *builder) await(limit time.Duration, c condition) {
	b.add(until(func(r *runner) bool { return c(r) || r.lasted(limit) }))
}

// sleep waits for a random time.
func (b *builder) sleep(low, high time.Duration) {
	b.await(between(b, low, high), func(*runner) bool { return false })
}

// awaitWrites waits until n further writes are acknowledged.
func (b *builder) awaitWrites(n int, limit time.Duration) {
	b.await(limit, func(r *runner) bool { return r.writes-r.base >= n || r.work == nil })
}

// awaitService waits until the nodes with a role serve again. If only a leader serves, nothing shows
// that a follower is back, and it gets a moment. After a partition, TCP may take seconds to resume.
// A node that has not served in time is not awaited again.
func (b *builder) awaitService(ro role) {
	b.do(func(r *runner) { r.recent = nil })
	silent := func(r *runner) []string {
		return except(among(r.cast[ro], r.serving), slices.Concat(r.recent, r.failed()))
	}
	b.await(electionMax, func(r *runner) bool {
		if len(r.serving) < 2 || r.work == nil {
			return r.lasted(500 * ms)
		}
		return len(silent(r)) == 0
	})
	b.do(func(r *runner) { r.serving = except(r.serving, silent(r)) })
}

// awaitSuccessor waits until another node leads, and abandons the round if none does. After one wait in
// vain, the system gets only as long as its elections have taken. One election shortens the wait for a lease.
// If nothing shows the leader, the wait lasts for a random time, and until a write succeeds.
func (b *builder) awaitSuccessor(limit time.Duration) {
	guess := between(b, time.Second, limit/2)
	if b.election > 0 && !b.blind() {
		limit = min(limit, max(electionMax, 3*b.election))
	}
	b.add(func(r *runner) status {
		now := r.leader()
		elected := now != "" && !slices.Contains(r.rivals, now)
		if r.blind() {
			elected = r.lasted(guess) && r.writes > r.base
		}
		switch {
		case elected:
			r.election = max(r.election, (r.ctx.Time - r.since).Duration())
			return done
		case r.lasted(limit), r.vainWait && r.lasted(2*r.election+3*time.Second):
			r.vainWait = true
			return missed
		}
		return waiting
	})
}

// awaitInjections waits until the matching faults are in force. The world limits that time.
func (b *builder) awaitInjections(match func(fault) bool) {
	b.add(until(func(r *runner) bool {
		return !slices.ContainsFunc(r.faults, func(f fault) bool { return f.Busy && f.Attempts == 0 && match(f) })
	}))
}

func isCommand(f fault) bool   { return f.Kind == nemesis.Maintenance }
func isNoCommand(f fault) bool { return !isCommand(f) }

// injection returns the step that begins f at the nodes with its role. If the budget has no room, the
// step waits for the cures in progress.
func injection(f fault) step {
	return func(r *runner) status {
		f := f
		f.ID, f.Targets, f.process = fmt.Sprintf("%s-%d", f.Kind, r.injected+1), r.cast[f.role], r.processFor(f.Kind)
		switch f.Kind {
		case nemesis.Partition:
			f.Params.Shape, f.Params.Drop = "names", nemesis.Isolate(r.Nodes, f.Targets)
		case nemesis.Maintenance:
			f.Params.Value = histories.Encode(f.Targets[0])
		}
		switch {
		case r.allows(f.Fault):
			return r.inject(f)
		case r.healed() || r.lasted(electionMax):
			return missed
		}
		return waiting
	}
}

// begin starts a fault at the nodes with a role, and does not wait for it. If the run has crash points,
// a crash falls at point, which may be nil.
func (b *builder) begin(k nemesis.Kind, ro role, point *nemesis.Trigger) {
	b.add(injection(b.fault(k, ro, point)))
}

// fault draws the parameters of a fault. Its arguments are those of begin.
func (b *builder) fault(k nemesis.Kind, ro role, point *nemesis.Trigger) fault {
	f := fault{Fault: nemesis.Fault{Kind: k}, role: ro}
	switch {
	case k == nemesis.Delay:
		f.Params.Delay = histories.Duration(between(b, 10*ms, 200*ms).Round(ms))
	case k == nemesis.Disk:
		f.Params.Shape, f.Params.Delay = diskfault.Slow, histories.Duration(between(b, time.Second, 1500*ms).Round(ms))
	case k == nemesis.Corrupt:
		f.Params.Shape = oneOf(b.rand, corruption.Flip, corruption.Flip, corruption.Truncate, corruption.Older, corruption.Misplace)
	case b.Points:
		f.Params.Trigger = point
	}
	return f
}

// strike injects a fault at the nodes with a role.
func (b *builder) strike(k nemesis.Kind, ro role) { b.strikeAt(k, ro, nil) }

func (b *builder) strikeAt(k nemesis.Kind, ro role, point *nemesis.Trigger) {
	b.begin(k, ro, point)
	b.awaitInjections(isNoCommand)
}

// atCall returns the crash point at one side of the next such call, on any file.
func atCall(call, side string, limit time.Duration) *nemesis.Trigger {
	return &nemesis.Trigger{On: nemesis.OnDisk, Call: call, File: "*", Side: side, Within: histories.Duration(limit.Round(ms))}
}

// during returns a trigger that takes the crash points of an activity in turn, see nemesis.Trigger.During.
func during(activity string, limit time.Duration) *nemesis.Trigger {
	return &nemesis.Trigger{On: nemesis.OnDisk, During: activity, Within: histories.Duration(limit.Round(ms))}
}

// request starts the command a for the node with a role, unless that node lacks it. With hush, clients
// pause, so that the command acts on the very last write.
func (b *builder) request(a nemesis.Admin, ro role, hush bool) {
	f := nemesis.Fault{Kind: nemesis.Maintenance, Params: nemesis.Params{F: a.F, Undo: a.Undo}}
	b.unless(func(r *runner) bool { return !r.accepts(a, r.cast[ro][0]) }, func() {
		b.add(injection(fault{Fault: f, role: ro, hush: hush}))
	})
}

// perform runs the command a to its end, and undoes it.
func (b *builder) perform(a nemesis.Admin, ro role, hush bool) {
	b.request(a, ro, hush)
	b.do(func(r *runner) { r.release(isCommand) })
	b.await(electionMax, (*runner).healed)
}

// beginHealing starts to heal the faults of a role, except for commands.
func (b *builder) beginHealing(ro role) {
	b.do(func(r *runner) { r.release(func(f fault) bool { return f.role == ro && isNoCommand(f) }) })
}

// heal heals the faults of a role. The wait is short, since a node may not start while others are away.
func (b *builder) heal(ro role) {
	b.beginHealing(ro)
	b.await(patience, (*runner).healed)
}

func releaseAll(r *runner) status {
	r.release(anyFault)
	return done
}

// healAll heals all faults. The world limits the time of each attempt.
func (b *builder) healAll() { b.steps = append(b.steps, releaseAll, until((*runner).healed)) }

// abandon ends a round early. Its pause lets time pass even if no round can inject anything.
var abandon = []step{releaseAll, until((*runner).healed), until(func(r *runner) bool { return r.lasted(200 * ms) })}
