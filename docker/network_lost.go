package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/clients"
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
func (nf *networkFaults) failIfCut(ctx context.Context, m *cluster.Member, done histories.Op) {
	if m.Guest.Traits().Apart { // the node may be alive, and not accept clients yet
		return
	}
	if done.Type != histories.Info && done.Error != histories.NotReceived || !nf.filters[m.Name].findingCut.TryLock() {
		return
	}
	defer nf.filters[m.Name].findingCut.Unlock()
	life := m.Life()
	should := func() bool { return nf.shouldAnswer(m) && m.Life() == life }
	if !should() {
		return
	}
	var lost error
	for range cutAttempts {
		// The timeout is that of Cluster.ChooseAddresses, enough for distant nodes and busy machines.
		if lost = m.Guest.Reach(ctx, cluster.CallTimeout); lost == nil || clients.Starved(lost) || m.Guest.Alive(ctx, cluster.SilenceTimeout) != nil || !should() {
			return
		}
		select {
		case <-time.After(cutEvery):
		case <-ctx.Done():
			return
		}
	}
	nf.cluster.Fail(&Disturbed{What: fmt.Sprintf("torture lost its connection to %s at %s (%s), while the node still answered its agent", m.Name, m.Address, cluster.NetworkReason(lost))})
}

// shouldAnswer reports whether clients should reach m now. For that, the node must run
// and no fault may cut it from clients. The answer is also false while faults are being
// injected or cured, or if that has failed.
func (nf *networkFaults) shouldAnswer(m *cluster.Member) bool {
	filter := nf.filters[m.Name]
	select {
	case filter.lock <- struct{}{}:
		defer func() { <-filter.lock }()
	default:
		return false // the agent's rules are being changed
	}
	_, _, calm := nf.w.snapshot()
	ls, _, _ := nf.w.held()
	rules := ls.rules(m.Name, nf.cluster.Config.Nodes)
	cutOff := rules.Client || len(ls.atClientsOf(m.Name)) > 0
	return calm && m.State() == cluster.Running && !cutOff && filter.acked == string(histories.Encode(rules))
}
