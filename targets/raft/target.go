package raft

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/pattern/raft"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Target declares consensus with etcd's Raft library to the harness: its nodes,
// workloads, guarantees and planted bugs.
var Target = targets.Target{
	Name:   "raft",
	Doc:    "Consensus: etcd's Raft library replicates registers, a set and lists.",
	Source: "Ongaro and Ousterhout: In Search of an Understandable Consensus Algorithm, USENIX ATC 2014",
	Nodes: []targets.Role{{
		Name: "voter", Doc: "votes, and leads if elected", Count: 5, Grows: true,
		Plays: []string{"leader", "candidate", "follower"}, New: New,
	}},

	Messages: Messages,
	// A node sends an operation at most five times before it forgets it. Each time costs it
	// at most four messages: a heartbeat or append with its answer, and another append with
	// its answer for a follower that is behind. Each second has ten heartbeats, with leases
	// twenty. If links duplicate half of their messages and all followers are behind, two
	// messages become eight.
	Traffic: targets.Traffic{PerOperation: 20, PerSecond: 140},
	Flags: []targets.Flag{
		targets.Enum("reads", "how reads become linearizable; through the log, with a read index, or with the leader's lease", "log", "index", "lease"),
		targets.Int("snapshot-every", "log entries between two snapshots, each of which compacts the log", 200, 1, 1_000_000, 20, 50, 1000, 10000),
		targets.Bool("pre-vote", "ask other nodes whether an election could be won before starting it", true),
	},

	Faults:       nemesis.Kinds,
	BriefRestart: electionTicks * tick,
	WriteAhead:   true,
	Lazy:         Lazy,
	Primary:      "leader",
	Admin: []nemesis.Admin{
		{F: Leave, Undo: Join, Leaves: true, Doc: "removes a node from the group, if enough remain"},
		{F: Transfer, Doc: "transfers the leadership to a node"},
	},
	Members: Members,

	Serves: []targets.Service{
		{When: map[string]string{"pre-vote": "true"}, Service: withMajority("elected")},
		{When: map[string]string{"pre-vote": "false"}, Service: withMajority("")},
	},
	Answers: []string{"mismatch"},
	Workloads: []targets.Workload{
		targets.Registers(0).Beside(properties),
		targets.CAS(40).Beside(properties),
		targets.Set(0.1).Beside(func(targets.Params) checker.Checker { return object.Set() }).Beside(properties),
		targets.Transactions(gen.Uniform(5), 100).Beside(properties),
	},
	Promises: slices.Concat(
		promises("register", "linearizable per key"),
		promises("cas", "linearizable per key"),
		promises("set", "linearizable"),
		promises("append", "transactions are strictly serializable"),
	),
	Permits: []targets.Permit{{
		Anomaly: "stale-read",
		Doc:     "If clocks drift apart by more than a lease allows, a replaced leader may serve old values for a while.",
		When:    map[string]string{"reads": "lease"},
		Under:   []nemesis.Kind{nemesis.Clock},
	}, {
		Anomaly: "overlapping-leases",
		Doc:     "If clocks drift apart by more than a lease allows, a replaced leader may still have one when its successor is elected.",
		When:    map[string]string{"reads": "lease"},
		Under:   []nemesis.Kind{nemesis.Clock},
	}},
	Exploration: targets.Exploration{
		Unordered:   []string{"role", "vote", "voted", "append", "apply", "snapshot", "crash", "restart"},
		CommonClock: []map[string]string{{"reads": "lease"}},
		Limits: []string{
			"Terms grow without end, so no search is exhaustive.",
			"Election timeouts are fixed. With --reads lease, the same nodes therefore always time out first.",
		},
		FixedDraws: []string{"tick", "entropy"},
		Opaque: map[string]string{
			"func()":                     "the library's tick function, which captures only the node's own state",
			"raft.stepFunc":              "the library's step function of a follower, candidate or leader",
			"raft.inMemStorageCallStats": "counters for the library's tests",
			"impl.MessageState":          "protobuf's way from a message to its type",
			"sync.Mutex":                 "no other goroutine takes the lock of the library's storage",
		},
	},

	Bugs: bugs,
	Uses: uses, Measures: measures,
}

// properties returns the checker of Raft's own invariants.
func properties(p targets.Params) checker.Checker {
	o := raft.Options{Recovery: p.Recovery}
	if p.Options.Flag("reads") == "lease" {
		o.Lease = leaseSpan
	}
	return raft.Check(o)
}

// promises returns the guarantees of a workload for each value of the flag reads. The
// argument guarantee describes them, such as "linearizable". With reads=lease, they do
// not hold under clock faults.
func promises(workload, guarantee string) (all []targets.Promise) {
	for _, reads := range []string{"log", "index", "lease"} {
		under := nemesis.Kinds
		if reads == "lease" {
			under = slices.DeleteFunc(slices.Clone(under), func(k nemesis.Kind) bool { return k == nemesis.Clock })
		}
		all = append(all, targets.Promise{
			Workload: workload, Guarantee: guarantee, When: map[string]string{"reads": reads}, Under: under,
		})
	}
	return all
}

