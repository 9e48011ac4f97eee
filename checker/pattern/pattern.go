// Package pattern lists the checkers of replication and partitioning patterns, such as
// Raft or gossip. They judge the answers to clients, and the records by which nodes
// report what they do. Each pattern has a package of its own, whose function Check
// describes the operations, the fields of answers and the records. These rules hold for all:
//
//   - A node must record only durable state, since the checkers assume that it survives a crash.
//   - The checkers learn of crashes and restarts from the records crash and restart.
//   - Convergence is checked only if the history has a final phase after the last fault has healed.
//   - A checker that examines reads is vacuous if no read succeeded.
//   - A checker may skip answers that lack the fields it needs. A malformed field of a record
//     usually makes the verdict unknown, since skipping it could hide an anomaly.
//   - Overlapping leases show only in timestamps of a single clock, as in the simulator.
package pattern

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/pattern/breaker"
	"github.com/torture-harness/torture/checker/pattern/broadcast"
	"github.com/torture-harness/torture/checker/pattern/chain"
	"github.com/torture-harness/torture/checker/pattern/commit"
	"github.com/torture-harness/torture/checker/pattern/crdt"
	"github.com/torture-harness/torture/checker/pattern/gossip"
	"github.com/torture-harness/torture/checker/pattern/idempotency"
	"github.com/torture-harness/torture/checker/pattern/partition"
	"github.com/torture-harness/torture/checker/pattern/primary"
	"github.com/torture-harness/torture/checker/pattern/raft"
	"github.com/torture-harness/torture/checker/pattern/retry"
)

// Declarations returns the name, the options and the kinds of anomalies of each checker
// of a pattern.
func Declarations() []checker.Declaration {
	return slices.Concat(
		breaker.Declarations(),
		broadcast.Declarations(),
		chain.Declarations(),
		commit.Declarations(),
		crdt.Declarations(),
		gossip.Declarations(),
		idempotency.Declarations(),
		partition.Declarations(),
		primary.Declarations(),
		raft.Declarations(),
		retry.Declarations(),
	)
}
