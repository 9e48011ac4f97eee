package targets

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

// messageOffers returns the workloads of queues and logs.
func messageOffers() []offer {
	return []offer{
		{queueWorkload(), "every acknowledged element comes out, and no other"},
		{logWorkload(), "every acknowledged message keeps its offset, and polls skip none"},
		{logTxnWorkload(), "as in kafka; transactions are atomic, and polls return only committed messages"},
	}
}

// inRounds returns a plan that needs only the summary of the load and the past. Each round
// follows a short pause.
func inRounds[S any](summarize func(S, []gen.Op) S, next func(S, rounds.Past) gen.Generator) rounds.Plan[S] {
	return rounds.Plan[S]{Summarize: summarize, Next: func(load S, past rounds.Past) (gen.Generator, S) {
		if round := next(load, past); round != nil {
			return gen.Seq(gen.Sleep(catchUpPause), round), load
		}
		return nil, load
	}}
}

// stallLimit returns for how long rounds go on without progress at nodes that serve them.
func stallLimit(p Params) time.Duration { return 2*p.Recovery + time.Second }

// awaitsService reports whether the cluster does not yet serve some final operation: a node has
// answered none of its attempts, or no node has performed one. The rounds then get their whole time,
// since the cluster may still recover.
func awaitsService(finals []gen.Op) bool {
	type request struct{ f, key, node string } // without a node: at any node
	served := map[request]bool{}
	for _, op := range finals {
		here, anywhere := request{op.F, string(op.Key), op.Node}, request{op.F, string(op.Key), ""}
		served[here] = served[here] || op.Type == histories.OK || refused(op)
		served[anywhere] = served[anywhere] || op.Type == histories.OK
	}
	for _, op := range finals {
		if !served[request{op.F, string(op.Key), op.Node}] || !served[request{op.F, string(op.Key), ""}] {
			return true
		}
	}
	return false
}

// refused reports whether a completion is the answer of a node that leaves the operation to another one.
// A damaged node that stays down does so too, and so does a node that has crashed for good.
func refused(done gen.Op) bool {
	return done.Type == histories.Fail && (done.Error == string(system.NotLeader) || done.Error == corruption.StaysDown || done.Error == outage.EndedByItself)
}
