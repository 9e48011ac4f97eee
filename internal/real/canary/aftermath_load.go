package canary

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

const (
	// healWait is the time after the last attempt at a cure within which a world records the heal.
	healWait = 2 * time.Second
	// arrearsMax is the longest delay that the load makes up for. A longer burst would be more than the
	// load that the application has borne before the faults.
	arrearsMax = 250 * time.Millisecond
	// afterCollapse limits the canaries, and the wait for a final operation, once no-recovery is proven.
	afterCollapse = 5 * time.Second
	// stormEnd is the pause of all requests after no-recovery is proven. Most retries end within it, so the
	// requests after it tell a storm from a failure that lasts by itself.
	stormEnd = 15 * time.Second
)

// Load describes how the workload goes on after the main phase.
type Load struct {
	Rate float64 // requests per second
	// Begins reports whether the clients of the main phase have stopped, given the rest of that phase.
	Begins func(main gen.Generator, now histories.Time) bool
	// Shape returns the workload with the restrictions that it has in the main phase, besides its rate.
	Shape func(work gen.Generator) gen.Generator
}

// Prolong returns the main phase, followed by the workload until the application has recovered under it or
// has had its time. The load also covers the last cures. Its requests are ordinary operations, which
// the workload's checkers judge. The workload is that of Follow or Use.
func (p *Phase) Prolong(main gen.Generator, l Load) gen.Generator {
	return &prolonged{phase: p, load: &l, main: main}
}

type prolonged struct {
	phase *Phase
	load  *Load

	main      gen.Generator // nil: it has ended
	mainEnded histories.Time

	begun bool
	work  gen.Generator  // nil: it has not begun, or has no more operations
	next  histories.Time // of the next request
}

func (g *prolonged) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *g
	op, main, wake := gen.Ask(g.main, ctx)
	next.main = main
	if main == nil && g.main != nil {
		next.mainEnded = ctx.Time
	}
	switch {
	case op != nil && op.Process.Client() && g.begun: // the workload has moved on, so op might repeat a unique value
		return nil, &next, ctx.Time.Add(time.Millisecond)
	case op != nil, main != nil && !g.begun && !g.load.Begins(main, ctx.Time):
		return op, &next, wake
	case !g.begun:
		next.begun, next.next = true, ctx.Time
		if work := g.phase.Follow(g.phase.work); work != nil {
			next.work = g.load.Shape(work)
		}
	}
	if main != nil {
		op, at := next.request(ctx)
		return op, &next, gen.Sooner(wake, at)
	}
	end := next.end(ctx)
	if ctx.Time >= end || next.work == nil {
		return nil, nil, 0
	}
	if a := g.phase.account; a.aftermath != nil && (a.servesLoad() || a.aftermath.failsWhenDue()) {
		if len(a.open) == 0 {
			return nil, nil, 0
		}
		return nil, &next, 0 // a request in flight may yet change that
	}
	op, at := next.request(ctx)
	return op, &next, gen.Sooner(at, end)
}

// end returns the time at which the load ends regardless of its outcomes. The main phase must have ended.
func (g *prolonged) end(ctx gen.Context) histories.Time {
	a := g.phase.account
	nodeFailed := slices.ContainsFunc(ctx.Roles(), func(n histories.Player) bool { return n.Failed && !n.Damaged })
	switch {
	case a.beforeFault < 0, nodeFailed:
		return g.mainEnded
	case a.aftermath == nil:
		return g.mainEnded.Add(healWait)
	case a.aftermath.late.failed == 0: // too few requests, or only refusals such as not-leader
		return a.aftermath.due.Add(a.UnderLoad / 4)
	}
	return a.aftermath.lastChance().Add(a.UnderLoad / 4)
}

// request returns the request that is due and advances g, or else returns the time to ask again.
func (g *prolonged) request(ctx gen.Context) (*gen.Op, histories.Time) {
	if ctx.Time < g.next {
		return nil, g.next
	}
	op, rest, at := gen.Ask(g.work, ctx)
	g.work = rest
	if op == nil {
		return nil, at
	}
	gap := time.Duration(float64(time.Second) / g.load.Rate)
	g.next = max(g.next, ctx.Time.Add(-arrearsMax)).Add(gap)
	marked := *op
	marked.Ext = map[string]json.RawMessage{histories.Aftermath: json.RawMessage("true")}
	maps.Copy(marked.Ext, op.Ext)
	return &marked, 0
}

// Update tells work last, so that the phase keeps its state and not that of the main phase.
func (g *prolonged) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *g
	next.main = gen.Tell(g.main, ctx, ev)
	next.work = gen.Tell(g.work, ctx, ev)
	return &next
}

// Pause returns the phase between the load and the recovery. It lasts for stormEnd if the application has
// not recovered under load, and else ends at once.
func (p *Phase) Pause() gen.Generator { return pause{p} }

type pause struct{ phase *Phase }

func (p pause) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if !p.phase.account.collapsed() {
		return nil, nil, 0
	}
	return gen.Sleep(stormEnd).Op(ctx)
}

func (p pause) Update(gen.Context, gen.Op) gen.Generator { return p }

// Hurry returns g, which ends early if the application has not recovered under load and does not serve
// its final operations either. More attempts would only delay the verdict.
func (p *Phase) Hurry(g gen.Generator) gen.Generator { return &hurried{p, g} }

type hurried struct {
	phase *Phase
	g     gen.Generator
}

func (h *hurried) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if a := h.phase.account; a.finalsFailFor >= afterCollapse && a.collapsed() {
		return nil, nil, 0
	}
	op, rest, at := gen.Ask(h.g, ctx)
	if rest == nil {
		return op, nil, at
	}
	return op, &hurried{h.phase, rest}, at
}

func (h *hurried) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	return &hurried{h.phase, gen.Tell(h.g, ctx, ev)}
}
