package run

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/canary"
)

// sendsLastWrites reports whether the target asks for last writes, and the workload has some. A run with a judge
// program has none, since that program may rely on a state that no longer changes in the final phase.
func (tr *Trial) sendsLastWrites() bool {
	return tr.Target.SendsLastWrites && tr.Workload.LastWrites != nil && realsystem.JudgeOf(tr.System) == nil
}

// withLastWrites returns catchUp, followed by the operations of the workload's LastWrites if the nodes are those of a
// real system whose target asks for them. catchUp may be nil.
func (tr *Trial) withLastWrites(catchUp gen.Generator, canaries *canary.Phase) gen.Generator {
	if canaries == nil || tr.System == nil || !tr.sendsLastWrites() {
		return catchUp
	}
	p, limit := tr.params, tr.catchUpLimit()
	if tr.allowsLag() {
		p.CatchUpLimit = limit
	}
	anyLag := tr.traits().Immediate && !slices.Contains(strictModels, tr.Manifest.Model)
	return &ifCaughtUp{canaries: canaries, limit: limit, anyLag: anyLag, catchUp: catchUp, writes: asFinal(limit, tr.Workload.LastWrites(p))}
}

// ifCaughtUp generates the operations of catchUp, and then the last writes. It leaves these out if the system has
// evidently not recovered, or has not caught up. New writes would then prove nothing, and their reads would take the
// place of those that show the defect.
type ifCaughtUp struct {
	canaries        *canary.Phase
	limit           time.Duration // of catchUp
	catchUp, writes gen.Generator
	// anyLag means that the model accepts some overdue reads, so they do not replace the last writes.
	anyLag bool

	began histories.Time // of catchUp; 0: it has not begun
	late  bool           // the latest final operation was an overdue read, or one near the time limit
}

func (c *ifCaughtUp) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *c
	if next.began == 0 {
		next.began = ctx.Time
	}
	op, rest, at := gen.Ask(c.catchUp, ctx)
	if next.catchUp = rest; op != nil || rest != nil || !ctx.AllFree() {
		return op, &next, at
	}
	if c.late || ctx.Time >= next.began.Add(c.limit) || !c.canaries.Serves(ctx) {
		return nil, nil, 0
	}
	return gen.Ask(c.writes, ctx)
}

func (c *ifCaughtUp) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *c
	next.catchUp, next.writes = gen.Tell(c.catchUp, ctx, ev), gen.Tell(c.writes, ctx, ev)
	if ev.Final && ev.Type == histories.Invoke {
		next.late = catchup.Late(ev) && (!c.anyLag || ev.Ext[catchup.Arriving] != nil)
	}
	return &next
}
