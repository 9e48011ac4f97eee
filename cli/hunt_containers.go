package cli

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clusters"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/jobfiles"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/containers"
	"github.com/torture-harness/torture/internal/realsystem"
	"github.com/torture-harness/torture/internal/shell"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
	"github.com/torture-harness/torture/targets"
)

// huntInContainers hunts with a process of the command run for each seed.
func (a *app) huntInContainers(ctx context.Context, t targets.Target, s spec.Spec, settings hunts.Settings) error {
	t, err := s.Amended(t)
	if err != nil {
		return err
	}
	plan, tr, err := a.planHunt(ctx, t, s)
	if err != nil {
		return err
	}
	s = s.WithFaults(plan.First().Nemesis)
	settings.Command = s.Identity()
	settings.Guarantees = jobfiles.Guarantees(tr)
	recorder, err := a.beginHunt(settings, s.Search.Shard)
	if err != nil {
		return err
	}
	h := newHunt(s.Search, settings.Known)
	pool := clusters.NewPool(clusters.Config{
		Plan: plan, Share: s.Search.Shard.Share(settings), Clusters: s.Search.Workers, Limit: h.SeedLimit, Program: a.torture(), Limits: a.limits, Known: h.Known,
		Store: a.store, Args: func(seed uint64) []string { return s.OfChild(seed).Args() }, Say: func(line string) { a.warn("%s", line) },
	})
	interruptible, stop := a.process.NotifyContext(ctx)
	defer stop()
	ctx, enough := context.WithCancel(interruptible)
	defer enough()
	a.process.SetAdvice("the runs in progress remove their clusters, and " + a.torture() + " clean lists any leftovers")
	defer a.process.SetAdvice("")

	// The pool draws each run, and limits its time.
	h.Target, h.Base, h.Workers, h.Steady, h.Twice, h.SeedLimit = t, plan.First(), pool.Workers(), true, 0, math.MaxInt64
	h.Again = func(seed uint64) string { return a.torture() + " " + s.OfSeed(seed).String() }
	h.Judged = func(s hunt.Seed) {
		recorder.Judged(s)
		found := s.Error != "" || s.Verdict == checker.Invalid && !s.Known
		if found && !h.KeepGoing || pool.Hopeless() {
			enough()
		}
	}
	h.Beat, h.Each = s.Search.Heartbeat, func(t *hunt.Tally) {
		fmt.Fprintln(a.stderr, clustersProgress(t, h.Limit, len(recorder.Groups()), pool.Running()))
	}
	fmt.Fprintf(a.stderr, "hunting %s in containers: %s, faults: %s\n", t.Name, s.Search.SeedsText(), strings.ReplaceAll(s.Nemesis, ",", ", "))
	tally, err := h.Run(ctx)
	if err != nil {
		return failed(err)
	}
	if len(tally.Found) > 0 {
		tally.Run, _ = hunts.OpenRun(tally.Found[0].Run, a.torture(), a.limits) // the tally names the seed in any case
	}
	result, unsaved := recorder.End(tally, pool.Coverage())
	if s.Search.Shard.Of == 0 { // merge writes the page of shards
		a.writeHuntPage(recorder.Dir(), result)
	}
	err = a.printHunt(result, false)
	if tally.Run != nil && !a.json {
		fmt.Fprintf(a.stdout, "shrink  %s shrink %s\n", a.torture(), shell.Path(tally.Run.Run))
	}
	return errors.Join(failed(unsaved), err)
}

// planHunt returns the plan of a hunt in containers, and a trial with all of its kinds of faults. It gets
// the images, so that the runs need not.
func (a *app) planHunt(ctx context.Context, t targets.Target, s spec.Spec) (*clusters.Plan, *run.Trial, error) {
	if s.Given("twice") && s.Search.Twice > 0 {
		return nil, nil, errors.New("--twice compares two simulated runs, and no run in containers repeats exactly. Leave it out")
	}
	place, open := a.containers.Place(), !s.Given("nemesis")
	if open && !s.Search.Steady && t.System != nil {
		s.Nemesis = s.PromisedFaults(t, place)
	}
	given, note, err := s.Manifest(t, place)
	if err != nil {
		return nil, nil, err
	}
	plan, tr, err := a.planOf(t, given, s.Search.Steady)
	if err != nil {
		return nil, nil, err
	}
	if !s.Given("on") { // else the pods run the containers
		if _, _, err := a.choosePlace(ctx, containers.Name); err != nil {
			return nil, nil, err
		}
		if note != "" {
			a.inform(note)
		}
	}
	if tr.System == nil {
		return plan, tr, nil
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	faultless := *tr
	if open {
		faultless.Manifest.Nemesis = nil
	}
	resolved, err := place.Resolve(ctx, &faultless, a.inform)
	if ctx.Err() != nil {
		return nil, nil, commandError(conduct.ErrInterrupted)
	} else if err != nil {
		return nil, nil, failed(err)
	}
	needsDisk := func(kind string) bool { return realsystem.CheckDisks(resolved, []string{kind}, nil) != nil }
	if i := slices.IndexFunc(given.Nemesis, needsDisk); i >= 0 {
		a.warn("no node has a data directory, so the hunt goes without %s and other faults of disks", given.Nemesis[i])
		given.Nemesis = slices.DeleteFunc(slices.Clone(given.Nemesis), needsDisk)
	}
	return a.planOf(t, given, s.Search.Steady)
}

// planOf returns the plan for the seeds of t in containers, and the trial of the given settings. If
// steady is set, the seeds draw nothing.
func (a *app) planOf(t targets.Target, given store.Manifest, steady bool) (*clusters.Plan, *run.Trial, error) {
	plan, err := clusters.NewPlan(t, given, steady, func(m store.Manifest) error {
		_, err := a.conductor().Trial(t, m, nil)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	tr, err := a.conductor().Trial(t, plan.First(), nil)
	return plan, tr, err
}
