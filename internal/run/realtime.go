package run

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// realTime is the clock of a world whose nodes share a machine. They may be late, and a run is too
// slow to be repeated many times, so each run waits for its cluster.
type realTime struct{}

// extensionMax is the longest main phase of a run without a time limit of the user's, as a
// multiple of the default limit. An upgrade among other faults gets that limit once more.
const extensionMax = 3

// A run with many kinds of faults has done enough if 1/enoughShare of the operations that its rate
// asks for have succeeded. A rate above enoughRate per second asks for no more: the system may be
// unable to serve it.
const enoughShare, enoughRate = 4, 100

func (realTime) timeLimitMax(m store.Manifest) time.Duration {
	if len(m.Nemesis) > 1 && slices.ContainsFunc(m.Nemesis, faultkind.HasSteps) { // until the time limit, steps may wait for other faults
		return (extensionMax + 1) * m.TimeLimit
	}
	return extensionMax * m.TimeLimit
}

func (realTime) minOps(n targets.MinOps) int { return n.Containers }
func (realTime) mayBeLate() bool             { return true }
func (realTime) checkers() []checker.Checker { return []checker.Checker{health.Stalls()} }

func (realTime) pace(p nemesis.Plan, m store.Manifest) nemesis.Plan {
	asked := min(m.Rate, enoughRate) * (m.TimeLimit - m.Quiet).Seconds()
	p.Containers = true
	p.Pace = &nemesis.Pace{Patience: m.Recovery, Enough: int(asked / enoughShare), Overtime: max(0, m.TimeLimitMax-m.TimeLimit), Quiet: m.Quiet, LeavesAim: m.FaultsDrawn}
	return p
}

func (realTime) replay(tr *Trial) gen.Generator {
	return newRecast(tr.Script, tr.Manifest, tr.Target.Primary)
}

func (realTime) final(g gen.Generator, m store.Manifest) gen.Generator {
	return &givingUp{final: g, failed: m.Recovery + m.Timeout, silent: max(silentMin, 2*(m.Recovery+m.Timeout))}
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
	case slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Failed && !p.Damaged }):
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
