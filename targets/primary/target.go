package primary

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/pattern/primary"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/timing"
)

// Target declares primary–replica replication to the harness: its nodes, workloads,
// guarantees and planted bugs.
var Target = targets.Target{
	Name:   "primary",
	Doc:    "Primary–replica replication: one node orders all writes and sends its log to the replicas, by default asynchronously.",
	Source: "Stonebraker: Concurrency Control and Consistency of Multiple Copies of Data in Distributed INGRES, IEEE TSE SE-5(3), 1979",
	Nodes: []targets.Role{
		{Name: "primary", Doc: "orders all writes, until it is replaced", Count: 1, New: New},
		{Name: "monitor", Doc: "replaces a primary that is silent for a second", Count: 1, When: map[string]string{"failover": "monitor"}, New: NewMonitor},
		{Name: "replica", Doc: "copies the primary's log", Count: 4, Grows: true, New: New},
	},

	Messages: Messages,
	Traffic:  targets.Traffic{PerOperation: 8, PerSecond: 80}, // about three times the measured maximum
	Flags: []targets.Flag{
		targets.Enum("reads", "nodes that serve reads; replicas may be behind", "replica", "primary"),
		targets.Enum("sync", "replicas that must hold a write before it is acknowledged; quorum makes a majority together with the primary", "none", "one", "quorum"),
		targets.Enum("failover", "reaction to a silent primary; the monitor promotes a replica, otherwise writes wait", "off", "monitor"),
	},
	Route:        route,
	Faults:       targets.Misfortunes,
	BriefRestart: silentMax * tick,
	WriteAhead:   true,
	Primary:      "primary",

	Serves:  serves,
	Answers: []string{"mismatch", "the monitor keeps no data"},
	Workloads: []targets.Workload{
		replicated(targets.Registers(100)), replicated(targets.CAS(40)), replicated(targets.Set(0.05)),
		replicated(targets.Appends(gen.Exponential(10, 3), 128)),
	},

	Promises: slices.Concat(
		promises("register", "linearizable per key"),
		promises("cas", "linearizable per key"),
		promises("set", "no acknowledged element is lost, and no read misses one"),
		promises("append", "each list is strict-serializable, and no acknowledged transaction is lost"),
	),

	Permits: slices.Concat([]targets.Permit{
		{Anomaly: "stale-read", When: map[string]string{"reads": "replica"}, Doc: "A replica may lack writes that the primary has acknowledged."},
		{Anomaly: "stale-at-failover", When: map[string]string{"reads": "primary", "failover": "monitor"}, Doc: "A replaced primary serves old values until it hears from its successor."},
	}, failoverPermits("none"), failoverPermits("one")),
	Exploration: targets.Exploration{
		Limits:    []string{"With --failover monitor, the monitor counts ticks, so no search is exhaustive."},
		Unordered: []string{"append", "apply", "held", "crash", "restart"},
	},

	Bugs: bugs,
	Uses: uses, Measures: measures,
}

// promises returns the guarantees of a workload under the various flags. The argument
// atPrimary is the guarantee if the primary serves all reads and is never replaced.
func promises(workload, atPrimary string) (all []targets.Promise) {
	promise := func(when map[string]string, guarantee string) {
		all = append(all, targets.Promise{Workload: workload, Guarantee: guarantee, When: when, Under: targets.Misfortunes})
	}
	promise(map[string]string{"reads": "primary", "failover": "off"}, atPrimary)
	promise(map[string]string{"reads": "replica", "failover": "off"}, "each answer matches the primary's log up to the index that the answer names; replicas serve a prefix of this log, never go back to an older state, and converge; no acknowledged write is lost")
	promise(map[string]string{"failover": "monitor"}, "each answer matches the log of some primary at that time, up to the index that the answer names; all logs converge to that of the last primary; only a failover can remove acknowledged writes")
	promise(map[string]string{"failover": "monitor", "sync": "quorum"}, "no acknowledged write is lost, only one primary acknowledges writes, reads return only what a majority has, and no node goes back to an older state")
	promise(map[string]string{"sync": "one"}, "a write is on the disks of the primary and one replica before it is acknowledged")
	promise(map[string]string{"sync": "quorum"}, "a write is on the disks of a majority, which includes the primary, before it is acknowledged")
	return all
}

