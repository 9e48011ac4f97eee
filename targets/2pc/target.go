package twophase

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/commit"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/timing"
	"github.com/torture-harness/torture/targets/shard"
)

// Target declares two-phase commit to the harness: its nodes, workloads, guarantees and
// planted bugs.
var Target = targets.Target{
	Name:   "2pc",
	Doc:    "Two-phase commit: coordinators execute transactions at several participants, atomically.",
	Source: "Mohan, Lindsay and Obermarck: Transaction management in the R* distributed database management system, ACM TODS 11(4), 1986",
	Nodes: []targets.Role{
		{Name: "configuration", Doc: "keeps the map of shards and participants, and changes it", Count: 1, When: moving, New: shard.New("range", "configuration")},
		{Name: "coordinator", Doc: "takes clients' requests, and decides the outcome of their transactions", Count: 2, New: NewCoordinator},
		{Name: "participant", Doc: "has a part of the data, locks it for transactions, and votes; wound-wait resolves deadlocks", Count: 3, Grows: true, Min: 2, New: NewParticipant},
	},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("participants", "nodes that have the data: own have fixed parts of it; shard-range are owners as in that target, between which keys move", "own", "shard-range"),
	},
	Route:        route,
	Faults:       withMoves,
	Admin:        admin(),
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,
	Lazy:         lazy,
	Primary:      "coordinator",

	// Requests do not show which participants they need. So these are judged while all nodes are
	// in contact. The checker atomic-commit judges the others, by the records of locks.
	Serves: []targets.Service{{Service: health.Service{
		Doc: "every transaction whose participants are in contact with the coordinator, unless another has its locks for long", At: []string{"coordinator"},
		Needs: map[string]string{"coordinator": "all", "participant": "all"}, Answers: []string{tooLate}, Settles: time.Second,
	}}},
	Answers: []string{overdrawn},
	Workloads: []targets.Workload{
		coordinated(targets.Transactions(gen.Uniform(5), 100)),
		coordinated(targets.Bank(targets.BankOptions{Accounts: accounts, Opening: opening, Most: 5})),
	},
	Promises: slices.Concat(
		promises("append", "transactions are strictly serializable"),
		promises("bank", "the sum of all balances stays the same"),
	),
	Permits: []targets.Permit{
		{Anomaly: "blocked", Doc: "A participant that has voted yes keeps its locks until the coordinator tells it the outcome, even if that is down for long."},
	},
	Exploration: targets.Exploration{
		Limits: []string{
			"Nodes read their clocks, and each late copy of a request to execute gets a new ticket, so no search is exhaustive.",
			"Whether transactions are refused without need is judged only over many of them, and not here.",
		},
		Unordered: []string{"begin", "wait", "locked", "vote", "decide", "apply", "role", "crash", "restart"},
	},

	Bugs:     bugs,
	Uses:     uses,
	Measures: measures,
}

// fixed and moving are the settings with which keys have fixed participants, or can move.
var (
	fixed  = map[string]string{"participants": "own"}
	moving = map[string]string{"participants": "shard-range"}
)

// withMoves are the faults with which the target can be run: accidents, and requests of an
// administrator to move keys.
var withMoves = slices.Concat(targets.Misfortunes, []nemesis.Kind{nemesis.Maintenance})

// admin returns the operations by which an administrator moves keys, as in the target
// shard-range.
func admin() (all []nemesis.Admin) {
	for _, a := range shard.Range.Admin {
		if a.Role = "participant"; !a.Leaves {
			all = append(all, a)
		}
	}
	return all
}

// promises returns the guarantees of a workload, with fixed participants and with moving keys.
// The argument guarantee describes its results.
func promises(workload, guarantee string) []targets.Promise {
	guarantee += "; all participants of a transaction commit, or none; no decision is reversed"
	return []targets.Promise{
		{Workload: workload, Guarantee: guarantee, When: fixed, Under: targets.Misfortunes},
		{Workload: workload, Guarantee: guarantee + ", also while keys move", When: moving, Under: withMoves},
	}
}

