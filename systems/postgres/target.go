// Package postgres declares PostgreSQL as a system under test: a primary that streams its
// write-ahead log to standbys.
package postgres

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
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
	Flags: []targets.Flag{
		targets.Enum("synchronous-commit", "what a commit waits for: a standby's replay, a standby's disk, the primary's disk, or nothing", "remote_apply", "on", "local", "off"),
		targets.Enum("reads", "node that serves reads; standby is n2, which is then the only one that commits wait for", "primary", "standby"),
	},
	Route:     route,
	Timeout:   func(node.Options) time.Duration { return 2 * time.Second },
	Faults:    targets.SystemFaults,
	Primary:   "primary",
	Answers:   []string{string(system.Mismatch), string(system.NotLeader)},
	Workloads: []targets.Workload{atReader(targets.Registers(100)), atReader(targets.CAS(40)), atReader(targets.Set(0.05))},
	Promises: slices.Concat(
		promises("register", "linearizable per key"),
		promises("cas", "linearizable per key"),
		promises("set", "no acknowledged element is lost, and no read misses one"),
	),
	Findings: findings,
}

const primary, firstStandby = "n1", "n2"

// reader returns the node that serves reads. There is only one, since a commit becomes visible
// at each node at another moment.
func reader(flags map[string]string) string {
	if flags["reads"] == "standby" {
		return firstStandby
	}
	return primary
}

// faultsExcept returns the kinds of faults that the target offers, without some.
func faultsExcept(some ...nemesis.Kind) []nemesis.Kind {
	return slices.DeleteFunc(slices.Clone(targets.SystemFaults), func(k nemesis.Kind) bool { return slices.Contains(some, k) })
}

// promises returns the conditions under which a guarantee holds.
func promises(workload, guarantee string) []targets.Promise {
	with := func(reads, commit string, under []nemesis.Kind) targets.Promise {
		when := map[string]string{"reads": reads, "synchronous-commit": commit}
		return targets.Promise{Workload: workload, Guarantee: guarantee, When: when, Under: under}
	}
	all := []targets.Promise{
		with("primary", "remote_apply", targets.SystemFaults),
		with("primary", "on", targets.SystemFaults),
		with("primary", "local", targets.SystemFaults),
		with("primary", "off", faultsExcept(nemesis.Kill, nemesis.Power)),
	}
	if workload == "cas" { // a mismatch is a read at the primary, so two nodes would serve reads
		return all
	}
	// A restarted standby can serve reads before it has replayed its log again.
	return append(all, with("standby", "remote_apply", faultsExcept(nemesis.Kill, nemesis.Power, nemesis.Stop)))
}

// atReader returns w with final reads that all nodes but the reader refuse.
func atReader(w targets.Workload) targets.Workload {
	reads := w.Final
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		all := reads(p, node)
		if node != reader(p.Options.Flags) {
			for i := range all {
				all[i].Refusal = string(system.NotLeader)
			}
		}
		return all
	}
	return w
}

// route returns the rule that sends reads to the reader, and writes to the primary.
func route(p targets.Params) gen.Route {
	return func(_ gen.Context, op gen.Op) string {
		if op.F == "read" {
			return reader(p.Options.Flags)
		}
		return primary
	}
}