// failoverPermits returns the anomalies that a failover may cause if writes do not wait
// for a majority. The argument sync is the value of the flag sync, "none" or "one".
func failoverPermits(sync string) []targets.Permit {
	when := map[string]string{"failover": "monitor", "sync": sync}
	return []targets.Permit{
		{Anomaly: "lost-at-failover", When: when, Doc: "A promoted replica may lack writes that the old primary acknowledged without sending them to it. These writes are lost."},
		{Anomaly: "split-brain", When: when, Doc: "A replaced primary acknowledges writes until it hears from its successor."},
		{Anomaly: "back-at-failover", When: when, Doc: "A node removes entries that its new primary lacks, and then serves an older state than before."},
	}
}

// replicated adapts workload w to this target. It adds the checker of replication, the
// errors with which nodes may refuse operations, and the operation "final", which records
// a node's log at the end.
//
// The workload's own checker expects a single copy of the data. It applies only in these
// cases:
//
//   - The run names a model.
//   - The primary is never replaced and serves all reads.
//   - The primary is never replaced, and the workload is "append".
//   - The workload is "set", and a failover cannot lose writes. Then reads may miss
//     elements until the end of the run.
func replicated(w targets.Workload) targets.Workload {
	reads, one := w.Final, w.Checker
	w.Menu = w.Menu.At("primary", "replica")
	w.Final = func(p targets.Params, node string) (all []targets.FinalOp) {
		if p.Cast.Is(node, "monitor") {
			return []targets.FinalOp{{Op: gen.Op{F: "primary"}}}
		}
		all = reads(p, node)
		onlyPrimary := atPrimary(p) || w.Name == "append" // a replica serves no transaction
		for i := range all {
			if onlyPrimary && (failsOver(p) || !p.Cast.Is(node, "primary")) {
				all[i].Refusal = notPrimary
			}
		}
		return append(all, targets.FinalOp{Op: gen.Op{F: "final"}})
	}
	w.Clients = func(p targets.Params) checker.Checker {
		clients := one(p)
		switch oneCopy := atPrimary(p) && !failsOver(p); {
		case p.Model != "":
		case w.Name == "set" && !oneCopy && !mayLose(p):
			clients = object.SetFull(object.SetFullOptions{Settles: true})
		case !oneCopy && (w.Name != "append" || failsOver(p)):
			return nil
		}
		return checker.Without("final", clients)
	}
	w.Checker = func(p targets.Params) checker.Checker {
		if clients := w.Clients(p); clients != nil {
			return checker.All(w.Name, replicationChecker(p), clients)
		}
		return replicationChecker(p)
	}
	return w
}

// replicationChecker returns the checker of replication. It computes itself how many
// replicas must hold a write before it is acknowledged. If it used the nodes' code for
// this, one mistake could affect both.
func replicationChecker(p targets.Params) checker.Checker {
	logs := len(p.Nodes) - len(p.Cast.Of("monitor"))
	// A replica refuses a heartbeat, and then gets its entries. A monitor notices the silence,
	// collects the members' consent, and then names the primary.
	progress, monitor := 2*timing.Pull(tick, 1), ""
	if failsOver(p) {
		progress, monitor = progress+silentMax*tick, p.Cast.Of("monitor")[0]
	}
	return primary.Check(primary.Options{
		Progress: progress, Monitor: monitor,
		Reads:   p.Options.Flag("reads"),
		Copies:  map[string]int{"one": min(1, logs-1), "quorum": logs / 2}[p.Options.Flag("sync")],
		MayLose: mayLose(p),
		// Without failover, a restarted replica serves its whole log.
		Committed: failsOver(p) && !mayLose(p),
	})
}

// atPrimary reports whether only the primary serves reads.
func atPrimary(p targets.Params) bool { return p.Options.Flag("reads") == "primary" }

// failsOver reports whether a monitor may replace the primary.
func failsOver(p targets.Params) bool { return p.Options.Flag("failover") == "monitor" }

// mayLose reports whether a failover may lose acknowledged writes.
func mayLose(p targets.Params) bool { return failsOver(p) && p.Options.Flag("sync") != "quorum" }

