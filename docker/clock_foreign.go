package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/vdso"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// clockModel is Evidence.Model for the clock of a foreign node.
const clockModel = "only the time of day jumps; monotonic clocks and the kernel's timers do not"

// prepare returns an error unless the clock of each node can be shifted, if the run needs that.
func (ck *clockFaults) prepare(ctx context.Context) error {
	if f := ck.cluster.Config.Foreign; f == nil || !f.Clocks {
		return nil
	}
	return parallel.Each(ck.cluster.Foreigners(), func(m *cluster.ForeignNode) error {
		err := ck.cluster.Throttle.Do(func() error {
			_, err := ck.askClock(ctx, m, vdso.Request{Read: true})
			return err
		})
		if err != nil && !ck.hasEnded(ctx, m) {
			return m.Errorf("the fault clock cannot work here: %w. Leave clock out of --nemesis", err)
		}
		return nil
	})
}

// askClock sends r to the clock's agent of the node's current process.
func (ck *clockFaults) askClock(ctx context.Context, m *cluster.ForeignNode, r vdso.Request) ([]vdso.Reading, error) {
	if !ck.cluster.Config.Foreign.Clocks {
		return nil, errors.New("the cluster was started without Foreign.Clocks")
	}
	return ck.clocks[m.Name].agent.ask(ctx, ck.cluster, m.Member, m.NodeID, r)
}

// hasEnded reports whether the engine knows the node's process to have ended, or to end soon. The end of
// process 1 kills the clock's agent first.
func (ck *clockFaults) hasEnded(ctx context.Context, m *cluster.ForeignNode) bool {
	for range cluster.Attempts {
		if c, err := engine.InspectContainer(ctx, ck.cluster.Engine, m.NodeID); err == nil && !c.State.Running {
			return true
		}
		_ = ck.cluster.Rest(ctx, cluster.SilenceTimeout)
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
func (ck *clockFaults) shiftClock(ctx context.Context, m *cluster.ForeignNode, s wire.ClockSetting) error {
	for _, l := range s.Leases {
		if l.Shape != "jump" {
			return m.Errorf("fault %s: the clock of a real system can only jump, not %s", l.ID, l.Shape)
		}
	}
	ck.clocks[m.Name].unknown = true
	offset := totalOffset(s)
	if _, err := ck.askClock(ctx, m, vdso.Request{Offset: &offset}); err != nil && !ck.hasEnded(ctx, m) {
		return m.Errorf("shift the node's clock: %w", err)
	}
	ck.clocks[m.Name].acknowledge(s)
	return nil
}

// restarting is called before the restart of a node's process, and resume right after it. Together they
// give a foreign node the clock faults that are in force. The process is frozen until it has them, since
// the clock's agent can only start after it. If a step fails, settle tries again.
//
// Podman starts no agent beside a frozen container. There, the process runs on until settle shifts its clock.
// On an overloaded Docker Engine, it can run for half a second before the freeze, and stay frozen for seconds.
func (ck *clockFaults) restarting(ctx context.Context, m *cluster.ForeignNode) (resume func()) {
	ck.clocks[m.Name].acknowledge(wire.ClockSetting{})
	ls, _, _ := ck.w.held()
	s := ls.clockSetting(m.Name)
	freezes := len(s.Leases) > 0 && ck.cluster.Config.Foreign.Clocks && !ck.cluster.Podman
	if !freezes || ck.clocks[m.Name].agent.prepare(ctx, ck.cluster, m.Member, m.NodeID) != nil {
		return func() {}
	}
	return func() {
		// The process must not stay frozen if the caller's ctx ends.
		ctx, cancel := context.WithTimeout(ck.cluster.Ctx, 2*engine.Timeout+clockTimeout)
		defer cancel()
		err := m.Freeze(ctx)
		if err == nil {
			err = errors.Join(ck.shiftClock(ctx, m, s), ck.cluster.Engine.ContainerUnpause(ctx, m.NodeID))
		}
		if err != nil {
			m.StateUnknown = true
			ck.cluster.Log.Info("a new process has not got its clock at once", zap.String("node", m.Name), zap.Error(err))
		}
	}
}

// foreignObservations returns the observations of f, a jump at foreign nodes. While f is in force, one
// node without a clock fault is the control.
func (ck *clockFaults) foreignObservations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	for _, name := range f.Targets {
		m := ck.cluster.Foreigner(name)
		all = append(all, observation{node: name, check: func(ls leases) ([]nemesis.Check, []string) {
			c, read := ck.checkOffset(ctx, m, totalOffset(ls.clockSetting(name)))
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
		for _, m := range ck.cluster.Foreigners() {
			if m.State() != cluster.Running || len(ledger.On(ls, m.Name, nemesis.Clock)) > 0 {
				continue
			}
			if c, read := ck.checkOffset(ctx, m, 0); read { // a node that has just ended refutes nothing
				c.Want += " (control)"
				return []nemesis.Check{c}, nil
			}
		}
		return nil, nil
	}})
}

// checkOffset tests whether the node's processes compute a time of day with this offset. read is false
// if they could not be asked.
func (ck *clockFaults) checkOffset(ctx context.Context, m *cluster.ForeignNode, offset time.Duration) (c nemesis.Check, read bool) {
	c = nemesis.Check{Node: m.Name, Want: fmt.Sprint("offset ", offset)}
	readings, err := ck.askClock(ctx, m, vdso.Request{Read: true})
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
