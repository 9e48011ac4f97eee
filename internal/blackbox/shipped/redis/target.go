// Package redis declares Redis as a system under test: a primary with replicas, and optionally
// a Sentinel beside each of them.
package redis

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Target declares Redis to the harness: its containers, client, guarantees and findings.
var Target = targets.Target{
	Name:   "redis",
	Doc:    "Redis 7.0: a primary with an append-only file and asynchronous replicas, which Sentinel can promote.",
	Source: sentinelManual,
	Nodes: []targets.Role{
		{Name: "server", Doc: "keeps all data; n1 is the first primary", Count: 3, Grows: true, Min: 1, Plays: []string{primary}},
	},
	System:  declare,
	Connect: connect,
	Flags: append([]targets.Flag{
		targets.Enum("failover", "reaction to a silent primary; Sentinel promotes a replica, otherwise clients wait", "off", "sentinel"),
		targets.Enum("appendfsync", "when a server syncs its append-only file", "always", "everysec", "no"),
	}, settings...),
	NodeCounts: []int{1, 3},

	Route:   route,
	Timeout: func(node.Options) time.Duration { return 2 * time.Second },
	Faults:  targets.SystemFaults,
	// Redis refuses an append-only file with a hole, and its manual promises no sync of a directory.
	Writebacks: []system.Writeback{system.WritebackNone, system.WritebackOrdered},
	Primary:    primary,
	Answers:    []string{string(system.Mismatch), string(system.NotLeader)},
	Workloads:  []targets.Workload{atPrimary(targets.Registers(100)), atPrimary(targets.CAS(40)), atPrimary(targets.Set(0.05))},
	Promises: slices.Concat(
		promises("register", "linearizable per key"),
		promises("cas", "linearizable per key"),
		promises("set", "no acknowledged element is lost, and no read misses one"),
	),
	Findings: findings,
}

const primary = "primary"

// failsOver reports whether Sentinel may replace the primary.
func failsOver(p targets.Params) bool { return p.Options.Flag("failover") == "sentinel" }

// survived are the kinds of faults that a primary survives if it syncs each write. It exits after a
// failed write or sync, and no key of a workload expires. They do not include corrupt: the commands in
// the append-only file have no checksums.
var survived = append(slices.Clone(targets.SystemFaults), nemesis.Clock, nemesis.Disk, nemesis.Reset, nemesis.ReplyLoss, nemesis.Blackhole)

// faultsExcept returns survived without some kinds.
func faultsExcept(some ...nemesis.Kind) []nemesis.Kind {
	return slices.DeleteFunc(slices.Clone(survived), func(k nemesis.Kind) bool { return slices.Contains(some, k) })
}

// promises returns the conditions under which a guarantee holds. Sentinel has none: any
// failover can lose writes, and a primary that is merely slow causes one.
func promises(workload, guarantee string) []targets.Promise {
	with := func(appendfsync string, under []nemesis.Kind) targets.Promise {
		when := map[string]string{"failover": "off", "appendfsync": appendfsync}
		return targets.Promise{Workload: workload, Guarantee: guarantee, When: when, Under: under, NoLag: true}
	}
	return []targets.Promise{
		with("always", survived),
		// During a slow sync, the server keeps acknowledged writes in its own memory.
		with("everysec", faultsExcept(nemesis.Power, nemesis.Kill, nemesis.Disk)),
		with("no", faultsExcept(nemesis.Power, nemesis.Disk)),
	}
}

// atPrimary returns w with final reads that a replica may refuse.
func atPrimary(w targets.Workload) targets.Workload {
	reads := w.Final
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		all := reads(p, node)
		if failsOver(p) || node != p.Nodes[0] {
			for i := range all {
				all[i].Refusal = string(system.NotLeader)
			}
		}
		return all
	}
	return w
}

// route returns the rule that sends operations to the nodes that consider themselves primary.
// After a failover there can be two.
func route(p targets.Params) gen.Route {
	return func(ctx gen.Context, _ gen.Op) string {
		if !failsOver(p) {
			return p.Nodes[0]
		}
		nodes := ctx.Playing(primary)
		if len(nodes) == 0 {
			nodes = p.Nodes
		}
		return nodes[ctx.Rand().IntN(len(nodes))]
	}
}
