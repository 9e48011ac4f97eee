package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/adapter/containers"
	"github.com/torture-harness/torture/internal/adapter/external"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/targets"
)

func newRunCommand(a *app) *cobra.Command {
	cmd := a.perTarget(a.catalogue(), &cobra.Command{
		Use:   "run TARGET",
		Short: "Run a target, or your own system, once under faults, and judge it",
		Long: `Run starts a cluster of a target's nodes. It injects faults while clients send operations, and
verifies each fault at its victims. Then it heals all faults, waits until the cluster has recovered,
and reads the final state. The target's checkers judge the recorded history.

Flags follow the target's name, and torture run TARGET --help adds the target's own. To test your
own system, pass --compose or --image in place of a target, and --client. For a system that already
runs, pass --at and --client. --generator and --judge give either a workload of your own.` + exitStatus + seeAlso("faults", "timing", "own-system", "run-files"),
		Example: examples(a.sample(), slices.Concat(
			[]string{"run TARGET --world sim --seed 7 --nemesis FAULTS --time-limit 30s"}, killLeader(a.sample()),
			[]string{`run --compose compose.yaml --client "python3 client.py"`, "run --image my-store --port 8080 --client ./client --workload set"})...),
	}, newRunTarget)
	acceptSettings(a, cmd, spec.Form{Command: spec.Run, Target: spec.OwnSystem(), Own: true}, runTarget)
	return cmd
}

func newRunTarget(a *app, t targets.Target) *cobra.Command {
	second := "run TARGET --world sim --seed 7 --bug BUG"
	if t.System != nil {
		second = "run TARGET --nemesis none"
	}
	cmd := &cobra.Command{
		Use:     t.Name,
		Short:   t.Doc,
		Long:    targetHelp("run", t, "faults", "timing"),
		Example: examples(t, "run TARGET", second, "run TARGET --nemesis FAULTS --time-limit 30s"),
		Args:    cobra.NoArgs,
	}
	acceptSettings(a, cmd, spec.Form{Command: spec.Run, Target: t}, runTarget)
	return cmd
}

// runTarget runs t once, and prints the outcome.
func runTarget(ctx context.Context, a *app, t targets.Target, s spec.Spec) (err error) {
	if t, err = s.Amended(t); err != nil {
		return err
	}
	place, why := external.Place(), ""
	if len(s.System.At) == 0 {
		if place, why, err = a.choosePlace(ctx, s.World); err != nil {
			return err
		}
	}
	inContainers := place.Name == containers.Name
	m, note, err := a.givenSettings(ctx, t, s, place)
	if err != nil {
		return err
	}
	m.Seed = s.Seed
	if !s.Given("seed") {
		m.Seed = newSeed()
	}
	var drawn store.Manifest // the settings before the seed draws the open ones
	switch {
	case !s.Swarm:
	case s.Schedule != "" || place.External:
		return errors.New("--swarm draws the faults, so it works only without a schedule, and without --at. Leave one of the flags out")
	case !place.Repeatable() && s.World == spec.Auto:
		return errors.New("--swarm repeats a seed of a hunt, and each world draws other settings. Pass --world sim or --world docker")
	case !place.Repeatable():
		plan, _, err := campaign.Draws(a.conductor(), t, s, m)
		if err != nil {
			return err
		}
		m = plan.Manifest(m.Seed)
		if t, err = s.WithSettings(t, m.Settings); err != nil {
			return err
		}
	default:
		if m.Triggers != nil {
			return errors.New("--swarm repeats a seed of a hunt, whose faults have no triggers. Pass only one of --swarm and --trigger")
		}
		if _, err := a.conductor().Trial(t, m, nil); err != nil {
			return err
		}
		drawn, m = m, run.Draw(t, m)
	}
	var script []histories.Op
	if s.Schedule != "" {
		if err := s.CheckSchedule(); err != nil {
			return err
		}
		if script, err = readFaults(a.limits, s.Schedule, t.With(t.FlagsOf(m.Bug, m.Flags)), &m); err != nil {
			return err
		}
	}
	tr, err := a.conductor().Trial(t, m, script)
	if err != nil {
		return err
	}
	if inContainers && s.Schedule != "" {
		if _, err := a.injectable(ctx, t, s, m.Nemesis); err != nil {
			return err
		}
	}
	size := tr.Manifest.Nodes
	if s.Swarm && place.Repeatable() { // the same note as in a hunt, where other seeds draw more nodes
		size = run.Largest(t, drawn)
	}
	a.console().noteBudget(tr.Manifest.Budget, size)
	if m.Budget == "" && strings.Contains(tr.Manifest.Budget, "=") {
		a.warn("note: faults spare a majority of each quorum, as with --budget %q. --budget minority lifts that", tr.Manifest.Budget)
	}
	if note != "" {
		fmt.Fprintln(a.stderr, note)
	}
	if why != "" {
		fmt.Fprintf(a.stderr, "in %s, since %s\n", place.Title, why)
	}
	fmt.Fprintf(a.stderr, "%s in %s, seed %d: %s, %s, faults: %s\n", t.Name, place.Title, m.Seed,
		plural.Count(tr.Manifest.Nodes, "node"), plural.Count(tr.Manifest.Clients, "client"), cmp.Or(join(m.Nemesis), "none"))
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	return a.printOutcomeOr(a.addRun(a.conduct(ctx, tr, nil)))
}

// givenSettings returns the settings of a run before its seed draws any, and a note for the user. With --swarm, a real
// system has the default faults of a hunt. A run has fewer by default, so its seed would draw other settings than in the hunt.
func (a *app) givenSettings(ctx context.Context, t targets.Target, s spec.Spec, place run.Place) (store.Manifest, string, error) {
	drawsFaults := place.Name == containers.Name && s.Schedule == ""
	if drawsFaults && s.Swarm && t.System != nil && !s.Given("nemesis") {
		env := campaign.Env{Conductor: a.conductor(), Warn: func(line string) { a.warn("%s", line) }}
		return containerView{a, t, s}.engine(ctx).Given(env, t, s)
	}
	m, note, err := s.Manifest(t, place)
	if err == nil && drawsFaults {
		m.Nemesis, err = a.injectable(ctx, t, s, m.Nemesis)
	}
	return m, note, err
}

// readFaults reads the schedule at path, and notes its kinds of faults in m. The result has
// nodes of t in place of their roles.
func readFaults(limits store.Limits, path string, t targets.Target, m *store.Manifest) ([]histories.Op, error) {
	s, lines, err := limits.ReadScheduleLines(path)
	if err != nil {
		return nil, err
	}
	cluster := t.Cluster(cmp.Or(m.Nodes, t.Size()))
	if s.Ops, err = nemesis.ResolveSchedule(s.Ops, path, lines, cluster); err != nil {
		return nil, err
	}
	if err := nemesis.CheckScript(s.Ops, cluster.Nodes); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	m.Schedule, m.Nemesis = true, nil
	for _, op := range s.Ops {
		if f, err := nemesis.Decode(op); err == nil && op.F == histories.Inject && !slices.Contains(m.Nemesis, string(f.Kind)) {
			m.Nemesis = append(m.Nemesis, string(f.Kind))
		}
	}
	return s.Ops, nil
}

// newSeed returns a random seed.
func newSeed() uint64 { return uint64(rand.Uint32()) }
