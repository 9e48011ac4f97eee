package run

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

// extensionMax is the longest main phase of a run without a time limit of the user's, as a
// multiple of the default limit.
const extensionMax = 3

// A run with many kinds of faults has done enough if 1/enoughShare of the operations that its rate
// asks for have succeeded. A rate above enoughRate per second asks for no more: the system may be
// unable to serve it.
const enoughShare, enoughRate = 4, 100

// pace returns how the faults follow the cluster. It returns nil for the simulator, where a hunt
// makes up for a run that tests little.
func (tr *Trial) pace() *nemesis.Pace {
	if tr.Place.Exact {
		return nil
	}
	m := tr.Manifest
	asked := min(m.Rate, enoughRate) * (m.TimeLimit - m.Quiet).Seconds()
	return &nemesis.Pace{Patience: m.Recovery, Enough: int(asked / enoughShare), Overtime: max(0, m.TimeLimitMax-m.TimeLimit), Quiet: m.Quiet}
}

// mainPhase returns the generator of the clients' load and of the faults.
func (tr *Trial) mainPhase(start histories.Time) gen.Generator {
	m := tr.Manifest
	work := tr.Workload.Ops(tr.params)
	if m.ReadShare != nil {
		work = gen.Reads(*m.ReadShare, work)
	}
	switch {
	case len(m.Load) > 0:
		work = gen.Load(start, m.Load, work)
	case m.Rate < store.RateMax:
		work = gen.Rate(m.Rate, work)
	}
	faults := gen.Generator(nil)
	switch {
	case tr.Script != nil:
		faults = gen.Nemesis(nemesis.Script(tr.Script, start.Add(m.TimeLimit)))
		if tr.System != nil {
			faults = followLeaders(faults, tr.Script, m.Reigns, tr.Target.Primary)
		}
	case len(tr.kinds) > 0:
		drawn := tr.faults
		if drawn.Start = start; drawn.Pace != nil {
			return drawn.With(gen.Clients(work))
		}
		faults = drawn.Generator() // it watches clients' operations
	}
	return gen.Any(gen.Clients(gen.TimeLimit(m.TimeLimit-m.Quiet, work)), faults)
}

// finalPhases returns the pause for recovery and the final operations, or nil if the workload has
// none.
func (tr *Trial) finalPhases() []gen.Generator {
	m := tr.Manifest
	final := tr.Workload.FinalPhase(tr.params)
	if final == nil {
		return nil
	}
	if !tr.Place.Exact {
		final = &givingUp{final: final, failed: m.Recovery + m.Timeout, silent: max(silentMin, 2*(m.Recovery+m.Timeout))}
	}
	return []gen.Generator{gen.Sleep(m.Recovery), gen.Clients(gen.TimeLimit(m.Recovery+20*m.Timeout, final))}
}

// silentMin is the least time for which clients repeat final operations at a cluster that answers
// none of them.
const silentMin = 20 * time.Second

// givingUp ends the final operations early if the cluster cannot recover. Both of its limits leave
// the checker recovery enough attempts to judge.
type givingUp struct {
	final  gen.Generator
	failed time.Duration // limit if a node has failed for good
	silent time.Duration // limit if no operation succeeds at any node

	began    histories.Time // 0: not yet
	answered bool
}

func (g *givingUp) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *g
	if next.began == 0 {
		next.began = ctx.Time
	}
	var end histories.Time
	switch {
	case slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Failed }):
		end = next.began.Add(g.failed)
	case !g.answered:
		end = next.began.Add(g.silent)
	}
	if end > 0 && ctx.Time >= end {
		return nil, nil, 0
	}
	op, rest, at := gen.Ask(g.final, ctx)
	if next.final = rest; rest == nil {
		return op, nil, 0
	}
	return op, &next, gen.Sooner(at, end)
}

func (g *givingUp) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *g
	next.final, next.answered = gen.Tell(g.final, ctx, ev), g.answered || ev.Type == histories.OK
	return &next
}
