// Package causal declares causal broadcast: a node delivers a message only after all messages
// that may have caused it.
//
// It follows Birman, Schiper and Stephenson, "Lightweight causal and atomic group multicast",
// ACM Transactions on Computer Systems 9(3), 1991. Each message has a vector clock, and waits
// until the receiver has delivered everything in it. Package group has the code of the nodes.
// In the paper, a process that fails never returns. Here the clocks are on disk, as part of
// the log of messages, and so survive a restart.
//
// The nodes also serve a key-value store, whose writes are broadcasts.
//
// This package is part of torture's implementation, and is not meant for users.
package causal

import (
	"time"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/broadcast"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/group"
)

// Target declares causal broadcast to the harness: its nodes, workload, guarantee and planted
// bugs.
var Target = targets.Target{
	Name:   "causal",
	Doc:    "Causal broadcast: a node delivers a message only after all messages that its sender had delivered or sent before.",
	Source: "Birman, Schiper, Stephenson: Lightweight causal and atomic group multicast, ACM TOCS 9(3), 1991",
	Nodes:  []targets.Role{{Name: "member", Doc: "sends and delivers messages", Count: 5, Grows: true, Min: 2, New: group.NewCausal}},

	Messages:     group.Messages(),
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,

	Serves: []targets.Service{{Service: health.Service{Doc: "every request at a node that is up"}}},
	Workloads: []targets.Workload{group.Workload(func(p targets.Params) broadcast.Options {
		return broadcast.Options{Order: "causal", Progress: group.Progress(p)}
	}), registers()},

	Promises: []targets.Promise{{
		Workload: "broadcast", Under: targets.Misfortunes,
		Guarantee: "reliable causal broadcast: all nodes deliver all messages, each once, and after those that may have caused it",
	}, {
		Workload: "register", Under: targets.Misfortunes,
		Guarantee: "causal consistency of all keys together, for a client that stays at one node",
	}},
	Permits: []targets.Permit{
		{Anomaly: "total-order", Doc: "Nodes may deliver two messages in opposite order if neither sender knew the other's message."},
	},

	Bugs: []targets.Bug{{
		Name: "deliver-on-arrival", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Delay, nemesis.Loss}, Anomalies: []string{"causal-order"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc: "A node delivers messages as they arrive, and ignores their vector clocks.",
	}, {
		Name: "own-entry-missing", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Loss}, Anomalies: []string{"causal-order"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc: "The vector clock of a message lacks the entry of its sender. Nodes then do not notice that an earlier message of this sender is missing.",
	}, {
		Name: "compare-any", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Delay, nemesis.Loss}, Anomalies: []string{"causal-order"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc:      "A node delivers a message once it has one of those that caused it, instead of all.",
		Explored: targets.Scope{Ops: new(3), Faults: new(0)},
	}, {
		// Found by 4 of 500 seeds. A node must die between two writes, and a message that it had
		// delivered before must still be missing at another node after the restart.
		Name: "clock-written-apart", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Kill, nemesis.Loss}, Anomalies: []string{"causal-order"}, Within: 3000, Clients: &targets.Symptom{Within: 3000},
		Doc:      "A node stores which messages it has named before it stores the message that names them. After a crash in between, its next message does not name them.",
		Explored: targets.Scope{Ops: new(3)},
	}},

	Exploration: targets.Exploration{Unordered: group.Unordered},

	Uses: uses, Measures: measures,
}

// registers returns the workload register, which is judged by the model causal unless the user names
// another. The checker reads only what clients saw.
func registers() targets.Workload {
	w := targets.Registers(0)
	w.Model = func(targets.Params) string { return "causal" }
	return w
}
