package chain

import (
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// recordLease records how long this node's lease still lasts. Each heartbeat renews the
// lease. To keep the history short, the node records only some renewals: when the recorded
// end is near, when the next renewal is late, and when the node learns of a new chain.
func (m *replica) recordLease(env *node.Env, chainEnds bool) {
	serves := m.complete && (m.position == len(m.Chain)-1 || m.craq && m.position < len(m.Chain))
	end := m.confirmedAt + leaseSpan
	if !m.leases || !serves || end <= max(env.Now, m.recordedEnd) {
		return
	}
	late := end-env.Now <= leaseSpan-2*tick
	if chainEnds || late || m.recordedEnd-env.Now < leaseSpan/3 {
		m.recordedEnd = end
		record.Add(env, record.ChainLease{Epoch: m.Epoch, Left: (end - env.Now).String()})
	}
}