// route sends writes to the primary, and reads to the nodes that serve them. One
// operation in eight goes to any node, to test that replicas reject operations that are
// reserved to the primary. Under a model of sessions only writes do, so that a session reads
// at one node.
//
// With failover, clients use all nodes that have announced themselves as primary, which
// may be two. While there is none, they ask any replica.
func route(p targets.Params) gen.Route {
	primary, replica := p.Cast.Of("primary"), p.Cast.Of("replica")
	return func(ctx gen.Context, op gen.Op) string {
		primaries, replicas := primary, replica
		if failsOver(p) {
			primaries = ctx.Playing("primary")
			replicas = slices.DeleteFunc(slices.Concat(primary, replica), func(n string) bool { return slices.Contains(primaries, n) })
		}
		luck, to := ctx.Rand(), primaries
		mayStray := op.F != "read" || !registers.OfSessions(p.Model)
		switch {
		case mayStray && luck.IntN(8) == 0:
			return p.Nodes[luck.IntN(len(p.Nodes))]
		case len(primaries) == 0 || op.F == "read" && !atPrimary(p) && len(replicas) > 0:
			to = replicas
		}
		return to[int(op.Process)%len(to)]
	}
}

var bugs = []targets.Bug{{
	Name: "ack-before-sync", Workload: "register", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"lost-acknowledged-write"}, Within: 50, Clients: &targets.Symptom{Workload: "set", Within: 20},
	Doc: "The primary acknowledges a write before it is durable. A power loss undoes it.",
}, {
	Name: "replica-reorders", Workload: "register", Under: []nemesis.Kind{nemesis.Reorder, nemesis.Loss}, Anomalies: []string{"replica-reorder"}, Within: 10, Clients: &targets.Symptom{Workload: "set", Within: 20},
	Doc: "A replica applies entries in order of arrival.",
}, {
	Name: "replica-skips-gap", Workload: "register", Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"replica-gap"}, Within: 20, Clients: &targets.Symptom{Workload: "set", Within: 20},
	Doc: "A replica that was down or isolated skips the entries that it missed.",
}, {
	Name: "replica-accepts-writes", Workload: "register", Anomalies: []string{"replica-wrote"}, Within: 5, Clients: &targets.Symptom{Workload: "set", Within: 10},
	Doc: "A replica adds a client's write to its own log instead of rejecting it.",
}, {
	Name: "counts-itself", Workload: "register", Flags: map[string]string{"sync": "quorum"}, Anomalies: []string{"under-replicated"}, Within: 5, Clients: &targets.Symptom{Workload: "set", Flags: map[string]string{"failover": "monitor", "sync": "quorum"}, Within: 100},
	Doc: "The primary counts itself among the replicas that must hold a write before it is acknowledged.",
}, {
	Name: "replica-serves-reads", Workload: "register", Flags: map[string]string{"reads": "primary"}, Anomalies: []string{"not-refused"}, Within: 5, Clients: &targets.Symptom{Within: 10},
	Doc: "A replica serves reads that only the primary may serve.",
}, {
	Name: "promote-laggard", Workload: "register", Flags: map[string]string{"failover": "monitor", "sync": "quorum"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"lost-acknowledged-write"}, Within: 50, Clients: &targets.Symptom{Workload: "set", Within: 20},
	Doc:      "The monitor promotes the first node that accepts a new term, even if its log lacks acknowledged writes.",
	Explored: targets.Scope{Nodes: 4, Ops: new(1), Faults: new(0)},
}, {
	Name: "announces-unsynced", Workload: "register", Flags: map[string]string{"failover": "monitor"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Power},
	Anomalies: []string{"acted-before-sync", "id-reused"}, Within: 50,
	Doc:      "A restarted monitor announces a promotion that it had written, but not synced. After a power loss it promotes another node in the same term.",
	Explored: targets.Scope{Beyond: "it needs two failovers, and two crashes of the monitor between them"},
}, {
	Name: "no-truncate", Workload: "register", Flags: map[string]string{"failover": "monitor"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"no-truncate", "no-convergence"}, Within: 20, Clients: &targets.Symptom{Workload: "set", Flags: map[string]string{"sync": "quorum"}, Within: 20},
	Doc: "A replaced primary keeps entries that its successor lacks.",
}, {
	Name: "shows-too-early", Workload: "register", Flags: map[string]string{"failover": "monitor", "sync": "quorum"}, Under: []nemesis.Kind{nemesis.Kill},
	Anomalies: []string{"non-monotonic-read"}, Within: 1000, Clients: &targets.Symptom{Hidden: "Replicas may serve old values. That one has gone back shows only in the log index of its answers."},
	// Found by 43 of 5,000 seeds.
	Doc:      "A restarted replica assumes that clients had not seen its last 16 entries, since so many can be unacknowledged. If it then hears from a new primary, or receives a delayed message, it serves an older state than before.",
	Explored: targets.Scope{Beyond: "it needs two writes, a read, a restart and a read among four nodes"},
}}
