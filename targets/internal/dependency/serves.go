package dependency

import (
	"encoding/json"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/targets"
)

// Role is the service's role in a target. The callers must have the role caller.
var Role = targets.Role{Name: "dependency", Doc: "executes the calls", Count: 1, New: New}

// Flags are the properties of the service.
var Flags = []targets.Flag{
	targets.Bool("idempotent", "the dependency recognizes further attempts of a call by its idempotency key", false),
	targets.Int("parallel", "calls that the dependency executes at the same time; it refuses others as busy; 0: no limit", 4, 0, 100_000),
	targets.Duration("work", "time that the dependency needs for a call", 10*time.Millisecond, 0, time.Minute),
	targets.Duration("slowdown", "additional time for each other call under way", 0, 0, time.Minute),
}

// Optimistic is a property that not all targets need.
var Optimistic = targets.Bool("optimistic", "the dependency refuses a call if another one takes effect meanwhile, as with optimistic locking", false)

// Answers are errors that answer a client's request.
var Answers = []string{Invalid, Busy, Changed}

// MinOps is less than for other targets: while the only dependency is out of service, no call
// succeeds, and clients wait for the result.
var MinOps = targets.MinOps{Sim: 25, Containers: 10}

// turn is the time after which a client changes to the next caller. No client timeout is a
// multiple of it. Otherwise a client could get to the same silent caller after each timeout.
const turn = 700 * time.Millisecond

// Apart lets attempts wait for an answer from another continent.
var Apart = map[string]map[string]string{"geo": {"attempt-timeout": "1s"}}

// Route lets each client visit the callers in turn.
func Route(p targets.Params) gen.Route {
	callers := p.Cast.Of("caller")
	return func(ctx gen.Context, op gen.Op) string {
		return callers[(int(op.Process)+int(ctx.Time.Duration()/turn))%len(callers)]
	}
}

// invalidEvery is the number of calls of which one is invalid.
const invalidEvery = 25

// Calls returns calls with the values 1, 2, …, of which some are negative, and so not valid.
func Calls(targets.Params) gen.Generator {
	return gen.Map(func(op gen.Op) gen.Op {
		var n int
		if json.Unmarshal(op.Value, &n) == nil && n%invalidEvery == 0 {
			op.Value = histories.Encode(-n)
		}
		return op
	}, gen.Count("call", 1))
}

// Once returns valid calls, as many as there are clients.
func Once(p targets.Params) gen.Generator { return gen.Limit(p.Clients, gen.Count("call", 1)) }

// Final returns what each node must answer at the end: callers a call, and the service that
// it takes none from clients.
func Final(p targets.Params, node string) []targets.FinalOp {
	f := targets.FinalOp{Op: gen.Op{F: "call", Value: json.RawMessage("0")}}
	if p.Cast.Is(node, Role.Name) {
		f.Refusal = Refusal
	}
	return []targets.FinalOp{f}
}
