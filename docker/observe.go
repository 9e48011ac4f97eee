package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/host/wire"
	"github.com/torture-harness/torture/nemesis"
)

const (
	// silenceTimeout is how long a node must not answer to count as cut or paused.
	silenceTimeout = 300 * time.Millisecond
	// attempts is how often an action is tried before it counts as failed. On a busy
	// machine, a single attempt can fail without a reason.
	attempts = 3
)

// An observation tests whether a fault affects a node. Without a node it is a control,
// which tests that the fault affects nothing else.
type observation struct {
	node string
	// check gets the active faults. It returns the results, or the ids of other faults
	// that hide the effect.
	check func(leases) (checks []nemesis.Check, holders []string)
}

// observe tests at the victims whether f has an effect or, if inForce is false, whether
// the effect is over. It stores the results in e.
func (w *World) observe(ctx context.Context, f nemesis.Fault, inForce bool, e *nemesis.Evidence) {
	all := w.observations(ctx, f, inForce)
	checks := make([][]nemesis.Check, len(all))
	holders := make([][]string, len(all))
	_ = parallel.N(len(all), func(i int) error {
		checks[i], holders[i] = w.checkUntilStable(ctx, f, inForce, all[i])
		return nil
	})
	hit := false
	for i, l := range all {
		hit = hit || l.node != "" && len(checks[i]) > 0
	}
	if inForce && !hit {
		checks = nil // controls alone prove nothing about f
	}
	e.Checks, e.Holders = slices.Concat(checks...), slices.Concat(holders...)
	slices.Sort(e.Holders)
	e.Holders = slices.Compact(e.Holders)
}

// observations returns the observations for f. Faults without a visible effect have none.
func (w *World) observations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	if linked(f.Kind) {
		if only := w.unconnectedObservation(f, inForce); only != nil {
			return only
		}
	}
	switch {
	case f.Kind == nemesis.Partition:
		return w.cutObservations(ctx, f, inForce)
	case f.Kind == nemesis.Clock && w.cfg.Foreign != nil:
		return w.clockObservations(ctx, f, inForce)
	case linked(f.Kind):
		return w.trafficObservations(ctx, f, inForce)
	}
	for _, name := range f.Targets {
		m := w.byName[name]
		l := observation{node: name}
		switch f.Kind {
		case nemesis.Kill, nemesis.Stop, nemesis.Power:
			l.check = func(leases) ([]nemesis.Check, []string) { return m.checkDown(ctx, f, inForce), nil }
		case nemesis.Corrupt:
			l.check = func(leases) ([]nemesis.Check, []string) { return m.checkCorrupt(ctx, f, inForce), nil }
		case nemesis.Pause:
			l.check = func(leases) ([]nemesis.Check, []string) { return m.checkPaused(ctx, inForce), nil }
		case nemesis.Disk:
			l.check = func(leases) ([]nemesis.Check, []string) { return m.checkTrouble(ctx, f, inForce), nil }
		case nemesis.Client:
			l.check = func(leases) ([]nemesis.Check, []string) { return m.checkUnreachable(ctx, inForce), nil }
		case nemesis.Clock:
			l.check = func(ls leases) ([]nemesis.Check, []string) { return m.checkClock(ctx, ls, f, inForce), nil }
		default:
			continue // the effect cannot be observed
		}
		all = append(all, l)
	}
	return all
}

// checkUntilStable repeats the observation l until it succeeds, or until the time
// recovery is over. It also accepts a failure if no other fault began or ended during the
// observation. If other faults hide the effect of f, it returns their ids as holders.
func (w *World) checkUntilStable(ctx context.Context, f nemesis.Fault, inForce bool, l observation) (checks []nemesis.Check, holders []string) {
	for giveUp := time.Now().Add(recovery); ; time.Sleep(50 * time.Millisecond) {
		ls, version, calm := w.snapshot()
		holders = ls.holders(f, l.node)
		if inForce {
			holders = ls.hidden(f, l.node)
		}
		if holders = append(holders, w.absence(f, l.node)...); len(holders) > 0 {
			return nil, holders
		}
		if checks, holders = l.check(ls); len(holders) > 0 {
			return nil, holders
		}
		bad := slices.ContainsFunc(checks, func(c nemesis.Check) bool { return !c.OK })
		if bad {
			if holders = w.keptDownBy(ctx, f, l.node); holders != nil {
				return nil, holders
			}
		}
		if disk := ls.diskFault(l.node); bad && disk.ID != "" && f.Kind != nemesis.Disk && !linked(f.Kind) {
			return nil, []string{disk.ID} // the node may have given up on its disk
		}
		_, now, still := w.snapshot()
		if !bad || calm && still && version == now || ctx.Err() != nil || time.Now().After(giveUp) {
			return checks, nil
		}
	}
}

