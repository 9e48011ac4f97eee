package docker

import (
	"fmt"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
)

// guardRules watches the rules of each node that can change its packet filter, until the run ends. The
// agent also inspects them before each change, so no cure is verified after the node has ended the fault.
// The rules are counted every two seconds.
func (nf *networkFaults) guardRules() {
	for _, m := range nf.cluster.Foreigners() {
		if !engine.AdministersNetwork(m.Settings) {
			continue
		}
		nf.cluster.Working.Go(func() {
			for nf.cluster.Rest(nf.cluster.Ctx, cluster.WatchEvery) == nil {
				if r, _ := m.Link.Ask(nf.cluster.Ctx, agent.Request{Inspect: true}); r.Tampered { // the cluster notices a lost agent
					_ = nf.failTampered(m.Member)
				}
			}
		})
	}
}

// failTampered ends the run because the node has changed the rules of a fault, and returns the error.
func (nf *networkFaults) failTampered(m *cluster.Member) error {
	err := &Disturbed{What: fmt.Sprintf("%s has changed or removed the packet filter's rules of a fault, so that fault was not in force. "+
		"Keep it from flushing the nftables table torture, or take the capability NET_ADMIN from it", m.Name)}
	nf.cluster.Fail(err)
	return err
}
