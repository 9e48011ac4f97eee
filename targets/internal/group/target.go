package group

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/pattern/broadcast"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/timing"
)

// Unordered are the records that the checker of broadcasts compares only with ops of the same node.
// It also compares bcast with held, but a bcast shares its step with an invocation or a held.
var Unordered = []string{"bcast", "deliver", "role", "crash", "restart"}

// Workload returns the workload broadcast. The function options returns the guarantees that
// the checker judges. The node that a client asks must deliver the message before it answers.
func Workload(options func(targets.Params) broadcast.Options) targets.Workload {
	judge := func(p targets.Params) checker.Checker {
		o := options(p)
		o.Acks = true
		return broadcast.Check(o)
	}
	return targets.Workload{
		Name:    "broadcast",
		Doc:     "broadcasts of numbers, and sometimes a read of all messages that a node has delivered",
		Ops:     func(targets.Params) gen.Generator { return gen.Broadcasts(0.05) },
		Menu:    targets.WriteOrRead("broadcast"),
		Final:   targets.Asked(gen.Op{F: "read"}),
		Checker: judge,
		Clients: judge,
		Grows:   true,
	}
}

// Progress returns the time within which a node of NewFIFO or NewCausal fetches a missing message
// from a peer that has it.
func Progress(p targets.Params) time.Duration { return timing.Pull(tick, len(p.Nodes)-1) }
