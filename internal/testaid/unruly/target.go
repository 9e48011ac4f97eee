package unruly

import (
	"bytes"
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Target declares a cluster of echo nodes to the harness. Each of its planted bugs breaks
// a rule that holds for the nodes of every target, for example to answer each request
// once.
var Target = targets.Target{
	Name:   "unruly",
	Doc:    "Nodes that echo requests, with bugs to test torture itself.",
	Source: "none",
	Nodes:  []targets.Role{{Name: "member", Doc: "echoes", Count: 3, Grows: true, New: New}},

	Messages: Messages,
	Logs:     []string{`\bunruly: gave up\b`},
	Faults:   faults,

	Workloads: []targets.Workload{{
		Name: "echo",
		Doc:  "numbers that nodes must return unchanged",
		Ops:  func(targets.Params) gen.Generator { return gen.Count("echo", 1) },
		Final: func(targets.Params, string) []targets.FinalOp {
			return []targets.FinalOp{{Op: gen.Op{F: "echo", Value: histories.Encode(0)}}}
		},
		Checker: func(targets.Params) checker.Checker { return checker.Func(echoes) },
	}},

	Promises: []targets.Promise{{Workload: "echo", Guarantee: "each answer equals its request", Under: faults}},

	Bugs: []targets.Bug{{
		Name:      "deaf-after-restart",
		Doc:       "A restarted node answers no requests.",
		Workload:  "echo",
		Under:     []nemesis.Kind{nemesis.Kill},
		Anomalies: []string{"no-recovery"},
		Within:    5,
	}, {
		Name:      "answers-twice",
		Doc:       "A node answers each request a second time at its next tick.",
		Workload:  "echo",
		Anomalies: []string{"answered-twice"},
		Within:    5,
	}, {
		Name:      "takes-back",
		Doc:       "A node rejects a request and then answers it.",
		Workload:  "echo",
		Anomalies: []string{"answered-twice"},
		Within:    5,
	}, {
		Name:      "answers-anybody",
		Doc:       "A node answers requests that it never received.",
		Workload:  "echo",
		Anomalies: []string{"answered-unasked"},
		Within:    5,
	}, {
		Name:      "bounces",
		Doc:       "Nodes answer each message with another, without end.",
		Workload:  "echo",
		Anomalies: []string{"message-storm"},
		Within:    5,
	}, {
		Name:      "chatters",
		Doc:       "Nodes answer each message with another, without end, and each request a second time at the next tick.",
		Workload:  "echo",
		Anomalies: []string{"message-storm", "answered-twice"},
		Within:    5,
	}, {
		Name:      "breeds",
		Doc:       "Nodes answer each message with a broadcast, so that messages multiply.",
		Workload:  "echo",
		Anomalies: []string{"message-storm"},
		Within:    5,
	}, {
		Name:      "swells",
		Doc:       "Each message repeats everything that its sender has ever received.",
		Workload:  "echo",
		Anomalies: []string{"message-storm"},
		Within:    5,
	}, {
		Name:      "never-rests",
		Doc:       "A timer sets itself again without a delay, without end.",
		Workload:  "echo",
		Anomalies: []string{"livelock"},
		Within:    5,
	}, {
		Name:      "loops",
		Doc:       "The handler of a message never returns.",
		Workload:  "echo",
		Anomalies: []string{"livelock"},
		Within:    5,
	}, {
		Name:      "panics",
		Doc:       "A timer reads beyond the end of a list.",
		Workload:  "echo",
		Anomalies: []string{"node-panic"},
		Within:    5,
	}},
}

var faults = []nemesis.Kind{nemesis.Partition, nemesis.Kill, nemesis.Pause, nemesis.Loss, nemesis.Client}

// echoes checks that every answer equals its request.
func echoes(_ context.Context, h histories.History) checker.Result {
	r := checker.Result{Checker: "echo", Verdict: checker.Valid, Checked: []string{"answers equal their requests"}}
	for _, c := range h.Calls() {
		if c.Complete.Type == histories.OK && !bytes.Equal(c.Complete.Value, c.Invoke.Value) {
			r.Verdict = checker.Invalid
			r.Anomalies = append(r.Anomalies, checker.Anomaly{
				Kind: "garbled", Ops: []int{c.Invoke.Index, c.Complete.Index},
				Why: fmt.Sprintf("op %d sent %s, but its answer in op %d is %s", c.Invoke.Index, c.Invoke.Value, c.Complete.Index, c.Complete.Value),
			})
		}
	}
	return r
}
