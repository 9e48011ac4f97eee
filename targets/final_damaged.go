package targets

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
)

// unlessDeclined is the generator of one node's final operations. A node with a damaged file need not
// answer them. So they end if such a node stays down, or has answered none for some time. They also end
// at a node that has crashed for good.
type unlessDeclined struct {
	final    gen.Generator
	node     string
	patience time.Duration
	since    histories.Time // of the first operation or the latest answer; 0: not begun
}

func (g *unlessDeclined) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *g
	if next.since == 0 {
		next.since = ctx.Time
	}
	if slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool {
		return p.Damaged && p.Node == g.node && (p.Failed || ctx.Time >= next.since.Add(g.patience))
	}) {
		return nil, nil, 0
	}
	op, rest, at := gen.Ask(g.final, ctx)
	if next.final = rest; rest == nil {
		return op, nil, 0
	}
	return op, &next, at
}

func (g *unlessDeclined) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *g
	if next.final = gen.Tell(g.final, ctx, ev); ev.Type == histories.OK && ev.Node == g.node {
		next.since = ev.Time
	} else if ev.Error == outage.EndedByItself && ev.Node == g.node {
		next.final = nil
	}
	return &next
}
