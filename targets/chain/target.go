package chain

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/chain"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/timing"
)

// Target declares chain replication to the harness: its nodes, workloads, guarantees and
// planted bugs.
var Target = targets.Target{
	Name:   "chain",
	Doc:    "Chain replication: updates pass through a chain of nodes, and its tail or all of its nodes answer reads.",
	Source: "van Renesse and Schneider: Chain Replication for Supporting High Throughput and Availability, OSDI 2004; Terrace and Freedman: Object Storage on CRAQ, USENIX ATC 2009",
	Nodes: []targets.Role{
		{Name: "configuration", Doc: "defines which nodes form the chain", Count: 1, New: NewConfiguration},
		{Name: "replica", Doc: "is in the chain, or copies the log to join it", Count: 5, Grows: true, Min: 2, Plays: []string{"head", "middle", "tail", "spare"}, New: New},
	},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("reads", "nodes that answer reads; with craq, all nodes of the chain do", "tail", "craq"),
		targets.Bool("leases", "answer reads under a lease, instead of asking the configuration node each time whether the node is still in the chain", false),
	},
	Route:        route,
	Faults:       faults,
	Admin:        []nemesis.Admin{{F: replace, Role: "replica", Doc: "replaces a healthy node by its successor; it joins the chain again behind the tail"}},
	BriefRestart: failAfter,
	WriteAhead:   true,
	Primary:      "head",

	Serves: []targets.Service{{Service: health.Service{
		Doc: "every request at a replica in contact with the configuration node and a majority that includes the head or a middle node, unless the configuration node bridges a partition", At: []string{"replica"},
		Needs: map[string]string{"configuration": "all", "replica": "majority"}, Partial: "appointed", Settles: spliceTime,
		Plays: []string{"head", "middle"}, // a spare lacks committed updates, and so may a new tail
	}}},
	Answers: []string{"mismatch", notData},
	Workloads: []targets.Workload{
		chained(targets.Registers(100)), chained(targets.CAS(20)), chained(targets.Set(0.1)),
		chained(targets.Appends(gen.Uniform(5), 100)),
	},
	Promises: slices.Concat(
		promises("register", "linearizable per key"),
		promises("cas", "linearizable per key"),
		promises("set", "linearizable"),
		promises("append", "each list is strict-serializable"),
	),
	Permits: []targets.Permit{
		{Anomaly: "stale-read", When: leased, Under: []nemesis.Kind{nemesis.Clock}, Doc: "If clocks drift apart by more than a lease allows, a node that has left the chain may serve old values for a while."},
		{Anomaly: "stale-epoch-answer", When: leased, Under: []nemesis.Kind{nemesis.Clock}, Doc: "If clocks drift apart by more than a lease allows, a node that has left the chain may answer reads. This counts even if its values are still the latest."},
		{Anomaly: "overlapping-leases", When: leased, Under: []nemesis.Kind{nemesis.Clock}, Doc: "If clocks drift apart by more than a lease allows, a node may leave the chain before its lease ends."},
	},
	Compared: []map[string]string{{"reads": "craq"}},
	Exploration: targets.Exploration{
		Limits:      []string{"Nodes read their clocks, so no search is exhaustive."},
		Unordered:   []string{"role"},
		CommonClock: []map[string]string{{}},
	},

	Bugs:     bugs,
	Uses:     uses,
	Measures: measures,
}

// faults are the faults with which the target can be run: accidents, and requests of an
// administrator to replace a node.
var faults = slices.Concat(targets.Misfortunes, []nemesis.Kind{nemesis.Maintenance})

// spliceTime is the time in which the configuration node removes silent nodes from the
// chain, and the others complete what was in flight.
const spliceTime = 4 * time.Second

// leased is the setting with which nodes answer reads under a lease. The guarantees then
// depend on clocks.
var leased = map[string]string{"leases": "true"}

// promises returns the guarantees of a workload, with and without leases. The argument
// guarantee describes its results, such as "linearizable".
func promises(workload, guarantee string) []targets.Promise {
	guarantee += "; a node's log is always a prefix of its predecessor's"
	exact := slices.DeleteFunc(slices.Clone(faults), func(k nemesis.Kind) bool { return k == nemesis.Clock })
	return []targets.Promise{
		{Workload: workload, Guarantee: guarantee, When: map[string]string{"leases": "false"}, Under: faults},
		{Workload: workload, Guarantee: guarantee, When: leased, Under: exact},
	}
}

// chained adapts workload w to this target. It adds the checker of chain replication, and
// expects the configuration node to reject operations.
func chained(w targets.Workload) targets.Workload {
	final := w.Final
	w.Menu = w.Menu.At("replica")
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		all := final(p, node)
		if p.Cast.Is(node, "configuration") {
			all = all[:1]
			all[0].Refusal = notData
		}
		return all
	}
	return w.Beside(func(p targets.Params) checker.Checker {
		// A node learns the chain, copies the log, and then asks to join: three exchanges, each repeated in every tick.
		o := chain.Options{Reads: p.Options.Flag("reads"), Rejoin: p.Recovery, Progress: 3 * timing.Pull(tick, 1)}
		if p.Options.Flag("leases") == "true" {
			o.Lease = leaseSpan
		}
		return chain.Check(o)
	})
}

