package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/containers"
	"github.com/torture-harness/torture/internal/external"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/internal/realsystem"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/targets"
)

func newRunCommand(a *app) *cobra.Command {
	cmd := a.perTarget(a.catalogue(), &cobra.Command{
		Use:   "run TARGET",
		Short: "Run a target, or your own system, once under faults, and judge it",
		Long: `Run starts a cluster of a target's nodes. It injects faults while clients send operations, and
verifies each fault at its victims. Then it cures all faults, waits until the cluster has recovered,
and reads the final state. The target's checkers judge the recorded history.

Flags follow the target's name, and torture run TARGET --help adds the target's own. To test your
own system, pass --compose or --image in place of a target, and --client. For a system that already
runs, pass --at and --client. --generator and --judge give either a workload of your own.` + exitStatus + seeAlso("faults", "timing", "own-system", "run-files"),
		Example: examples(a.sample(), slices.Concat(
			[]string{"run TARGET --world sim --seed 7 --nemesis FAULTS --time-limit 30s"}, killLeader(a.sample()),
			[]string{`run --compose compose.yaml --client "python3 client.py"`, "run --image my-store --port 8080 --client ./client --workload set"})...),
	}, a.newRunTarget)
	var own *runFlags
	own = a.acceptOwnSystem(cmd, func(t targets.Target) *runFlags { return a.addRunFlags(cmd, t) },
		func(t targets.Target) error { return a.runTarget(cmd, t, own) })
	own.programs.add(cmd)
	a.acceptRunningSystem(cmd, own)
	groupTrialFlags(cmd, targets.Target{}, mainRunFlags, "")
	return cmd
}

// mainRunFlags are the flags of run that a new user needs first, as help.Group takes them.
const mainRunFlags = "world time-limit nodes workload model nemesis=KINDS bug seed swarm"

func (a *app) newRunTarget(t targets.Target) *cobra.Command {
	var flags *runFlags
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.runTarget(cmd, t, flags)
		},
	}
	flags = a.addRunFlags(cmd, t)
	groupTrialFlags(cmd, t, mainRunFlags, "")
	return cmd
}

// runFlags holds the flags of the command run.
type runFlags struct {
	*trialFlags
	system   systemFlags
	programs ownWorkloadFlags
	at       []string // addresses of nodes that already run
	world    string
	seed     uint64
	swarm    bool
}

// addRunFlags adds the flags for a run of t to cmd, whose RunE must be set.
func (a *app) addRunFlags(cmd *cobra.Command, t targets.Target) *runFlags {
	flags := &runFlags{trialFlags: addTrialFlags(cmd, t)}
	a.addContainerFlags(cmd)
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, &t)
	cmd.Flags().StringVar(&flags.world, "world", auto, "where nodes run: sim (the simulator), docker (containers), or auto: docker if an engine answers, else sim")
	complete(cmd, "world", append(a.worlds(), auto)...)
	cmd.Flags().Uint64Var(&flags.seed, "seed", 0, "seed of the faults and load; in sim, of the whole run (default: random)")
	cmd.Flags().StringVar(&flags.schedule, "schedule", "", "file of faults to inject, instead of drawn ones")
	flags.addTriggerFlag(cmd)
	cmd.Flags().BoolVar(&flags.swarm, "swarm", false, "draw all other settings from --seed: repeats that seed of a hunt")
	help.General(cmd.Flags().Lookup("timeout"), "time limit of a client's operation (default 2s for real systems and your own; for other targets 5s in containers, 1s in sim)")
	help.General(cmd.Flags().Lookup("nemesis"), "comma-separated faults, such as partition,kill,pause,clock; none; or all that the target's guarantees cover "+
		"(default all; for your own system "+ownFaults+"; for other real systems also power and stop, as far as covered)")
	if t.System != nil {
		flags.addSystemFlags(cmd)
		flags.world = containers.Name
	} else {
		complete(cmd, "trigger", nemesis.OnLeader)
	}
	a.addTargetFlags(cmd, t, flags.trialFlags)
	return flags
}