// snapshot returns the active faults, including the permanent delays in Config.Far.
// version is the number of changes so far. calm reports whether all changes have been
// carried out.
func (w *World) snapshot() (ls leases, version uint64, calm bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Concat(w.cfg.Far, w.fallen(w.faults.Active)), w.version, w.enacting == 0
}

// verdict returns a check that succeeds if seen equals inForce. want describes the effect
// of the fault, and got the observation. If inForce is false, the check expects "not " +
// want.
func verdict(node, peer, want, got string, seen, inForce bool) nemesis.Check {
	if !inForce {
		want = "not " + want
	}
	return nemesis.Check{Node: node, Peer: peer, Want: want, Got: got, OK: seen == inForce}
}

// patience returns how long to wait for a node that should be silent if inForce is true, and
// else should answer. A node that has just come back may be busy.
func patience(inForce bool) time.Duration {
	if inForce {
		return silenceTimeout
	}
	return callTimeout
}

// answers returns an error unless the node answers. inForce means that it should be silent.
func (m *member) answers(ctx context.Context, inForce bool) error {
	err := m.guest.alive(ctx, patience(inForce))
	if err == nil && !inForce {
		m.recovered()
	}
	return err
}

// checkDown tests whether f has ended the node's process, so that the node does not
// answer. If inForce is false, the node must run and answer.
func (m *member) checkDown(ctx context.Context, f nemesis.Fault, inForce bool) (checks []nemesis.Check) {
	if !inForce {
		m.awaitRecovery(ctx, f.Targets...)
	}
	c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID)
	if err != nil {
		return []nemesis.Check{{Node: m.name, Want: "the engine answers", Got: err.Error()}}
	}
	answer := m.answers(ctx, inForce)
	got := c.State.Status
	if !c.State.Running {
		got += fmt.Sprintf(" with code %d", c.State.ExitCode)
	}
	if answer == nil {
		got += ", answers"
	} else {
		got += ", does not answer"
	}
	down := !c.State.Running && answer != nil
	switch {
	case !inForce:
		down = !c.State.Running || answer != nil
	case m.now() == broken:
		got, down = got+", and ended by itself", false
	case f.Kind == nemesis.Kill:
		down = down && c.State.ExitCode == wire.ExitKilled
	case f.Kind == nemesis.Stop && c.State.ExitCode == wire.ExitKilled:
		t := m.guest.traits()
		got, down = fmt.Sprintf("%s, and did not end by itself within %v after %s", got, t.grace, t.stopSignal), false
	}
	checks = append(checks, verdict(m.name, "", "down", got, down, inForce))
	if f.Kind == nemesis.Power {
		checks = append(checks, m.guest.checkUnsynced(ctx, inForce))
	}
	return checks
}

// checkPaused tests whether the container is paused, and the node does not answer. If
// inForce is false, the node must run and answer.
func (m *member) checkPaused(ctx context.Context, inForce bool) []nemesis.Check {
	if !inForce {
		m.awaitRecovery(ctx)
	}
	c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID)
	if err != nil {
		return []nemesis.Check{{Node: m.name, Want: "the engine answers", Got: err.Error()}}
	}
	answer := m.answers(ctx, inForce)
	got := c.State.Status + ", does not answer"
	if answer == nil {
		got = c.State.Status + ", answers"
	}
	seen := c.State.Paused && answer != nil
	if m.guest.traits().mute {
		got, seen = c.State.Status+" according to the engine; the node has no probe that it must answer", c.State.Paused
	}
	if !inForce {
		seen = c.State.Paused || answer != nil
	}
	return []nemesis.Check{verdict(m.name, "", "paused", got, seen, inForce)}
}

// checkUnreachable tests whether clients get no answer although the node works. While the
// fault is in force, one attempt must suffice: on a busy machine, one of several could
// fail without the fault.
func (m *member) checkUnreachable(ctx context.Context, inForce bool) []nemesis.Check {
	var got string
	var seen bool
	for range attempts {
		err := m.guest.reach(ctx, silenceTimeout)
		switch seen = errors.Is(err, context.DeadlineExceeded); {
		case err == nil:
			got = "answers"
		case seen:
			got = "no answer"
		default: // the node itself fails
			got, seen = err.Error(), !inForce
		}
		if inForce || !seen {
			break
		}
	}
	checks := []nemesis.Check{verdict(m.name, "client", "unreachable", got, seen, inForce)}
	if inForce {
		control := nemesis.Check{Node: m.name, Want: "well", Got: "answers control", OK: true}
		if err := m.guest.alive(ctx, time.Second); err != nil {
			control.Got, control.OK = err.Error(), false
		}
		checks = append(checks, control)
	}
	return checks
}