// turn is the time after which a client changes to the next replica. No client timeout is
// a multiple of it. Otherwise a client could get to the same silent replica after each
// timeout.
const turn = 700 * time.Millisecond

// route lets each client visit the replicas in turn. If clients changed only after a
// timeout, all of them would end at replicas that reject operations at once.
func route(p targets.Params) gen.Route {
	replicas := p.Cast.Of("replica")
	return func(ctx gen.Context, op gen.Op) string {
		return replicas[(int(op.Process)+int(ctx.Time.Duration()/turn))%len(replicas)]
	}
}

var bugs = []targets.Bug{{
	Name: "read-at-head", Workload: "register", Anomalies: []string{"answer-not-at-tail"}, Within: 5, Clients: &targets.Symptom{Within: 10},
	Doc: "Reads go to the head, which learns late which updates have reached the tail.",
}, {
	Name: "ack-at-head", Workload: "register", Anomalies: []string{"ack-before-tail"}, Within: 5, Clients: &targets.Symptom{Within: 10},
	Doc: "The head acknowledges its own clients' writes before the other nodes have them.",
}, {
	Name: "no-epoch-fence", Workload: "register", Under: []nemesis.Kind{nemesis.Partition}, Anomalies: []string{"stale-epoch-answer"}, Within: 20, Clients: &targets.Symptom{Within: 20},
	Doc: "A node answers reads without verifying that it is still in the chain.",
}, {
	Name: "drop-inflight-on-splice", Workload: "register", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"lost-inflight"}, Within: 10, Clients: &targets.Symptom{Within: 20},
	Doc:      "Updates in flight to a failed node never reach the next one. Once the chain has changed, nodes no longer notice missing updates.",
	Explored: targets.Scope{Nodes: 4, Ops: new(1), Faults: new(0)},
}, {
	Name: "apply-out-of-order", Workload: "register", Under: []nemesis.Kind{nemesis.Reorder}, Anomalies: []string{"gap", "update-propagation"}, Within: 5, Clients: &targets.Symptom{Within: 10},
	Doc: "A node applies updates in order of arrival, and skips late ones.",
}, {
	Name: "craq-serves-dirty", Workload: "register", Flags: map[string]string{"reads": "craq"}, Anomalies: []string{"dirty-answer"}, Within: 5, Clients: &targets.Symptom{Within: 10},
	Doc: "A node answers reads with updates that the tail does not have yet.",
}, {
	Name: "ack-before-sync", Workload: "register", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"update-propagation", "ack-before-tail"}, Within: 10, Clients: &targets.Symptom{Within: 50},
	Doc: "A node passes on updates before they are durable. After a power loss, its successors have updates that it lacks.",
}, {
	Name: "retry-applies-twice", Workload: "append", Under: []nemesis.Kind{nemesis.Partition, nemesis.Loss}, Anomalies: []string{"applied-twice", "duplicate-elements"}, Within: 10, Clients: &targets.Symptom{Within: 10},
	Doc: "The head applies an update twice if another node forwards it again after a timeout.",
}, {
	Name: "keeps-old-log", Workload: "register", Under: []nemesis.Kind{nemesis.Partition}, Anomalies: []string{"update-propagation", "ack-before-tail"}, Within: 20, Clients: &targets.Symptom{Within: 20},
	Doc: "A node that has left the chain keeps updates that no other node may have, and rejoins with them.",
}, {
	Name: "complete-too-soon", Workload: "register", Under: []nemesis.Kind{nemesis.Kill, nemesis.Delay}, Anomalies: []string{"stale-read"}, Within: 20, Clients: &targets.Symptom{Within: 20},
	Doc:      "A new tail answers reads before it has the updates that were committed since it copied the log.",
	Explored: targets.Scope{Beyond: "a node must leave the chain, copy the log and join again"},
}, {
	Name: "short-grace", Workload: "register", Flags: leased, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"lease-forgotten", "overlapping-leases", "stale-epoch-answer", "stale-read"}, Within: 50, Clients: &targets.Symptom{Flags: map[string]string{"reads": "craq"}, Within: 500},
	Doc:      "A restarted configuration node does not wait until old leases have expired. It removes an isolated node that still answers reads.",
	Explored: targets.Scope{Ops: new(0)},
}, {
	Name: "evicts-at-once", Workload: "register", Flags: leased, Under: []nemesis.Kind{nemesis.Partition},
	Anomalies: []string{"overlapping-leases", "stale-epoch-answer", "stale-read"}, Within: 50, Clients: &targets.Symptom{Within: 100},
	Doc:      "The configuration node removes a node as soon as a neighbour reports it, even if the node still holds a lease.",
	Explored: targets.Scope{Ops: new(0), Faults: new(0)},
}, {
	Name: "replaces-at-once", Workload: "register", Flags: map[string]string{"leases": "true", "reads": "craq"}, Under: []nemesis.Kind{nemesis.Maintenance, nemesis.Partition},
	Anomalies: []string{"overlapping-leases", "stale-epoch-answer", "stale-read"}, Within: 50, Clients: &targets.Symptom{Within: 100},
	Doc:      "An administrator replaces a node that still holds a lease. Until the node learns of it, it answers reads without the latest writes.",
	Explored: targets.Scope{Beyond: "it needs an administrator who replaces a node"},
}}
