package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/jobfiles"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/internal/shell"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/hunt"
	"github.com/torture-harness/torture/targets"
)

// huntSimulated hunts in the simulator, with a worker process for each core.
func (a *app) huntSimulated(ctx context.Context, t targets.Target, s spec.Spec, settings hunts.Settings) error {
	base, tr, note, err := a.planSimulated(t, s)
	if err != nil {
		return err
	}
	a.noteBudget(base.Budget, run.Largest(t, base))
	settings.Guarantees = jobfiles.Guarantees(tr)
	recorder, err := a.beginHunt(settings, s.Search.Shard)
	if err != nil {
		return err
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()

	h, workers := newHunt(s.Search, settings.Known), cmp.Or(s.Search.Workers, runtime.NumCPU())
	h.Target, h.Base, h.Workers, h.Judged, h.Longer = t, base, huntWorkers(workers), recorder.Judged, "raise --seed-limit"
	keeper := a.keeperOf(h, s)
	h.Keep = func(s *hunt.Seed) {
		terminal.Redraw(a.stderr, "")
		keeper.Keep(ctx, s)
	}
	h.Beat, h.Each = s.Search.Heartbeat, func(t *hunt.Tally) { fmt.Fprintln(a.stderr, progressText(t, h.Limit)) }
	if terminal.Is(a.stderr) && !a.json {
		h.Beat, h.Each = 200*time.Millisecond, func(t *hunt.Tally) { terminal.Redraw(a.stderr, shortProgress(t, h.Limit)) }
	}
	if note != "" {
		fmt.Fprintln(a.stderr, note)
	}
	fmt.Fprintf(a.stderr, "hunting %s in the simulator: %s, %s\n", t.Name, s.Search.SeedsText(), plural.Count(workers, "worker"))
	tally, err := h.Run(ctx)
	terminal.Redraw(a.stderr, "")
	if err != nil {
		return failed(err)
	}
	if k := keeper.First; k != nil && k.Run != nil {
		tally.Run = k.Run
		recorder.Kept(k.Run.Manifest.Seed, k.Run.Run)
	}
	a.keepKnown(ctx, h, s, recorder)
	result, unsaved := recorder.End(tally, hunts.Coverage{})
	if !a.json {
		a.printSums(result)
	}
	if !s.Search.NoShrink && a.shrinkFound(ctx, tally, keeper.First) {
		_, unsaved = recorder.End(tally, hunts.Coverage{})
	}
	if s.Search.Shard.Of == 0 { // merge writes the page of shards
		a.writeHuntPage(recorder.Dir(), result)
	}
	return errors.Join(failed(unsaved), a.printHunt(result, true))
}

// planSimulated returns the settings that all seeds of a simulated hunt have, and their trial.
func (a *app) planSimulated(t targets.Target, s spec.Spec) (base store.Manifest, tr *run.Trial, note string, err error) {
	if s.Base.Triggers != nil {
		return base, nil, "", errors.New("--trigger: a hunt has triggers only in containers. Pass --world docker, or leave it out")
	}
	if base, note, err = s.Manifest(t, run.Simulator()); err != nil {
		return base, nil, "", err
	}
	tr, err = a.conductor().Trial(t, base, nil)
	return base, tr, note, err
}

// keeperOf returns a Keeper for the seeds of a simulated hunt, and sets the commands that repeat them.
func (a *app) keeperOf(h *hunt.Hunt, s spec.Spec) *hunt.Keeper {
	h.Again = func(seed uint64) string { return a.torture() + " " + s.OfSeed(seed).String() }
	return &hunt.Keeper{Target: h.Target, Conductor: a.conductor(), Start: startWorker, Lost: func(s hunt.Seed, why error) {
		printError(a.stderr, fmt.Sprintf("torture: seed %d: the run could not be kept: ", s.Seed), why)
		fmt.Fprintf(a.stderr, "repeat  %s\n", h.Again(s.Seed))
	}, Twice: func(seed uint64) string {
		return a.torture() + " " + s.Twice(seed).String()
	}}
}

// keepKnown keeps one run of each known group that has none.
func (a *app) keepKnown(ctx context.Context, h *hunt.Hunt, s spec.Spec, recorder *hunts.Recorder) {
	keeper := a.keeperOf(h, s)
	keeper.Apart = true // a node may get stuck
	kept := map[uint64]bool{}
	for _, g := range recorder.Groups() {
		if g.Known && g.Run == "" && !kept[g.Seed] && ctx.Err() == nil {
			s := hunt.Seed{Seed: g.Seed, Manifest: h.Manifest(g.Seed)}
			keeper.Keep(ctx, &s)
			recorder.Kept(s.Seed, s.Run)
			kept[s.Seed] = true
		}
	}
}

// shrinkFound shrinks k, the run of the first failing seed, which may be nil. It stores the result in
// tally, and reports whether there is one.
func (a *app) shrinkFound(ctx context.Context, tally *hunt.Tally, k *hunt.Kept) bool {
	if k == nil || k.Run == nil || k.Err != nil || k.Run.Verdict != checker.Invalid {
		return false
	}
	if !a.json {
		fmt.Fprintf(a.stdout, "whole run: %s\n", report.Plain(k.Run.Run, 4000))
	}
	if ctx.Err() != nil {
		fmt.Fprintf(a.stderr, "interrupted before the run was shrunk. To shrink it: %s shrink %s\n", a.torture(), shell.Path(k.Run.Run))
		return false
	}
	opened, err := a.limits.Open(k.Run.Run)
	if err == nil {
		tally.Shrunk, err = a.shrink(ctx, k.Trial, opened.History, k.Run.Run, time.Minute)
	}
	if err != nil && !errors.As(err, new(verdictError)) { // an interrupt has been reported already
		printError(a.stderr, "torture: the run could not be shrunk: ", err)
	}
	return tally.Shrunk != nil
}
