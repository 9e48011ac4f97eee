// Package postgres declares PostgreSQL as a system under test: a primary that streams its
// write-ahead log to standbys.
package postgres

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Target declares PostgreSQL to the harness: its containers, client, guarantees and findings.
var Target = targets.Target{
	Name:   "postgres",
	Doc:    "PostgreSQL 15: a primary that streams its write-ahead log to standbys, without failover.",
	Source: standbyManual,
	Nodes: []targets.Role{
		{Name: "primary", Doc: "commits all writes", Count: 1},
		{Name: "standby", Doc: "replays the primary's log", Count: 2, Grows: true, Min: 1},
	},
	System:  declare,
	Connect: connect,
	Flags: append([]targets.Flag{
		targets.Enum("synchronous-commit", "what a commit waits for: a standby's replay, a standby's disk, the primary's disk, or nothing", commitLevels...),
		targets.Enum("reads", "node that serves reads; standby is n2, and commits wait only for n2 if it serves reads", "primary", "standby", "both"),
		targets.Enum("isolation", "level of transactions; with --reads primary their default model is strict-serializable, strong-snapshot-isolation or monotonic-atomic-view", serializable, repeatableRead, readCommitted),
	}, drawnFlags...),
	Route:   route,
	Timeout: func(node.Options) time.Duration { return 2 * time.Second },
	Faults:  targets.SystemFaults,
	Primary: "primary",
	Answers: []string{string(system.Mismatch), string(system.NotLeader), string(database.Serialization), string(database.Deadlock)},
	Workloads: []targets.Workload{
		atReaders(targets.Registers(100)), atReaders(targets.CAS(40)), atReaders(targets.Set(0.05)),
		transactional(listAppend), transactional(rwRegister), transactional(bank), transactional(longFork),
	},
	Promises: slices.Concat(
		promises("register", "linearizable per key"),
		promises("cas", "linearizable per key"),
		promises("set", "no acknowledged element is lost, and no read misses one"),
		transactionPromises(),
	),
	Findings: findings,
}

const primary, firstStandby = "n1", "n2"

// commitLevels are the values of --synchronous-commit, from the strongest to the weakest.
var commitLevels = []string{"remote_apply", "on", "local", "off"}

// readers returns the nodes that serve reads. Two of them are never linearizable, since a commit
// becomes visible at each node at another moment. A standby shows commits in log order, and the primary
// as their backends finish. So readers at both can see a long fork, even with remote_apply.
func readers(flags map[string]string) []string {
	switch flags["reads"] {
	case "standby":
		return []string{firstStandby}
	case "both":
		return []string{primary, firstStandby}
	}
	return []string{primary}
}

// survived are the kinds of faults that PostgreSQL promises to survive. After a failed write or sync
// of its log it crashes and recovers. They do not include corrupt: data pages have no checksums by
// default, and a damaged record of the log counts as its end.
//
// Transaction IDs and the log order snapshots and commits, so clocks do not matter. The guarantees hold with
// every --writeback: the server syncs files and directories, and repairs torn pages from its log.
var survived = append(slices.Clone(targets.SystemFaults), nemesis.Clock, nemesis.Disk, nemesis.Reset, nemesis.ReplyLoss, nemesis.Blackhole)

// crashes are the kinds of faults that end a server without a checkpoint.
var crashes = []nemesis.Kind{nemesis.Kill, nemesis.Power, nemesis.Disk}

// faultsExcept returns survived without some kinds.
func faultsExcept(some ...nemesis.Kind) []nemesis.Kind {
	return slices.DeleteFunc(slices.Clone(survived), func(k nemesis.Kind) bool { return slices.Contains(some, k) })
}

// promises returns the conditions under which a guarantee holds.
func promises(workload, guarantee string) []targets.Promise {
	with := func(reads, commit string, under []nemesis.Kind) targets.Promise {
		when := map[string]string{"reads": reads, "synchronous-commit": commit}
		return targets.Promise{Workload: workload, Guarantee: guarantee, When: when, Under: under, NoLag: true}
	}
	all := []targets.Promise{
		with("primary", "remote_apply", survived),
		with("primary", "on", survived),
		with("primary", "local", survived),
		with("primary", "off", faultsExcept(crashes...)),
	}
	if workload == "cas" { // a mismatch is a read at the primary, so two nodes would serve reads
		return all
	}
	// A restarted standby can serve reads before it has replayed its log again.
	return append(all, with("standby", "remote_apply", faultsExcept(append(slices.Clone(crashes), nemesis.Stop)...)))
}

// atReaders returns w with final reads that all nodes but the readers refuse.
func atReaders(w targets.Workload) targets.Workload {
	reads := w.Final
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		all := reads(p, node)
		if !slices.Contains(readers(p.Options.Flags), node) {
			for i := range all {
				all[i].Refusal = string(system.NotLeader)
			}
		}
		return all
	}
	return w
}

// route returns the rule that sends reads to the readers, and writes to the primary.
func route(p targets.Params) gen.Route {
	return func(_ gen.Context, op gen.Op) string { return nodeFor(p, op, op.F == "read") }
}

// nodeFor returns the node that performs op. A client always reads at the same node.
func nodeFor(p targets.Params, op gen.Op, onlyReads bool) string {
	if !onlyReads {
		return primary
	}
	nodes := readers(p.Options.Flags)
	return nodes[int(op.Process)%p.Clients%len(nodes)]
}
