package docker

import (
	"context"
	"time"

	"github.com/docker/docker/api/types/events"
	"github.com/docker/docker/api/types/filters"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/volatile"
)

// signalTimeout is the time after which a kill counts as delivered if the engine does not report it.
const signalTimeout = 3 * time.Second

// askGate sends r to the gate of the node's disks.
func (m *member) askGate(ctx context.Context, r volatile.GateRequest) (volatile.GateState, error) {
	resp, err := m.link.ask(ctx, agent.Request{Gate: &r})
	if err == errLost { // a repetition is harmless
		resp, err = m.link.ask(ctx, agent.Request{Gate: &r})
	}
	if err != nil {
		return volatile.GateState{}, err
	}
	return *resp.Gate, nil
}

// releasing calls kill, a request that makes the engine send SIGKILL to the node and wait for its
// end. A process cannot end while its disk holds one of its calls, and must not get an answer while
// it can act on it. So the agent releases the calls when the engine reports the signal as sent.
func (m *member) releasing(ctx context.Context, kill func() error) error {
	if !m.holds.Load() {
		return kill()
	}
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	signals, _ := m.w.cli.Events(watching, events.ListOptions{Filters: filters.NewArgs(
		filters.Arg("container", m.nodeID), filters.Arg("event", string(events.ActionKill)))})
	requested, killed := time.Now(), make(chan error, 1)
	go func() { killed <- kill() }()
	select {
	case err := <-killed:
		if err != nil {
			return err
		}
		killed <- nil // some engines do not wait for the end
	case <-signals:
	case <-time.After(signalTimeout):
	}
	if _, err := m.askGate(ctx, volatile.GateRequest{Release: time.Since(requested)}); err != nil {
		m.w.log.Warn("the calls that a node's disk holds are not released", zap.String("node", m.name), zap.Error(err))
	}
	return <-killed
}

// thaw lets the node's next process use its disks.
func (m *member) thaw(ctx context.Context) error {
	if !m.holds.Load() {
		return nil
	}
	if _, err := m.askGate(ctx, volatile.GateRequest{Thaw: true}); err != nil {
		return m.errorf("thaw the disks: %w", err)
	}
	return nil
}