func (f *runFlags) addTriggerFlag(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.m.Triggers, "trigger", nil, "faults fall at an event: disk (a write, sync, rename or unlink), leader (a new one), or log:REGEXP; can be repeated")
}

// amended returns t with the programs and the image that the flags name.
func (f *runFlags) amended(cmd *cobra.Command, t targets.Target) (_ targets.Target, err error) {
	if t, err = f.programs.apply(cmd, t); err != nil {
		return t, err
	}
	if t, err = realsystem.Amended(t, f.system.client, f.system.image); err != nil {
		return t, err
	}
	return realsystem.WithClientIn(t, f.system.clientIn, f.system.client)
}

// runTarget runs t once, and prints the outcome.
func (a *app) runTarget(cmd *cobra.Command, t targets.Target, flags *runFlags) (err error) {
	if t, err = flags.amended(cmd, t); err != nil {
		return err
	}
	place, why := external.Place(), ""
	if len(flags.at) == 0 {
		if place, why, err = a.choosePlace(cmd.Context(), flags.world); err != nil {
			return err
		}
	}
	m, err := flags.manifest(cmd, t, place)
	if err != nil {
		return err
	}
	m.Seed = flags.seed
	if !cmd.Flags().Changed("seed") {
		m.Seed = newSeed()
	}
	var drawn store.Manifest // the settings before the seed draws the open ones
	switch {
	case !flags.swarm:
	case flags.schedule != "" || place.External:
		return errors.New("--swarm draws the faults, so it works only without a schedule, and without --at. Leave one of the flags out")
	case !place.Repeatable() && flags.world == auto:
		return errors.New("--swarm repeats a seed of a hunt, and each world draws other settings. Pass --world sim or --world docker")
	case !place.Repeatable():
		plan, _, err := a.planOf(t, m, false)
		if err != nil {
			return err
		}
		m = plan.Manifest(m.Seed)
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
	if flags.schedule != "" {
		if script, err = a.readFaults(cmd, flags.schedule, t.With(t.FlagsOf(m.Bug, m.Flags)).Size(), &m); err != nil {
			return err
		}
	}
	tr, err := a.conductor().Trial(t, m, script)
	if err != nil {
		return err
	}
	size := tr.Manifest.Nodes
	if flags.swarm && place.Repeatable() { // the same note as in a hunt, where other seeds draw more nodes
		size = run.Largest(t, drawn)
	}
	a.noteBudget(tr.Manifest.Budget, size)
	if flags.note != "" {
		fmt.Fprintln(a.stderr, flags.note)
	}
	if why != "" {
		fmt.Fprintf(a.stderr, "in %s, since %s\n", place.Title, why)
	}
	fmt.Fprintf(a.stderr, "%s in %s, seed %d: %s, %s, faults: %s\n", t.Name, place.Title, m.Seed,
		plural.Count(tr.Manifest.Nodes, "node"), plural.Count(tr.Manifest.Clients, "client"), cmp.Or(join(m.Nemesis), "none"))
	ctx, stop := a.process.NotifyContext(cmd.Context())
	defer stop()
	return a.printOutcomeOr(a.addRun(a.conduct(ctx, tr, nil)))
}

// readFaults reads the schedule at path, and notes its kinds of faults in m. size is the
// number of nodes if m does not set it.
func (a *app) readFaults(cmd *cobra.Command, path string, size int, m *store.Manifest) ([]histories.Op, error) {
	for _, name := range []string{"nemesis", "interval", "aim", "budget", "trigger"} {
		if cmd.Flags().Changed(name) {
			return nil, fmt.Errorf("--schedule and --%s: a schedule already defines all faults, with their victims and times. Pass only one of the two flags", name)
		}
	}
	s, err := a.limits.ReadSchedule(path)
	if err != nil {
		return nil, err
	}
	var nodes []string
	for i := range cmp.Or(m.Nodes, size) {
		nodes = append(nodes, fmt.Sprintf("n%d", i+1))
	}
	if err := nemesis.CheckScript(s.Ops, nodes); err != nil {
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
