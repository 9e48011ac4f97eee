package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clusters"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/jobfiles"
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
func (a *app) huntInContainers(cmd *cobra.Command, t targets.Target, f *huntFlags, settings hunts.Settings) error {
	t, err := f.amended(cmd, t)
	if err != nil {
		return err
	}
	plan, tr, err := a.planHunt(cmd, t, f)
	if err != nil {
		return err
	}
	if f.note != "" {
		fmt.Fprintln(a.stderr, f.note)
	}
	kinds := cmp.Or(strings.Join(plan.First().Nemesis, ","), "none")
	settings.Command = shellLine(withoutFlags(cmd, a.args, localFlags)[1:]) + ", with the faults " + kinds
	settings.Guarantees = jobfiles.Guarantees(tr)
	recorder, err := a.beginHunt(settings, f.shard)
	if err != nil {
		return err
	}
	h := &f.hunt
	args := runArgs(cmd, a.args, kinds, !h.Steady)
	pool := clusters.NewPool(clusters.Config{
		Plan: plan, Share: f.shard.Share(settings), Clusters: f.workers, Limit: h.SeedLimit, Program: a.torture(), Limits: a.limits, Known: h.Known,
		Store: a.store, Args: func(seed uint64) []string { return args(seed, "--json") }, Say: func(line string) { a.warn("%s", line) },
	})
	interruptible, stop := a.process.NotifyContext(cmd.Context())
	defer stop()
	ctx, enough := context.WithCancel(interruptible)
	defer enough()
	a.process.SetAdvice("the runs in progress remove their clusters, and " + a.torture() + " clean lists any leftovers")
	defer a.process.SetAdvice("")

	// The pool draws each run, and limits its time.
	h.Target, h.Base, h.Workers, h.Steady, h.Twice, h.SeedLimit = t, plan.First(), pool.Workers(), true, 0, math.MaxInt64
	h.Again = func(seed uint64) string { return a.torture() + " " + shellLine(args(seed)) }
	h.Judged = func(s hunt.Seed) {
		recorder.Judged(s)
		found := s.Error != "" || s.Verdict == checker.Invalid && !s.Known
		if found && !h.KeepGoing || pool.Hopeless() {
			enough()
		}
	}
	h.Beat, h.Each = f.heartbeat, func(t *hunt.Tally) {
		fmt.Fprintln(a.stderr, clustersProgress(t, h.Limit, len(recorder.Groups()), pool.Running()))
	}
	fmt.Fprintf(a.stderr, "hunting %s in containers: %s, faults: %s\n", t.Name, f.seedsText(), strings.ReplaceAll(kinds, ",", ", "))
	tally, err := h.Run(ctx)
	if err != nil {
		return failed(err)
	}
	if len(tally.Found) > 0 {
		tally.Run, _ = hunts.OpenRun(tally.Found[0].Run, a.torture(), a.limits) // the tally names the seed in any case
	}
	result, unsaved := recorder.End(tally, pool.Coverage())
	if f.shard.Of == 0 { // merge writes the page of shards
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
func (a *app) planHunt(cmd *cobra.Command, t targets.Target, f *huntFlags) (*clusters.Plan, *run.Trial, error) {
	if cmd.Flags().Changed("twice") && f.hunt.Twice > 0 {
		return nil, nil, errors.New("--twice compares two simulated runs, and no run in containers repeats exactly. Leave it out")
	}
	place, open := a.containers.Place(), !cmd.Flags().Changed("nemesis")
	if open && !f.hunt.Steady && t.System != nil {
		f.nemesis = promisedFaults(t, place, f)
	}
	given, err := f.manifest(cmd, t, place)
	if err != nil {
		return nil, nil, err
	}
	plan, tr, err := a.planOf(t, given, f.hunt.Steady)
	if err != nil {
		return nil, nil, err
	}
	if f.kubernetes.on == "" { // else the pods run the containers
		if _, _, err := a.choosePlace(cmd.Context(), containers.Name); err != nil {
			return nil, nil, err
		}
	}
	if tr.System == nil {
		return plan, tr, nil
	}
	ctx, stop := a.process.NotifyContext(cmd.Context())
	defer stop()
	faultless := *tr
	if open {
		faultless.Manifest.Nemesis = nil
	}
	s, err := place.Resolve(ctx, &faultless, a.inform)
	if ctx.Err() != nil {
		return nil, nil, commandError(conduct.ErrInterrupted)
	} else if err != nil {
		return nil, nil, failed(err)
	}
	needsDisk := func(kind string) bool { return realsystem.CheckDisks(s, []string{kind}, nil) != nil }
	if i := slices.IndexFunc(given.Nemesis, needsDisk); i >= 0 {
		a.warn("no node has a data directory, so the hunt goes without %s and other faults of disks", given.Nemesis[i])
		given.Nemesis = slices.DeleteFunc(slices.Clone(given.Nemesis), needsDisk)
	}
	return a.planOf(t, given, f.hunt.Steady)
}

// promisedFaults returns the value of --nemesis with all kinds that the system t promises to survive.
func promisedFaults(t targets.Target, place run.Place, f *huntFlags) string {
	t.Faults = t.Offered()
	workload, _, _ := strings.Cut(f.m.Workload, ",")
	kinds := place.Promised(t, store.Manifest{Workload: workload, Model: f.m.Model, Flags: f.givenFlags(t)})
	return cmp.Or(strings.Join(texts(kinds), ","), "all")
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

// Flags of hunt, by name.
const (
	// searchOnly have no effect on the run of a seed, or it gets another value.
	searchOnly = "seeds for first workers keep-going known shard no-shrink seed-limit twice heartbeat nemesis junit summary json verbose"
	// localFlags may differ between the shards of a hunt, or hunts.Settings has them.
	localFlags = searchOnly + " store binary publish"
)

// runArgs returns a function that returns the arguments of the command run for a seed, with more
// flags. huntArgs are those of the hunt cmd, and kinds is the value of --nemesis.
func runArgs(cmd *cobra.Command, huntArgs []string, kinds string, swarm bool) func(seed uint64, more ...string) []string {
	kept := withoutFlags(cmd, huntArgs, searchOnly+" steady world")
	kept[0] = "run"
	drawn := []string{"--world", containers.Name, "--nemesis", kinds}
	if swarm {
		drawn = append(drawn, "--swarm")
	}
	return func(seed uint64, more ...string) []string {
		return shell.WithFlags(kept, slices.Concat(drawn, []string{"--seed", fmt.Sprint(seed)}, more)...)
	}
}

// withoutFlags returns the arguments of the hunt cmd without the named flags and their values. The word hunt is the first.
func withoutFlags(cmd *cobra.Command, args []string, names string) []string {
	kept, named := []string{"hunt"}, false
	for len(args) > 0 && args[0] != "--" {
		long, isFlag := strings.CutPrefix(args[0], "--")
		name, _, joined := strings.Cut(long, "=")
		n, flag := 1, cmd.Flag(name)
		if isFlag = isFlag && flag != nil; isFlag && !joined && len(args) > 1 && (flag.NoOptDefVal == "" || args[1] == "true" || args[1] == "false") {
			n = 2
		}
		switch {
		case args[0] == "hunt" && !named:
			named = true
		case args[0] == "-v", isFlag && slices.Contains(strings.Fields(names), flag.Name):
		default:
			kept = append(kept, args[:n]...)
		}
		args = args[n:]
	}
	return append(kept, args...)
}

// shellLine returns args as a line for a shell.
func shellLine(args []string) string {
	var quoted []string
	for _, arg := range args {
		quoted = append(quoted, shell.Word(arg))
	}
	return strings.Join(quoted, " ")
}
