package targets

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/corruption"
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

// roundPause is the time between two rounds of final operations.
const roundPause = 100 * time.Millisecond

// rounds is a generator for Workload.CatchUp that plans one round of operations after the other.
type rounds struct {
	// plan returns the next round, or nil in the end. It gets the completions of all clients so far,
	// of which there is at least one.
	plan  func(done []gen.Op) gen.Generator
	done  *completions
	round gen.Generator // nil: it has ended
	n     uint64        // number of the round; each chooses its clients anew
}

// completions is an immutable list, the latest first.
type completions struct {
	gen.Op
	before *completions
}

func (r *rounds) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := gen.Ask(r.round, ctx.At(r.n))
	if op != nil || rest != nil || !ctx.AllFree() {
		return op, &rounds{r.plan, r.done, rest, r.n}, at
	}
	var done []gen.Op
	for c := r.done; c != nil; c = c.before {
		done = append(done, c.Op)
	}
	if len(done) == 0 {
		return nil, nil, 0
	}
	slices.Reverse(done)
	round := r.plan(done)
	if round == nil {
		return nil, nil, 0
	}
	return (&rounds{r.plan, r.done, gen.Seq(gen.Sleep(roundPause), round), r.n + 1}).Op(ctx)
}

func (r *rounds) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := &rounds{r.plan, r.done, gen.Tell(r.round, ctx.At(r.n), ev), r.n}
	if ev.Process.Client() && ev.Type != histories.Invoke {
		next.done = &completions{ev, r.done}
	}
	return next
}

// stallLimit returns for how long rounds go on without progress at nodes that serve them.
func stallLimit(p Params) time.Duration { return 2*p.Recovery + time.Second }

// awaitsService reports whether the cluster does not yet serve some final operation: a node has
// answered none of its attempts, or no node has performed one. The rounds then get their whole time,
// since the cluster may still recover.
func awaitsService(done []gen.Op) bool {
	type request struct{ f, key, node string } // without a node: at any node
	served := map[request]bool{}
	for _, op := range slices.Backward(done) {
		if !op.Final {
			break
		}
		here, anywhere := request{op.F, string(op.Key), op.Node}, request{op.F, string(op.Key), ""}
		served[here] = served[here] || op.Type == histories.OK || refused(op)
		served[anywhere] = served[anywhere] || op.Type == histories.OK
	}
	for _, op := range done {
		if op.Final && !(served[request{op.F, string(op.Key), op.Node}] && served[request{op.F, string(op.Key), ""}]) {
			return true
		}
	}
	return false
}

// refused reports whether a completion is the answer of a node that leaves the operation to another one.
// A damaged node that stays down does so too.
func refused(done gen.Op) bool {
	return done.Type == histories.Fail && (done.Error == string(system.NotLeader) || done.Error == corruption.StaysDown)
}