var bugs = []targets.Bug{{
	Name: "local-reads", Workload: "register", Under: []nemesis.Kind{nemesis.Partition}, Anomalies: []string{"stale-read"}, Within: 10, Clients: &targets.Symptom{Within: 10},
	Doc: "Every node answers reads from its own state, which may lack writes that others have acknowledged.",
}, {
	Name: "ack-before-sync", Workload: "register", Under: []nemesis.Kind{nemesis.Power},
	Anomalies: []string{"minority-elected", "durability-lost", "committed-truncated", "leader-completeness", "nonlinearizable", "stale-read"}, Within: 10, Clients: &targets.Symptom{Within: 50},
	Doc: "Entries and votes are acknowledged before they are synced. A power loss undoes them.",
}, {
	Name: "vote-not-persisted", Workload: "register", Flags: map[string]string{"pre-vote": "false"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"durability-lost", "term-regressed", "double-vote", "two-leaders-in-term"}, Within: 10, Clients: &targets.Symptom{Hidden: "A double vote harms clients only if both leaders of the term commit entries. Fewer than one run in 900 gets there."},
	Doc: "Term and vote are in memory only. After a restart, a node can vote for a second candidate in the same term.",
}, {
	Name: "ack-before-commit", Workload: "register", Under: []nemesis.Kind{nemesis.Partition}, Anomalies: []string{"early-ack", "nonlinearizable", "stale-read"}, Within: 10, Clients: &targets.Symptom{Within: 20},
	Doc: "The leader acknowledges a write once it is in its own log. If the leader is isolated, its successor overwrites the write.",
}, {
	Name: "snapshot-drops-keys", Workload: "register", Flags: map[string]string{"snapshot-every": "20"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"state-machine-safety", "nonlinearizable", "stale-read"}, Within: 20, Clients: &targets.Symptom{Within: 20},
	Doc:      "A snapshot lacks every second register. A node that starts from it lacks them too.",
	Explored: targets.Scope{Ops: new(1), Workload: "append", Flags: map[string]string{"snapshot-every": "3"}},
}, {
	Name: "retry-applies-twice", Workload: "append", Under: []nemesis.Kind{nemesis.Partition, nemesis.Loss}, Anomalies: []string{"applied-twice", "duplicate-elements"}, Within: 10, Clients: &targets.Symptom{Within: 20},
	Doc: "A command that a retry has put into the log twice is applied twice.",
}, {
	Name: "read-index-skips-quorum", Workload: "register", Flags: map[string]string{"reads": "index"}, Under: []nemesis.Kind{nemesis.Partition},
	Anomalies: []string{"stale-read"}, Within: 50, Clients: &targets.Symptom{Within: 50},
	Doc:      "The leader gives out a read index without asking a quorum. An isolated leader then serves old values.",
	Explored: targets.Scope{Beyond: "it needs a second election and a commit before the read"},
}, {
	Name: "lease-by-ticks", Workload: "register", Flags: map[string]string{"reads": "lease"}, Under: []nemesis.Kind{nemesis.Partition},
	Anomalies: []string{"overlapping-leases", "stale-read"}, Within: 50, Clients: &targets.Symptom{Within: 100},
	Doc:      "Reads rely on the library's own lease, which can last longer than an election. An isolated leader then serves old values.",
	Explored: targets.Scope{Ops: new(0), Faults: new(0)},
}, {
	Name: "lease-outlives-transfer", Workload: "register", Flags: map[string]string{"reads": "lease"}, Under: []nemesis.Kind{nemesis.Maintenance, nemesis.Delay},
	Anomalies: []string{"overlapping-leases", "stale-read"}, Within: 20, Clients: &targets.Symptom{Within: 200},
	Doc:      "A leader keeps its lease after it transfers the leadership. It serves old values until it hears from its successor.",
	Explored: targets.Scope{Beyond: "it needs an administrator who transfers the leadership"},
}, {
	Name: "forgets-lease", Workload: "register", Flags: map[string]string{"reads": "lease"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition},
	Anomalies: []string{"lease-forgotten", "overlapping-leases", "stale-read"}, Within: 50,
	Doc:      "A restarted node forgets that it may have confirmed a lease, and votes at once. The old leader may still serve reads.",
	Explored: targets.Scope{Ops: new(0)},
}, {
	Name: "fractured-read", Workload: "append", Anomalies: []string{"fractured-read"}, Within: 10, Clients: &targets.Symptom{Within: 10},
	Doc: "A read-only transaction reads one list at a time, and the node applies entries in between. It can return only some of another transaction's appends.",
}, {
	Name: "misses-own-append", Workload: "append", Anomalies: []string{"internal"}, Within: 5, Clients: &targets.Symptom{Within: 5},
	Doc: "A transaction buffers its appends until its end, and its reads bypass the buffer.",
}}

// withMajority returns what nodes serve during faults. partial is its health.Service.Partial.
func withMajority(partial string) health.Service {
	return health.Service{
		Doc:   "every request at a node in contact with a majority; under one-way cuts and bridges only with Pre-Vote, and if the node reaches every possible leader",
		Needs: map[string]string{"voter": "majority"}, Partial: partial, Settles: 4 * time.Second, // for several elections
	}
}