var bugs = []targets.Bug{{
	Name: "forget-prepared", Workload: "append", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"AC5-undecided"}, Within: 10, Clients: &targets.Symptom{Within: 50},
	Doc:      "A restarted participant has forgotten the transactions that it had voted for. It acknowledges their commits without their changes.",
	Explored: targets.Scope{Ops: new(1)},
}, {
	Name: "decide-before-log", Workload: "append", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"answer-before-decision", "AC1-disagreement"}, Within: 5, Clients: &targets.Symptom{Within: 100},
	Doc: "The coordinator tells clients and participants of a commit before it is durable. After a power loss it presumes an abort.",
}, {
	Name: "resends-unsynced", Workload: "append", Under: []nemesis.Kind{nemesis.Kill, nemesis.Power},
	Anomalies: []string{"commit-before-decision", "AC1-disagreement"}, Within: 50,
	Doc:      "A restarted coordinator tells participants of commits that it had written, but not synced. After a power loss it presumes an abort.",
	Explored: targets.Scope{Ops: new(1), Faults: new(2)},
}, {
	Name: "done-before-sync", Workload: "append", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"acted-before-sync", "early-release", "AC1-disagreement"}, Within: 5,
	Doc:      "A participant acknowledges a commit before it is durable, and the coordinator forgets the transaction. After a power loss the participant is told to abort.",
	Explored: targets.Scope{Ops: new(1)},
}, {
	Name: "commit-on-timeout", Workload: "append", Under: []nemesis.Kind{nemesis.Partition}, Anomalies: []string{"AC3-commit-without-unanimity"}, Within: 20, Clients: &targets.Symptom{Within: 10},
	Doc: "The coordinator takes a missing vote for a yes.",
}, {
	Name: "abort-after-yes", Workload: "append", Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition}, Anomalies: []string{"AC1-disagreement"}, Within: 20, Clients: &targets.Symptom{Within: 10},
	Doc:      "A participant that has voted yes aborts the transaction if it hears nothing for a while.",
	Explored: targets.Scope{Ops: new(1), Faults: new(0)},
}, {
	Name: "release-locks-at-prepare", Workload: "append", Anomalies: []string{"early-release", "G-single-item", "lost-update"}, Within: 5, Clients: &targets.Symptom{Within: 5},
	Doc: "A participant releases its locks when it votes, before it knows the decision.",
}, {
	Name: "partial-commit", Workload: "append", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"partial-commit"}, Within: 10, Clients: &targets.Symptom{Within: 50},
	Doc:      "A participant that restarts between its vote and the decision still has the locks of the transaction, but not its changes.",
	Explored: targets.Scope{Ops: new(1)},
}, {
	Name: "finished-stays-prepared", Workload: "append", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"AC2-reversed"}, Within: 100, Clients: &targets.Symptom{Hidden: "The transaction has already taken effect when the participant aborts it, and this is not undone."},
	Doc:      "A participant removes a finished transaction from its list of prepared ones in a separate step. After a power loss it is prepared again, and aborted.",
	Explored: targets.Scope{Ops: new(1)},
}, {
	Name: "older-waits", Workload: "append", Anomalies: []string{"deadlock"}, Within: 10,
	Doc: "An older transaction waits for a younger one that has its lock, instead of aborting it. Both may then wait for each other.",
}, {
	Name: "refuses-all", Workload: "append", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"unavailable"}, Within: 20,
	Doc:      "While a participant is down, coordinators refuse all transactions, also those that do not need it.",
	Explored: targets.Scope{Beyond: "a refusal counts only as one of five, in a partition that the history shows"},
}, {
	Name: "moves-locked-keys", Workload: "append", Flags: moving, Under: []nemesis.Kind{nemesis.Maintenance}, Anomalies: []string{"lost-append", "G-single-item", "G-single-item-realtime", "lost-update"}, Within: 50, Clients: &targets.Symptom{Within: 50},
	Doc:      "A participant hands over keys that a transaction has locked. The new owner does not get the changes of that transaction.",
	Explored: targets.Scope{Beyond: "it needs an administrator who moves keys"},
}, {
	// Found by 1 of 1,500 seeds.
	Name: "ignores-tickets", Workload: "append", Under: []nemesis.Kind{nemesis.Duplicate, nemesis.Reorder, nemesis.Delay, nemesis.Kill}, Anomalies: []string{"applied-twice", "AC2-reversed"}, Within: 3000, Clients: &targets.Symptom{Within: 3000},
	Doc:      "A participant does not notice that a request to prepare is about an earlier execution of the transaction. It votes again on a finished transaction. The transaction takes effect twice, or the participant aborts it, since the coordinator has forgotten it.",
	Explored: targets.Scope{Ops: new(1), Faults: new(0)},
}}

// coordinated adapts workload w to this target. It adds the checker of atomic commitment, and
// the operation final, by which a node lists its unfinished transactions.
func coordinated(w targets.Workload) targets.Workload {
	ops, final, clients := w.Ops, w.Final, w.Clients
	w.Ops = func(p targets.Params) gen.Generator {
		if sharded(p.Options) {
			return gen.Map(spread, ops(p))
		}
		return ops(p)
	}
	w.Menu = w.Menu.At("coordinator").Map(func(p targets.Params, op gen.Op) gen.Op {
		if sharded(p.Options) {
			return spread(op)
		}
		return op
	})
	w.MinOps = targets.MinOps{Sim: 20} // a transaction needs all its participants, so few succeed during faults
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		all := []targets.FinalOp{{Op: gen.Op{F: "final"}}}
		if p.Cast.Is(node, "coordinator") {
			all = append(final(p, node), all...)
		}
		for i := range all {
			if sharded(p.Options) {
				all[i].Op = spread(all[i].Op)
			}
		}
		return all
	}
	w.Clients = func(p targets.Params) checker.Checker { return checker.Without("final", clients(p)) }
	w.Checker = w.Clients
	return w.Beside(func(p targets.Params) checker.Checker {
		return commit.Check(commit.Options{
			Patience: min(lockTime, voteTime), Bound: p.Recovery / 2, PreventsDeadlocks: true,
			Progress: lockTime + voteTime + timing.Pull(tick, 1), // each heartbeat of a participant asks for the outcome
			Answers:  []string{overdrawn, tooLate}, Expired: tooLate, Overdrawn: overdrawn, Opening: opening,
		})
	})
}

// spread changes the keys of a transaction so that neighbouring ones belong to different
// shards.
func spread(op gen.Op) gen.Op {
	var steps [][]json.RawMessage
	if op.F != "txn" || json.Unmarshal(op.Value, &steps) != nil {
		return op
	}
	for _, s := range steps {
		n, _ := strconv.Atoi(string(s[1]))
		s[1] = histories.Encode(n%5*600_000 + n/5)
	}
	op.Value = histories.Encode(steps)
	return op
}

// route divides the clients among the coordinators.
func route(p targets.Params) gen.Route {
	coordinators := p.Cast.Of("coordinator")
	return func(_ gen.Context, op gen.Op) string { return coordinators[int(op.Process)%len(coordinators)] }
}
