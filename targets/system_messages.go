package targets

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/corruption"
	"github.com/torture-harness/torture/internal/linked"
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

// batches counts the events of the load that a generator collects before it copies its summary of them. A
// summary may grow with the run, so the batches grow too.
type batches struct{ events, due int }

// count counts one more event, and reports whether that completes a batch.
func (b *batches) count() bool {
	const least, share = 256, 4096
	if b.events++; b.events < max(least, b.due) {
		return false
	}
	b.due = b.events + max(least, b.events/share)
	return true
}

// rounds is a generator for Workload.CatchUp that plans one round of operations after the other. Of the
// load it keeps only a summary S, so that its memory does not grow with the run.
type rounds[S any] struct {
	// plan returns the next round, or nil in the end. It gets the summary of the load, and the completions
	// of the final operations so far.
	plan func(load S, finals []gen.Op) gen.Generator
	// summarize returns the summary after more events of clients. It must not change its argument. If it
	// is nil, the plan needs no summary.
	summarize func(load S, events []gen.Op) S

	load    S
	news    linked.List[gen.Op] // the events of the load that load lacks
	batches batches
	finals  linked.List[gen.Op]
	started bool          // some operation has completed
	round   gen.Generator // nil: it has ended
	n       uint64        // number of the round; each chooses its clients anew
}

func (r *rounds[S]) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *r
	op, rest, at := gen.Ask(r.round, ctx.At(r.n))
	if next.round = rest; op != nil || rest != nil || !ctx.AllFree() {
		return op, &next, at
	}
	if !r.started {
		return nil, nil, 0
	}
	next.digestNews()
	round := r.plan(next.load, r.finals.Items())
	if round == nil {
		return nil, nil, 0
	}
	next.round, next.n = gen.Seq(gen.Sleep(roundPause), round), r.n+1
	return next.Op(ctx)
}

func (r *rounds[S]) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *r
	next.round = gen.Tell(r.round, ctx.At(r.n), ev)
	if !ev.Process.Client() {
		return &next
	}
	completes := ev.Type != histories.Invoke
	next.started = r.started || completes
	switch {
	case ev.Final && completes:
		next.finals = r.finals.With(ev)
	case !ev.Final && r.summarize != nil:
		next.news = r.news.With(ev)
		if next.batches.count() {
			next.digestNews()
		}
	}
	return &next
}

// digestNews moves r.news into r.load.
func (r *rounds[S]) digestNews() {
	if !r.news.Empty() {
		r.load, r.news = r.summarize(r.load, r.news.Items()), linked.List[gen.Op]{}
	}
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
// A damaged node that stays down does so too.
func refused(done gen.Op) bool {
	return done.Type == histories.Fail && (done.Error == string(system.NotLeader) || done.Error == corruption.StaysDown)
}
