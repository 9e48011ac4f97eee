package docker

import (
	"context"
	"errors"
	"time"

	"github.com/torture-harness/torture/docker/internal/probe"
	"github.com/torture-harness/torture/system"
)

// A command costs the engine and the node far more than a probe over TCP. So the pause after a command
// for the leader is leaderCommandRest times its duration, but at least leaderCommandEvery.
const leaderCommandEvery, leaderCommandRest = time.Second, 2

// askLeader performs the probe Leader. The answer of a node that does not lead is a probe.Refusal.
func (m *foreign) askLeader(ctx context.Context) error {
	p := *m.node.Leader
	if p.Exec == nil {
		return m.ask(ctx, p, leaderEvery)
	}
	_, err := m.perform(ctx, "leader", system.Command{Exec: p.Exec}, m.name, "leader "+m.name)
	if errors.As(err, new(exitError)) {
		return probe.Refusal(err.Error())
	}
	return err
}

// leaderPause returns the pause after a probe for the leader that took the given time.
func (m *foreign) leaderPause(took time.Duration) time.Duration {
	switch {
	case m.node.Leader.Exec != nil:
		return max(leaderCommandEvery, leaderCommandRest*took)
	case m.w.awaitsLeaders():
		return leaderSoon
	}
	return leaderEvery
}
