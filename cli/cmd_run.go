package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/targets"
)

func newRunCommand(a *app) *cobra.Command {
	cmd := a.perTarget(a.catalogue(), &cobra.Command{
		Use:   "run TARGET",
		Short: "Run a target, or your own system, once under faults, and check the history",
		Long: waysIn + `Run starts a cluster, injects faults while clients send operations, and verifies that each fault
took effect. Then it heals all faults, waits for the cluster to recover, reads the final state, and
checks the recorded history. --client also works with --image or --at. To test a built-in system,
name it as TARGET; torture run TARGET --help lists its flags.` + exitStatus + seeAlso("faults", "timing", "own-system", "run-files"),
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
	lines := []string{"run TARGET", second, "run TARGET --nemesis FAULTS --time-limit 30s"}
	if t.Programs {
		lines = []string{"run --bin ./node --workload broadcast", "run --bin ./kv.py --workload lin-kv --nemesis partition,kill"}
	}
	cmd := &cobra.Command{
		Use:     t.Name,
		Short:   t.Doc,
		Long:    targetHelp("run", t, "faults", "timing"),
		Example: examples(t, lines...),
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
			return a.withMistake(err, t, s)
		}
	}
	engine := containerView{a, t, s}.engine(ctx, place)
	tr, faults, err := a.planner().Run(t, s, engine, func(line string) { a.warn("%s", line) })
	if err != nil {
		return err
	}
	s.Drill.Arm(tr)
	m := tr.Manifest
	if why != "" {
		fmt.Fprintf(fitted(a.stderr), "in %s, since %s\n", place.Title, why)
	}
	fmt.Fprintf(fitted(a.stderr), "%s in %s, seed %d: %s, %s, faults: %s\n", t.Name, place.Title, m.Seed,
		plural.Count(m.Nodes, "node"), plural.Count(m.Clients, "client"), cmp.Or(join(faults), "none"))
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	o, err := a.addRun(a.conduct(ctx, tr, nil))
	err = a.printOutcomeOr(o, err)
	if o != nil {
		a.result.Next = a.next().AfterRun(s, o)
	}
	return err
}

// withMistake returns err, the error of the engine, followed by a mistake in the flags or the schedule of the run s
// if there is one. The exit code stays that of err.
func (a *app) withMistake(err error, t targets.Target, s spec.Spec) error {
	if !errors.As(err, new(failure)) {
		return err
	}
	_, _, mistake := a.planner().Run(t, s, campaign.Engine{Place: a.containers.Place()}, func(string) {})
	if mistake == nil {
		return err
	}
	return failed(fmt.Errorf("%w\nThe run would not start with an engine either: %w", err, mistake))
}

// planner returns the Planner of this command, whose flags must be parsed.
func (a *app) planner() planner.Planner {
	return planner.Planner{Conductor: a.conductor(), CheckImage: docker.ValidateImage}
}
