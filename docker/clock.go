package docker

import (
	"context"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// clockFaults is the family of wrong clocks. torture's own nodes shift their clocks themselves. A foreign
// node needs a clockAgent.
type clockFaults struct {
	inWorld
	clocks perNode[nodeClock]
}

// nodeClock is the state of the clock faults at one node. acked and unknown are used only within Member.WithContainer.
type nodeClock struct {
	acked   wire.ClockSetting // the faults that the node last acknowledged; those of torture's own nodes outlive a process
	unknown bool              // a later request has failed, and may have had an effect
	agent   clockAgent
}

func (ck *clockFaults) capability(k nemesis.Kind, a abilities) Capability {
	return limitedToOwnNodes(k, a.clock)
}

func (ck *clockFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if ck.cluster.Config.Foreign != nil {
		e.Model = clockModel
	}
	return ck.w.settleVictims(ctx, f, inject)
}

func (ck *clockFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	if ck.cluster.Config.Foreign != nil {
		return ck.foreignObservations(ctx, f, inForce)
	}
	return ck.w.atTargets(f, func(m *cluster.Member, ls leases) []nemesis.Check {
		return ck.checkClock(ctx, m, ls, f, inForce)
	})
}

// has reports whether the node is known to have exactly the clock faults in s.
func (ck *clockFaults) has(m *cluster.Member, s wire.ClockSetting) bool {
	c := ck.clocks[m.Name]
	return !c.unknown && slices.Equal(s.Leases, c.acked.Leases)
}

func (c *nodeClock) acknowledge(s wire.ClockSetting) { c.acked, c.unknown = s, false }

// clockSetting returns the clock faults in ls that affect the named node.
func (ls leases) clockSetting(node string) wire.ClockSetting {
	s := wire.ClockSetting{Leases: []wire.ClockFault{}}
	for _, l := range ledger.On(ls, node, nemesis.Clock) {
		p := l.Params
		s.Leases = append(s.Leases, wire.ClockFault{ID: l.ID, Shape: p.Shape, Offset: p.Offset, Period: p.Period, Drift: p.Drift})
	}
	return s
}

// setClocks replaces the clock faults of the node by those in s.
func (ck *clockFaults) setClocks(ctx context.Context, m *cluster.Member, s wire.ClockSetting) error {
	if f, ok := m.Guest.(*cluster.ForeignNode); ok {
		return ck.shiftClock(ctx, f, s)
	}
	if err := m.Healthy(ctx); err != nil {
		return err
	}
	ck.clocks[m.Name].unknown = true
	if _, err := m.Call(ctx, "PUT", wire.Clocks, histories.Encode(s), time.Second); err != nil {
		return m.Errorf("set the node's clocks: %w", err)
	}
	ck.clocks[m.Name].acknowledge(s)
	return nil
}
