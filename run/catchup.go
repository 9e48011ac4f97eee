package run

import (
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// withCatchUp returns g, followed by the operations of the workload's CatchUp, if it has one.
func (tr *Trial) withCatchUp(g gen.Generator) gen.Generator {
	if tr.Workload.CatchUp == nil {
		return g
	}
	markFinal := func(op gen.Op) gen.Op {
		op.Final = true
		return op
	}
	p := tr.params
	p.CatchUpLimit = tr.extendedPatience()
	catchUp := gen.Map(markFinal, tr.Workload.CatchUp(p))
	return &followed{g, gen.Clients(gen.TimeLimit(p.CatchUpLimit, catchUp))}
}

// followed runs first, and then next. Unlike in gen.Phases, next learns of all events from the start.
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
