package total

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/broadcast"
	"github.com/torture-harness/torture/checker/pattern/raft"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/group"
	consensus "github.com/torture-harness/torture/targets/raft"
)

// Target declares total order broadcast to the harness: its nodes, workload, guarantee
// and planted bugs.
var Target = targets.Target{
	Name:   "total",
	Doc:    "Total order broadcast: a sequencer numbers the messages, and all nodes deliver them in this order.",
	Source: "Défago, Schiper, Urbán: Total order broadcast and multicast algorithms, ACM Computing Surveys 36(4), 2004",
	Nodes: []targets.Role{
		{Name: "sequencer", Doc: "numbers the messages", Count: 1, New: New},
		{Name: "member", Doc: "sends and delivers messages", Count: 4, Grows: true, Plays: []string{"sequencer"}, New: New},
	},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("order", "what orders the messages: a fixed node, a sequencer that another node replaces if it fails, or consensus with Raft", "fixed", "sequencer", "raft"),
	},
	Traffic:      targets.Traffic{PerOperation: 4, PerSecond: 40}, // about three times the measured maximum
	Traffics:     []targets.FlaggedTraffic{{Traffic: consensus.Target.Traffic, When: agreed}},
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node takes over after a shorter silence
	WriteAhead:   true,
	Lazy:         consensus.Lazy,
	Primary:      "sequencer",

	Serves: []targets.Service{
		{Service: health.Service{Doc: "reads at every node that is up", Ops: []string{"read"}}},
		{Service: health.Service{Doc: "broadcasts at every node in contact with the sequencer", Ops: []string{"broadcast"}, Needs: map[string]string{"sequencer": "all"}, Partial: "direct", Settles: time.Second}, When: fixed},
		// The sequencer has no Pre-Vote, so two minority nodes that hear each other would start elections for ever.
		{Service: withMajority("deaf", "except under bridges, or if several deaf nodes hear each other"), When: replaced},
		{Service: withMajority("elected", "unless the leader may be a node that it does not reach"), When: agreed},
	},
	Workloads: []targets.Workload{{
		Name: "broadcast",
		Doc:  "broadcasts of numbers, and sometimes a read of all messages that a node has delivered",
		Ops:  func(targets.Params) gen.Generator { return gen.Broadcasts(0.05) },
		Menu: targets.WriteOrRead("broadcast"),
		Final: func(targets.Params, string) []targets.FinalOp {
			return []targets.FinalOp{{Op: gen.Op{F: "read"}}}
		},
		Checker: func(p targets.Params) checker.Checker {
			own := broadcast.Check(broadcast.Options{Order: "total", Acks: true})
			if p.Options.Flag("order") == "raft" {
				return checker.All("broadcast", own, raft.Check(raft.Options{Recovery: p.Recovery}))
			}
			return own
		},
		Grows: true,
	}},

	Promises: []targets.Promise{{
		Workload:  "broadcast",
		Guarantee: "uniform total order broadcast: all nodes deliver the same messages in the same order, each once; no acknowledged message is lost",
		Under:     targets.Misfortunes,
	}},

	Bugs: []targets.Bug{{
		Name: "deliver-gap", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Partition, nemesis.Kill}, Anomalies: []string{"order-gap"}, Within: 20,
		Doc: "A node that misses a message delivers the next one. Its log then differs from the others'.",
	}, {
		Name: "local-first", Workload: "broadcast", Anomalies: []string{"total-order"}, Within: 5,
		Doc: "A node delivers its own messages at once, before they have a number. Its order then differs from the others'.",
	}, {
		Name: "sequencer-reuses-numbers", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"id-reused", "durability-lost", "total-order"}, Within: 50,
		Doc: "The sequencer stores assigned numbers too late. After a crash it assigns the last of them to other messages.",
	}, {
		Name: "two-sequencers", Workload: "broadcast", Flags: replaced, Under: []nemesis.Kind{nemesis.Partition}, Anomalies: []string{"total-order", "id-reused", "order-gap"}, Within: 100,
		Doc:      "A node that has agreed to a new sequencer still stores the numbers of the old one.",
		Explored: targets.Scope{Faults: new(0)},
	}, {
		Name: "longest-log", Workload: "broadcast", Flags: replaced, Under: []nemesis.Kind{nemesis.Partition, nemesis.Kill}, Anomalies: []string{"total-order", "id-reused", "order-gap"}, Within: 3000,
		Doc:      "A new sequencer continues with the longest log, instead of the one of the latest epoch. It then replaces messages that other nodes have delivered.",
		Explored: targets.Scope{Beyond: "it needs three sequencers with different logs"},
	}, {
		Name: "resends-delivered", Workload: "broadcast", Flags: replaced, Under: []nemesis.Kind{nemesis.Kill, nemesis.Loss}, Anomalies: []string{"applied-twice", "duplicate-delivery"}, Within: 100,
		Doc:      "A new sequencer knows only messages that were delivered since its takeover. If a node sends an earlier one again, it gets a second number.",
		Explored: targets.Scope{Ops: new(1), Faults: new(0)},
	}, {
		Name: "epoch-before-log", Workload: "broadcast", Flags: replaced, Under: []nemesis.Kind{nemesis.Partition, nemesis.Kill}, Anomalies: []string{"total-order", "id-reused", "order-gap"}, Within: 3000,
		Doc: "A node stores the epoch of a new sequencer before it has the log of this epoch. Until then, its old log looks like the latest.",
	}, {
		Name: "ack-before-write", Workload: "broadcast", Flags: replaced, Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition}, Anomalies: []string{"total-order", "id-reused", "order-gap"}, Within: 200,
		Doc:      "A node acknowledges the sequencer's log before it is on disk. If it restarts, a new sequencer may not learn of messages that were delivered.",
		Explored: targets.Scope{Beyond: "it needs a crash, a takeover and a second message at the same place"},
	}},

	Exploration: targets.Exploration{
		Limits:     []string{"With --order sequencer or raft, epochs grow without end and timeouts are fixed, so no search is exhaustive."},
		Unordered:  group.Unordered,
		FixedDraws: append([]string{"patience"}, consensus.Target.Exploration.FixedDraws...),
		Opaque:     consensus.Target.Exploration.Opaque,
	},

	Uses: uses, Measures: measures,
}

// withMajority is what nodes serve if another node can replace the sequencer. The exception
// names the partial partitions under which they do not.
func withMajority(partial, exception string) health.Service {
	return health.Service{
		Doc: "broadcasts at every node in contact with a majority, " + exception,
		Ops: []string{"broadcast"}, Needs: map[string]string{"sequencer+member": "majority"}, Partial: partial, Settles: 5 * time.Second,
	}
}

// These are the settings of the flag order. With fixed, no node replaces the sequencer. With
// agreed, it is the leader of a Raft group.
var (
	fixed    = map[string]string{"order": "fixed"}
	replaced = map[string]string{"order": "sequencer"}
	agreed   = map[string]string{"order": "raft"}
)
