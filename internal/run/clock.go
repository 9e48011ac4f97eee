package run

import (
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// A clock has the parts of a run that depend on how time passes in its world.
type clock interface {
	// timeLimitMax returns the time until which a run with faults and the default time limit may
	// go on, or 0 if it ends at that limit.
	timeLimitMax(store.Manifest) time.Duration
	// minOps returns how many operations must succeed; with fewer, the run is vacuous.
	minOps(targets.MinOps) int
	// pace returns the plan of faults, adapted to the speed of the cluster.
	pace(nemesis.Plan, store.Manifest) nemesis.Plan
	// replay returns the generator that plays the trial's script.
	replay(*Trial) gen.Generator
	// final returns the generator of final operations, with the limits that the world needs.
	final(gen.Generator, store.Manifest) gen.Generator
	// checkers returns the checkers of the world's own punctuality.
	checkers() []checker.Checker
	// mayBeLate reports whether an overloaded machine can slow the nodes down.
	mayBeLate() bool
}

// virtualTime is the clock of a world that is never late. A hunt makes up for a run that tests
// little, so faults do not wait for the cluster.
type virtualTime struct{}

func (virtualTime) minOps(n targets.MinOps) int                           { return n.Sim }
func (virtualTime) pace(p nemesis.Plan, _ store.Manifest) nemesis.Plan    { return p }
func (virtualTime) final(g gen.Generator, _ store.Manifest) gen.Generator { return g }
func (virtualTime) checkers() []checker.Checker                           { return nil }
func (virtualTime) mayBeLate() bool                                       { return false }

// timeLimitMax grants overtime, since a seed may draw long outages, or too light a load for its faults.
// A run with a planted bug gets none, so that the seeds that show the bug stay the same.
func (virtualTime) timeLimitMax(m store.Manifest) time.Duration {
	if m.Bug != "" {
		return 0
	}
	return extensionMax * m.TimeLimit
}

// replay plays the script as it is, since the seed leads to the same leaders.
func (virtualTime) replay(tr *Trial) gen.Generator {
	return gen.Any(gen.Replay(tr.Script), lasting{histories.Time(tr.Manifest.End)})
}

// lasting is a generator without operations that keeps a replay going until end, for what
// nodes do after the last operation.
type lasting struct{ end histories.Time }

func (l lasting) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if ctx.Time >= l.end {
		return nil, nil, 0
	}
	return nil, l, l.end
}

func (l lasting) Update(gen.Context, gen.Op) gen.Generator { return l }
