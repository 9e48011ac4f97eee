// Package maelstrom has the workloads, services and flags of Maelstrom (jepsen-io/maelstrom), for programs
// that speak its protocol. It turns operations into requests and replies into completions, and judges
// the history with torture's checkers. It is deterministic, and starts no process.
package maelstrom

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// Names of the target's flags.
const (
	topologyFlag     = "topology"
	availabilityFlag = "availability"
	latencyFlag      = "link-latency"
	latencyDistFlag  = "latency-dist"
	keyCountFlag     = "key-count"
	txnLengthFlag    = "max-txn-length"
	writesPerKeyFlag = "max-writes-per-key"
)

// timeout is how long Maelstrom's clients wait for a reply.
const timeout = 5 * time.Second

// Target returns the target for Maelstrom's programs. The caller adds the nodes and the codec of their messages.
func Target() targets.Target {
	const unlimited = 1e9 // Maelstrom allows any number of messages
	t := targets.Target{
		Name: "maelstrom", Doc: "Your own program in any language, which speaks Maelstrom's protocol on stdin and stdout.",
		Source: "Kyle Kingsbury, Maelstrom: doc/protocol.md and doc/workloads.md", Builtin: true,
		Nodes: []targets.Role{{Name: "node", Doc: "a process of the program", Count: 5, Grows: true, Min: 1}},
		Faults: []nemesis.Kind{
			nemesis.Partition, nemesis.Loss, nemesis.Delay, nemesis.Duplicate, nemesis.Reorder, nemesis.Pause, nemesis.Clock, nemesis.Kill,
		},
		Flags:       flags(),
		Timeout:     func(node.Options) time.Duration { return timeout },
		Traffic:     targets.Traffic{PerOperation: unlimited, PerSecond: unlimited},
		Answers:     []string{mismatch},
		Checkers:    checker.Registry{declareEcho(), declareOffsets(), declareShare()},
		Exploration: targets.Exploration{Refused: "its nodes are processes, whose state torture cannot copy or compare"},
	}
	for _, w := range workloads() {
		t.Workloads = append(t.Workloads, w.complete())
		t.Promises = append(t.Promises, targets.Promise{Workload: w.Name, Guarantee: w.guarantee, Under: slices.Clone(t.Faults)})
	}
	return t
}

func flags() []targets.Flag {
	return []targets.Flag{
		targets.Enum(topologyFlag, "neighbors that the workload broadcast suggests to each node", "grid", "line", "total", "tree", "tree2", "tree3", "tree4"),
		{Name: availabilityFlag, Doc: "share of the operations that must succeed: total, or a number from 0 to 1", Type: "text", Default: "0", Values: []string{"0"}},
		targets.Duration(latencyFlag, "mean delay of a message between nodes, or to or from a service", 0, 0, time.Minute),
		targets.Enum(latencyDistFlag, "distribution of that delay", "constant", "uniform", "exponential"),
		targets.Int(keyCountFlag, "keys in use at a time, in kafka and in transactions", 10, 1, 10_000),
		targets.Int(txnLengthFlag, "greatest number of steps in a transaction", 4, 1, 1000),
		targets.Int(writesPerKeyFlag, "writes after which a new key replaces the old one, in kafka and in transactions", 16, 1, 1_000_000),
	}
}

// CheckOptions returns an error for a value that the type of its flag accepts, but the target does not.
func CheckOptions(o node.Options) error {
	_, err := parseShare(o.Flag(availabilityFlag))
	return err
}

// Latency returns a function that draws the extra delay of one message between nodes, or to or from a service.
func Latency(o node.Options) func(r *rand.Rand) time.Duration {
	mean := o.Duration(latencyFlag)
	switch dist := o.Flag(latencyDistFlag); {
	case mean > 0 && dist == "uniform":
		return func(r *rand.Rand) time.Duration { return time.Duration(r.Int64N(int64(2 * mean))) }
	case mean > 0 && dist == "exponential":
		return func(r *rand.Rand) time.Duration { return time.Duration(r.ExpFloat64() * float64(mean)) }
	}
	return func(*rand.Rand) time.Duration { return mean }
}
