package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A huntView joins a hunt in one world to the terminal and the signals of this process.
type huntView interface {
	plan(context.Context, campaign.Env) (*campaign.Campaign, error)
	// announce prints the first line of a hunt, and returns the display of its progress.
	announce(*campaign.Campaign) campaign.Progress
	// shrink adds a shrunk run to the tally, and reports whether there is one.
	shrink(context.Context, *hunt.Tally) bool
}

func newHuntView(a *app, t targets.Target, s spec.Spec) huntView {
	if s.External() {
		return soakView{a, t, s}
	}
	if s.SpawnsNodes() {
		return containerView{a, t, s}
	}
	return simulatorView{a, t, s, &campaign.Simulator{
		Start:   startWorker,
		Keeping: func() { terminal.Redraw(a.stderr, "") },
		Lost: func(seed uint64, why error, repeat string) {
			terminal.Redraw(a.stderr, "")
			printError(a.stderr, fmt.Sprintf("torture: seed %d: the run could not be kept: ", seed), why)
			fmt.Fprintf(a.stderr, "repeat  %s\n", repeat)
		},
	}}
}

type simulatorView struct {
	app       *app
	target    targets.Target
	spec      spec.Spec
	simulator *campaign.Simulator
}

func (v simulatorView) plan(_ context.Context, env campaign.Env) (*campaign.Campaign, error) {
	return v.simulator.Plan(env, v.target, v.spec)
}

func (v simulatorView) announce(*campaign.Campaign) campaign.Progress {
	a, search, base := v.app, v.spec.Search, v.simulator.Base()
	a.console().noteBudget(base.Budget, run.Largest(v.target, base))
	fmt.Fprintf(fitted(a.stderr), "hunting %s in the simulator: %s, %s\n", v.target.Name, search.SeedsText(), plural.Count(v.simulator.Capacity(), "worker"))
	if terminal.Is(a.stderr) && !a.json {
		return campaign.Progress{Interval: 200 * time.Millisecond, Show: func(t *hunt.Tally, _, _ int) {
			terminal.Redraw(a.stderr, shortProgress(t, search.For))
		}}
	}
	return campaign.Progress{Interval: search.Heartbeat, Show: func(t *hunt.Tally, _, _ int) { a.inform(progressText(t, search.For)) }}
}

func (v simulatorView) shrink(ctx context.Context, tally *hunt.Tally) bool {
	a, k := v.app, v.simulator.First()
	if v.spec.Search.NoShrink || k == nil || k.Run == nil || k.Err != nil || k.Run.Verdict != checker.Invalid {
		return false
	}
	if a.console().brief() {
		a.warn("saved the whole run as %s", k.Run.Run)
	} else if !a.json {
		fmt.Fprintf(a.stdout, "saved the first invalid run in full, before any shrinking\nwhole run: %s\n", report.Plain(k.Run.Run, 4000))
	}
	if ctx.Err() != nil {
		fmt.Fprintf(fitted(a.stderr), "interrupted before the run was shrunk. To shrink it: %s shrink %s\n", a.torture(), shell.Path(k.Run.Run))
		return false
	}
	if !k.Trial.Place.Repeatable() {
		fmt.Fprintf(fitted(a.stderr), "shrinking takes many minutes in real time. To shrink the run: %s shrink %s\n", a.torture(), shell.Path(k.Run.Run))
		return false
	}
	opened, err := a.limits.Open(k.Run.Run)
	if err == nil {
		tally.Shrunk, err = a.shrink(ctx, k.Trial, opened.History, k.Run.Run, shrinkLimit(k.Trial))
	}
	if err != nil && !errors.As(err, new(verdictError)) { // an interrupt has been reported already
		printError(a.stderr, "torture: the run could not be shrunk: ", err)
	}
	if tally.Shrunk != nil && tally.Shrunk.Run == k.Run.Run { // no smaller run fails
		tally.Shrunk = nil
	}
	return tally.Shrunk != nil
}

type containerView struct {
	app    *app
	target targets.Target
	spec   spec.Spec
}

func (v containerView) plan(ctx context.Context, env campaign.Env) (*campaign.Campaign, error) {
	place, err := planner.Select(v.spec.World, places(v.app.containers))
	if err != nil {
		return nil, err
	}
	return v.engine(ctx, place).Plan(env, v.target, v.spec)
}

func (v containerView) engine(ctx context.Context, place run.Place) campaign.Engine {
	a := v.app
	engine := campaign.Engine{Place: place}
	engine.Ready = func() (err error) {
		if !v.spec.Given("on") { // else the pods run the containers
			_, _, err = a.choosePlace(ctx, place.Name)
		}
		return err
	}
	if worldkind.Named(place.Name).NeedsEngine && !v.spec.Given("on") {
		engine.Injectable = func(kinds []string) ([]string, error) { return a.injectable(ctx, v.target, v.spec, kinds) }
	}
	engine.Resolve = func(tr *run.Trial) (system.System, error) {
		ctx, stop := a.process.NotifyContext(ctx)
		defer stop()
		resolved, err := engine.Place.Resolve(ctx, tr, a.inform)
		if ctx.Err() != nil {
			return resolved, commandError(conduct.ErrInterrupted)
		}
		return resolved, failed(err)
	}
	return engine
}

func (v containerView) announce(c *campaign.Campaign) campaign.Progress {
	a, search := v.app, v.spec.Search
	a.process.SetAdvice("the runs in progress remove their clusters, and " + a.torture() + " clean lists any leftovers")
	fmt.Fprintf(fitted(a.stderr), "hunting %s in containers: %s, faults: %s\n", v.target.Name, search.SeedsText(), strings.ReplaceAll(c.Spec.Nemesis, ",", ", "))
	return campaign.Progress{Interval: search.Heartbeat, Show: func(t *hunt.Tally, finds, running int) {
		a.inform(clustersProgress(t, search.For, finds, running))
	}}
}

// shrink has nothing to do, since Campaign.Examine shrinks runs in containers.
func (containerView) shrink(context.Context, *hunt.Tally) bool { return false }
