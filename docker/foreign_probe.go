package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/probe"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// ask performs p by way of the agent, so that no fault of the network affects it. A wrong answer
// is a probe.Refusal.
func (m *foreign) ask(ctx context.Context, p system.Probe, timeout time.Duration) error {
	if p.Exec != nil {
		m.entering.RLock()
		defer m.entering.RUnlock()
		return m.w.exec(ctx, m.nodeID, p.Exec)
	}
	port := cmp.Or(p.Port, m.node.Port)
	if port == 0 {
		return m.runs(ctx)
	}
	return m.askAt(ctx, fmt.Sprintf("%s:%d", m.ip, port), p, timeout)
}

// askAt has the node's agent perform p at address.
func (m *foreign) askAt(ctx context.Context, address string, p system.Probe, timeout time.Duration) error {
	r, err := m.link.ask(ctx, agent.Request{Ask: &agent.Ask{Address: address, Probe: p, Timeout: timeout}})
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
func (m *foreign) runs(ctx context.Context) error {
	c, err := engine.InspectContainer(ctx, m.w.cli, m.nodeID)
	if err == nil && c.State.Status != container.StateRunning {
		err = fmt.Errorf("the container is %s", c.State.Status)
	}
	return err
}

// exec runs a command in the container with that ID, and returns an error unless it exits with 0.
func (w *World) exec(ctx context.Context, id string, command []string) error {
	ctx, cancel := context.WithTimeout(ctx, engine.Timeout)
	defer cancel()
	attach := func(ctx context.Context, id string) (types.HijackedResponse, error) {
		return w.cli.ContainerExecAttach(ctx, id, container.ExecAttachOptions{})
	}
	_, _, err := w.execute(ctx, id, attach, command)
	var exit exitError
	switch {
	case errors.As(err, &exit):
		return fmt.Errorf("%q exits with %d: %q", command, exit.code, exit.output)
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("%q does not end: %w", command, err)
	case err != nil:
		return fmt.Errorf("run %q: %w", command, err)
	}
	return nil
}

func (m *foreign) alive(ctx context.Context, timeout time.Duration) error {
	return m.ask(ctx, m.node.Alive, timeout)
}

func (m *foreign) reach(ctx context.Context, timeout time.Duration) error {
	if m.traits().apart {
		return probe.Ask(ctx, m.address, system.Probe{}, timeout)
	}
	return probe.Ask(ctx, m.address, m.node.Alive, timeout)
}

// leaderEvery is the pause between two probes for the leader, and the timeout of each.
const leaderEvery = 250 * time.Millisecond

// watchRole calls refreshRole until the run ends.
func (m *foreign) watchRole() {
	for {
		begun := time.Now()
		m.refreshRole(m.w.ctx)
		if m.w.rest(m.w.ctx, m.leaderPause(time.Since(begun))) != nil {
			return
		}
	}
}

// refreshRole adds a record if the node has begun or ceased to consider itself the leader. A node
// that does not answer keeps its role.
func (m *foreign) refreshRole(ctx context.Context) {
	if m.node.Leader == nil {
		return
	}
	m.probing.Lock()
	defer m.probing.Unlock()
	w, life := m.w, m.currentLife()
	var seen histories.Role
	if err := m.askLeader(ctx); err == nil {
		seen.Role = w.cfg.Primary
	} else if !errors.As(err, new(probe.Refusal)) {
		return
	} else if !m.refused {
		m.refused = true
		w.log.Info("a node did not pass the probe leader", zap.String("node", m.name), zap.Error(err))
	}
	m.mu.Lock() // so that the record cannot follow that of the process's end
	known := w.Roles()[slices.Index(w.cfg.Nodes, m.name)].Plays
	if seen.Role != known && m.life == life && m.state == running {
		newLeader := w.setRole(m.name, seen)
		w.out.put(m.op(histories.SeenRoleRecord, seen), 0)
		if newLeader {
			w.announceLeader(m.name, 0)
		}
	}
	m.mu.Unlock()
}
