// Package rounds generates final operations that depend on the results of a run. A plan decides one round after
// the other, each when the previous one has completed.
package rounds

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/linked"
)

// A Plan decides the rounds. Of the load it keeps only a summary in its state S, so that its memory need not grow
// with the run. Its functions must not change their arguments.
type Plan[S any] struct {
	// First has operations that precede the rounds, and count towards Past.Waited. It may be nil.
	First gen.Generator
	// Summarize returns the state after more events of the load. It may be nil.
	Summarize func(state S, events []gen.Op) S
	// Next returns the next round, or nil in the end, and the state for the round after that.
	Next func(state S, past Past) (gen.Generator, S)
	// SameDraws gives all rounds the same random numbers. Otherwise each round chooses its clients anew.
	SameDraws bool
}

// Past is what has happened since the load.
type Past struct {
	Rounds int           // number of rounds so far
	Waited time.Duration // since the first round was planned
	Now    histories.Time
	Finals []gen.Op // invocations and completions of all final operations, also of those before the first round
	Latest []gen.Op // the end of Finals that the previous call of Plan.Next did not get
}

// Completions returns the completions in p.Finals.
func (p Past) Completions() (done []gen.Op) {
	for _, ev := range p.Finals {
		if ev.Type != histories.Invoke {
			done = append(done, ev)
		}
	}
	return done
}

// Generator returns the generator of the rounds. It must learn of all events from the start of the run.
func (p Plan[S]) Generator() gen.Generator { return &planned[S]{plan: &p, round: p.First} }

type planned[S any] struct {
	plan    *Plan[S]
	state   S
	news    linked.List[gen.Op] // the events of the load that state lacks
	batches batches
	finals  linked.List[gen.Op]
	told    int            // number of finals that the plan has got
	started bool           // some operation has completed
	round   gen.Generator  // nil: it has ended
	n       int            // number of rounds so far
	began   histories.Time // of the first round
}

func (r *planned[S]) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *r
	if r.began == 0 && (r.plan.First != nil || ctx.AllFree()) {
		next.began = ctx.Time
	}
	op, rest, at := gen.Ask(r.round, r.inRound(ctx))
	if next.round = rest; op != nil || rest != nil || !ctx.AllFree() {
		return op, &next, at
	}
	if !r.started {
		return nil, nil, 0
	}
	next.summarize()
	finals := r.finals.Items()
	past := Past{Rounds: r.n, Waited: (ctx.Time - next.began).Duration(), Now: ctx.Time, Finals: finals, Latest: finals[r.told:]}
	if next.round, next.state = r.plan.Next(next.state, past); next.round == nil {
		return nil, nil, 0
	}
	next.n, next.told = r.n+1, len(finals)
	return next.Op(ctx)
}

func (r *planned[S]) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *r
	next.round = gen.Tell(r.round, r.inRound(ctx), ev)
	if !ev.Process.Client() {
		return &next
	}
	next.started = r.started || ev.Type != histories.Invoke
	switch {
	case ev.Final:
		next.finals = r.finals.With(ev)
	case r.plan.Summarize != nil:
		if next.news = r.news.With(ev); next.batches.count() {
			next.summarize()
		}
	}
	return &next
}

func (r *planned[S]) inRound(ctx gen.Context) gen.Context {
	if r.plan.SameDraws {
		return ctx
	}
	return ctx.At(uint64(r.n))
}

// summarize moves r.news into r.state.
func (r *planned[S]) summarize() {
	if !r.news.Empty() {
		r.state, r.news = r.plan.Summarize(r.state, r.news.Items()), linked.List[gen.Op]{}
	}
}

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

// After returns a generator that runs first, and then next. Unlike in gen.Phases, next learns of all events from the start.
func After(first, next gen.Generator) gen.Generator { return &followed{first, next} }

type followed struct {
	first gen.Generator // nil: it has ended
	next  gen.Generator
}

func (f *followed) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := gen.Ask(f.first, ctx)
	if op != nil || rest != nil || !ctx.AllFree() {
		return op, &followed{rest, f.next}, at
	}
	return gen.Ask(f.next, ctx)
}

func (f *followed) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	return &followed{gen.Tell(f.first, ctx, ev), gen.Tell(f.next, ctx, ev)}
}
