package fifo

import (
	"time"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/broadcast"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/group"
)

// Target declares FIFO broadcast to the harness: its nodes, workload, guarantees and planted
// bugs.
var Target = targets.Target{
	Name:   "fifo",
	Doc:    "FIFO broadcast: all nodes deliver the messages of each sender in the order in which it sent them.",
	Source: "Hadzilacos and Toueg: A modular approach to fault-tolerant broadcasts and related problems, Cornell TR 94-1425, 1994",
	Nodes:  []targets.Role{{Name: "member", Doc: "sends and delivers messages", Count: 5, Grows: true, Min: 2, New: New}},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("by", "what keeps the order: numbers that nodes check, or TCP connections alone", "numbers", "tcp"),
	},
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,

	Serves: []targets.Service{{Service: health.Service{Doc: "every request at a node that is up"}}},
	Workloads: []targets.Workload{group.Workload(func(p targets.Params) broadcast.Options {
		if p.Options.Flag("by") == "tcp" { // within patience, a connection carries its next message or ends
			return broadcast.Options{Order: "fifo", Connections: true, Patience: patience, Progress: patience + 2*tick}
		}
		return broadcast.Options{Order: "fifo", Progress: group.Progress(p)}
	})},

	Promises: []targets.Promise{{
		Workload: "broadcast", When: map[string]string{"by": "numbers"}, Under: targets.Misfortunes,
		Guarantee: "reliable FIFO broadcast: all nodes deliver all messages, each once, and those of a sender in the order in which it sent them",
	}, {
		Workload: "broadcast", When: overTCP, Under: targets.Misfortunes,
		Guarantee: "all nodes deliver the messages of a sender in the order in which it sent them, each at most once; only the end of a connection loses messages",
	}},
	Permits: []targets.Permit{
		{Anomaly: "causal-order", Doc: "A node may deliver an answer before the message of another sender that it answers."},
		{Anomaly: "lost-at-disconnect", When: overTCP, Doc: "A message is lost if a connection ends before the message arrives."},
	},

	Bugs: []targets.Bug{{
		Name: "no-resend-gap", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Partition, nemesis.Loss}, Anomalies: []string{"fifo-order"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc: "A node that misses messages of a sender continues with the next one, and never gets the missing ones.",
	}, {
		Name: "duplicate-on-retransmit", Workload: "broadcast", Anomalies: []string{"duplicate-delivery", "applied-twice"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc: "A node delivers the latest message of a sender again if it arrives again.",
	}, {
		Name: "counter-reset-on-restart", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"fifo-order", "agreement"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc: "A restarted node numbers its messages from 1 again. Other nodes take them for messages that they have delivered.",
	}, {
		Name: "counts-on-receipt", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Loss}, Anomalies: []string{"agreement"}, Within: 20, Clients: &targets.Symptom{Within: 20},
		Doc: "A node counts a message when it arrives, not when it is delivered. A missing message before it then counts as a duplicate when it is sent again.",
	}, {
		Name: "relays-only-own", Workload: "broadcast", Under: []nemesis.Kind{nemesis.Partition, nemesis.Kill}, Anomalies: []string{"stalled"}, Within: 100,
		Clients:  &targets.Symptom{Hidden: "All messages arrive once their senders are back."},
		Doc:      "A node passes on only its own messages. A node that has missed a message does not get it while the sender is down or cut off.",
		Explored: targets.Scope{Beyond: "a message is overdue only after seconds of a fault that the history shows"},
	}, {
		// Found by 4 of 400 seeds. The receiver must be down when it is asked for a connection,
		// and die again after it has delivered the message.
		Name: "data-in-request", Workload: "broadcast", Flags: overTCP, Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"duplicate-delivery", "applied-twice"}, Within: 3000, Clients: &targets.Symptom{Within: 3000},
		Doc: "If a node must repeat its request to open a connection, it adds the first message. A receiver that restarts then delivers this message twice, as with TCP Fast Open.",
	}},

	Exploration: targets.Exploration{
		Limits:    []string{"With --by tcp, nodes read their clocks, so no search is exhaustive."},
		Unordered: append([]string{"disconnect"}, group.Unordered...),
	},

	Uses: uses, Measures: measures,
}

// overTCP is the setting with which nodes rely on their connections for the order.
var overTCP = map[string]string{"by": "tcp"}
