package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/probe"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// Ask performs p by way of the agent, so that no fault of the network affects it. A wrong answer
// is a probe.Refusal.
func (m *ForeignNode) Ask(ctx context.Context, p system.Probe, timeout time.Duration) error {
	if p.Exec != nil {
		m.entering.RLock()
		defer m.entering.RUnlock()
		return m.cl.Commands.exec(ctx, m.NodeID, p.Exec)
	}
	port := cmp.Or(p.Port, m.Node.Port)
	if port == 0 {
		return m.runs(ctx)
	}
	return m.askAt(ctx, fmt.Sprintf("%s:%d", m.IP, port), p, timeout)
}

// askAt has the node's agent perform p at address.
func (m *ForeignNode) askAt(ctx context.Context, address string, p system.Probe, timeout time.Duration) error {
	r, err := m.Link.Ask(ctx, agent.Request{Ask: &agent.Ask{Address: address, Probe: p, Timeout: timeout}})
	switch {
	case r.Refusal != "":
		return probe.Refusal(r.Refusal)
	case r.Error != "":
		return errors.New(r.Error)
	}
	return err
}

// runs returns an error unless the engine reports that the node's process runs. It stands in for the
// probe Alive of a node without a port.
func (m *ForeignNode) runs(ctx context.Context) error {
	c, err := engine.InspectContainer(ctx, m.cl.Engine, m.NodeID)
	if err == nil && c.State.Status != container.StateRunning {
		err = fmt.Errorf("the container is %s", c.State.Status)
	}
	return err
}

func (m *ForeignNode) Alive(ctx context.Context, timeout time.Duration) error {
	return m.Ask(ctx, m.Node.Alive, timeout)
}

func (m *ForeignNode) Reach(ctx context.Context, timeout time.Duration) error {
	if m.Traits().Apart {
		return probe.Ask(ctx, m.Address, system.Probe{}, timeout)
	}
	return probe.Ask(ctx, m.Address, m.Node.Alive, timeout)
}

// leaderEvery is the pause between two probes for the leader, and the timeout of each.
const leaderEvery = 250 * time.Millisecond

// watchRole calls RefreshRole until the run ends.
func (m *ForeignNode) watchRole() {
	for {
		begun := time.Now()
		m.RefreshRole(m.cl.Ctx)
		if m.cl.Rest(m.cl.Ctx, m.leaderPause(time.Since(begun))) != nil {
			return
		}
	}
}

// RefreshRole adds a record if the node has begun or ceased to consider itself the leader. A node
// that does not answer keeps its role.
func (m *ForeignNode) RefreshRole(ctx context.Context) {
	if m.Node.Leader == nil {
		return
	}
	m.probing.Lock()
	defer m.probing.Unlock()
	cl, life := m.cl, m.Life()
	var seen histories.Role
	if err := m.AskLeader(ctx); err == nil {
		seen.Role = cl.Config.Primary
	} else if !errors.As(err, new(probe.Refusal)) {
		return
	} else if !m.refused {
		m.refused = true
		cl.Log.Info("a node did not pass the probe leader", zap.String("node", m.Name), zap.Error(err))
	}
	m.mu.Lock() // so that the record cannot follow that of the process's end
	known := cl.Roster.Player(m.Name).Plays
	if seen.Role != known && m.life == life && m.state == Running {
		newLeader := cl.Roster.setRole(m.Name, seen)
		cl.Out.Put(m.Op(histories.SeenRoleRecord, seen), 0)
		if newLeader {
			cl.announceLeader(m.Name, 0)
		}
	}
	m.mu.Unlock()
}
