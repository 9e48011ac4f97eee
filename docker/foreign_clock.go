package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/vdso"
	"github.com/torture-harness/torture/host/wire"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
)

// clockModel is Evidence.Model for the clock of a foreign node.
const clockModel = "only the time of day jumps; monotonic clocks and the kernel's timers do not"

// tryClocks returns an error unless the clock of each node can be shifted, if the run needs that.
func (w *World) tryClocks(ctx context.Context) error {
	if !w.cfg.Foreign.Clocks {
		return nil
	}
	return parallel.Each(w.foreigners(), func(m *foreign) error {
		err := w.jobs.Do(func() error {
			_, err := m.askClock(ctx, vdso.Request{Read: true})
			return err
		})
		if err != nil && !m.hasEnded(ctx) {
			return m.errorf("the fault clock cannot work here: %w. Leave clock out of --nemesis", err)
		}
		return nil
	})
}

// askClock sends r to the clock's agent of the node's current process.
func (m *foreign) askClock(ctx context.Context, r vdso.Request) ([]vdso.Reading, error) {
	if !m.w.cfg.Foreign.Clocks {
		return nil, errors.New("the cluster was started without Foreign.Clocks")
	}
	return m.clock.ask(ctx, m.member, m.nodeID, r)
}

// hasEnded reports whether the engine knows the node's process to have ended, or to end soon. The end of
// process 1 kills the clock's agent first.
func (m *foreign) hasEnded(ctx context.Context) bool {
	for range attempts {
		if c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID); err == nil && !c.State.Running {
			return true
		}
		_ = m.w.rest(ctx, silenceTimeout)
	}
	return false
}

// totalOffset returns the sum of the jumps in s.
func totalOffset(s wire.ClockSetting) (sum time.Duration) {
	for _, l := range s.Leases {
		sum += time.Duration(l.Offset)
	}
	return sum
}

// shiftClock replaces the clock faults of the node by those in s.
func (m *foreign) shiftClock(ctx context.Context, s wire.ClockSetting) error {
	for _, l := range s.Leases {
		if l.Shape != "jump" {
			return m.errorf("fault %s: the clock of a real system can only jump, not %s", l.ID, l.Shape)
		}
	}
	m.ackedClocks = nil
	offset := totalOffset(s)
	if _, err := m.askClock(ctx, vdso.Request{Offset: &offset}); err != nil && !m.hasEnded(ctx) {
		return m.errorf("shift the node's clock: %w", err)
	}
	m.ackedClocks = &s
	return nil
}

// prepareClock is called before the start of a node's process, and resume right after it. Together they
// give a foreign node the clock faults that are in force. The process is frozen until it has them, since
// the clock's agent can only start after it. If a step fails, settle tries again.
func (m *member) prepareClock(ctx context.Context) (resume func()) {
	f, ok := m.guest.(*foreign)
	if !ok || m.currentLife() == 1 {
		return func() {}
	}
	m.ackedClocks = &wire.ClockSetting{}
	ls, _, _ := m.w.held()
	s := ls.clockSetting(m.name)
	if len(s.Leases) == 0 || !m.w.cfg.Foreign.Clocks || f.clock.prepare(ctx, m, m.nodeID) != nil {
		return func() {}
	}
	return func() {
		// The process must not stay frozen if the caller's ctx ends.
		ctx, cancel := context.WithTimeout(m.w.ctx, 2*engine.Timeout+clockTimeout)
		defer cancel()
		err := m.freeze(ctx)
		if err == nil {
			err = errors.Join(f.shiftClock(ctx, s), m.w.cli.ContainerUnpause(ctx, m.nodeID))
		}
		if err != nil {
			m.stateUnknown = true
			m.w.log.Info("a new process has not got its clock at once", zap.String("node", m.name), zap.Error(err))
		}
	}
}

// clockObservations returns the observations of f, a jump at foreign nodes. While f is in force, one
// node without a clock fault is the control.
func (w *World) clockObservations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	for _, name := range f.Targets {
		m := w.byName[name].guest.(*foreign)
		all = append(all, observation{node: name, check: func(ls leases) ([]nemesis.Check, []string) {
			c, read := m.checkOffset(ctx, totalOffset(ls.clockSetting(name)))
			if stalls := ledger.On(ls, name, nemesis.Disk); !read && len(stalls) > 0 { // all threads may wait for the disk
				return nil, []string{stalls[0].ID}
			}
			return []nemesis.Check{c}, nil
		}})
	}
	if !inForce {
		return all
	}
	return append(all, observation{check: func(ls leases) ([]nemesis.Check, []string) {
		for _, m := range w.foreigners() {
			if m.now() != running || len(ledger.On(ls, m.name, nemesis.Clock)) > 0 {
				continue
			}
			if c, read := m.checkOffset(ctx, 0); read { // a node that has just ended refutes nothing
				c.Want += " (control)"
				return []nemesis.Check{c}, nil
			}
		}
		return nil, nil
	}})
}

// checkOffset tests whether the node's processes compute a time of day with this offset. read is false
// if they could not be asked.
func (m *foreign) checkOffset(ctx context.Context, offset time.Duration) (c nemesis.Check, read bool) {
	c = nemesis.Check{Node: m.name, Want: fmt.Sprint("offset ", offset)}
	readings, err := m.askClock(ctx, vdso.Request{Read: true})
	if err != nil {
		c.Got = err.Error()
		return c, false
	}
	c.Got, c.OK = judgeReadings(readings, offset)
	return c, true
}

// judgeReadings reports whether all readings allow the offset. got describes them, or the first that does not.
func judgeReadings(readings []vdso.Reading, offset time.Duration) (got string, ok bool) {
	wrong := slices.IndexFunc(readings, func(r vdso.Reading) bool { return !r.Allows(offset) })
	if wrong >= 0 {
		readings = readings[wrong : wrong+1]
	}
	var programs []string
	for _, r := range readings {
		if !slices.Contains(programs, r.Program) {
			programs = append(programs, r.Program)
		}
	}
	best := slices.MinFunc(readings, func(a, b vdso.Reading) int { return cmp.Compare(a.High-a.Low, b.High-b.Low) })
	measured := ((best.Low + best.High) / 2).Round(time.Millisecond)
	if got = fmt.Sprintf("offset %v, read by %s", measured, plural.List(programs, "and")); len(readings) > 1 {
		got += fmt.Sprintf(" (%d processes)", len(readings))
	}
	return got, wrong < 0
}
