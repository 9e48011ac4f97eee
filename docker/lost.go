package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/real/clients"
)

// A client cannot distinguish a node that is down from a broken network. The node's agent
// can, because it shares the node's network namespace.

// cutAttempts is the number of failed connections in a row after which the network
// between torture and a node counts as cut. A shorter cut only makes a few operations
// fail, which no checker holds against the node.
const cutAttempts = 5

// cutEvery is the time between two attempts to connect to a node that may be cut off.
// Tests change it.
var cutEvery = 100 * time.Millisecond

// failIfCut ends the run with an error if torture cannot reach m although the node is
// well. It checks that only if m did not receive, or not answer, the operation done. The
// caller records done afterwards. So the run does not end during the check, and no
// checker blames m for a broken network of the test machine.
func (m *member) failIfCut(ctx context.Context, done histories.Op) {
	if m.guest.traits().apart { // the node may be alive, and not accept clients yet
		return
	}
	if done.Type != histories.Info && done.Error != histories.NotReceived || !m.findingCut.TryLock() {
		return
	}
	defer m.findingCut.Unlock()
	life := m.currentLife()
	should := func() bool { return m.shouldAnswer() && m.currentLife() == life }
	if !should() {
		return
	}
	var lost error
	for range cutAttempts {
		// The timeout is that of chooseAddress, enough for distant nodes and busy machines.
		if lost = m.guest.reach(ctx, callTimeout); lost == nil || clients.Starved(lost) || m.guest.alive(ctx, silenceTimeout) != nil || !should() {
			return
		}
		select {
		case <-time.After(cutEvery):
		case <-ctx.Done():
			return
		}
	}
	m.w.fail(&Disturbed{fmt.Sprintf("torture lost its connection to %s at %s (%s), while the node still answered its agent", m.name, m.address, reason(lost))})
}

// shouldAnswer reports whether clients should reach m now. For that, the node must run
// and no fault may cut it from clients. The answer is also false while faults are being
// injected or cured, or if that has failed.
func (m *member) shouldAnswer() bool {
	select {
	case m.rulesLock <- struct{}{}:
		defer func() { <-m.rulesLock }()
	default:
		return false // the agent's rules are being changed
	}
	_, _, calm := m.w.snapshot()
	ls, _, _ := m.w.held()
	rules := ls.rules(m.name, m.w.cfg.Nodes)
	return calm && m.now() == running && !rules.Client && m.ackedRules == string(histories.Encode(rules))
}
