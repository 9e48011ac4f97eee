package canary

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

const (
	// healWait is the time after the last attempt at a cure within which a world records the heal.
	healWait = 2 * time.Second
	// afterCollapse limits the canaries, and the wait for a final operation, once no-recovery is proven.
	afterCollapse = 5 * time.Second
	// stormEnd is the pause of all requests after no-recovery is proven. Most retries end within it, so the
	// requests after it tell a storm from a failure that lasts by itself.
	stormEnd = 15 * time.Second
)

// Load describes how the workload goes on after the main phase.
type Load struct {
	// Begins reports whether the clients of the main phase have stopped, given the rest of that phase.
	Begins func(main gen.Generator, now histories.Time) bool
	// Shape returns the workload with the restrictions that it has in the main phase, besides its rate.
	Shape func(work gen.Generator) gen.Generator
}

// Prolong returns the main phase, followed by the workload until the application has recovered under it or
// has had its time. The load also covers the last cures, however long they take. Its requests are ordinary operations, which
// the workload's checkers judge. The workload is that of Follow or Use.
func (p *Phase) Prolong(main gen.Generator, l Load) gen.Generator {
	return &prolonged{phase: p, load: &l, main: main}
}

type prolonged struct {
	phase *Phase
	load  *Load

	main      gen.Generator  // nil: it has ended
	mainEnded histories.Time // its last operations on faults may end later, and then move this time
	curing    int            // number of these that are in flight

	probe *probing // nil: it has not begun
}

func (g *prolonged) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next, p := *g, g.phase
	op, main, wake := gen.Ask(g.main, ctx)
	next.main = main
	if main == nil && g.main != nil {
		next.mainEnded = ctx.Time
	}
	switch {
	case op != nil && op.Process.Client() && g.probe != nil: // the workload has moved on, so op might repeat a unique value
		return nil, &next, ctx.Time.Add(time.Millisecond)
	case op != nil, main != nil && g.probe == nil && !g.load.Begins(main, ctx.Time):
		return op, &next, wake
	case g.probe == nil:
		next.probe = &probing{phase: p, rate: p.rate, next: ctx.Time}
		if work := p.Follow(p.work); work != nil {
			next.probe.work = g.load.Shape(work)
		}
	}
	if main == nil && g.curing == 0 { // the last heal is recorded soon, or never
		wake = next.mainEnded.Add(healWait)
		switch {
		case !p.account.Faulted(), p.account.Aftermath == nil && ctx.Time >= wake:
			return nil, nil, 0
		case p.account.Aftermath != nil:
			return next.probe.Op(ctx)
		}
	}
	op, probe, at := next.probe.request(ctx)
	next.probe = probe
	return op, &next, gen.Sooner(wake, at)
}

// Update tells the probe last, so that the phase keeps its state and not that of the main phase.
func (g *prolonged) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *g
	next.main = gen.Tell(g.main, ctx, ev)
	if ev.Process.Nemesis() && ev.Type == histories.Invoke {
		next.curing++
	} else if ev.Process.Nemesis() {
		next.curing, next.mainEnded = g.curing-1, ctx.Time
	}
	if g.probe != nil {
		next.probe = g.probe.Update(ctx, ev).(*probing)
	}
	return &next
}

// Pause returns the phase between the load and the recovery. It lasts for stormEnd if the application has
// not recovered under load, and else ends at once.
func (p *Phase) Pause() gen.Generator { return pause{p} }

type pause struct{ phase *Phase }

func (p pause) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if !p.phase.account.Aftermath.Collapsed() {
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
	if a := h.phase.account; a.FinalsFailFor() >= afterCollapse && a.Aftermath.Collapsed() {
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
