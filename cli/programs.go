package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// withProgramTarget returns args with the target of --bin after the command, if they have that flag and name no target.
func (a *app) withProgramTarget(root *cobra.Command, args []string) []string {
	flags := args
	if end := slices.Index(args, "--"); end >= 0 {
		flags = args[:end]
	}
	isBin := func(arg string) bool {
		return arg == "--"+programs.Flag || strings.HasPrefix(arg, "--"+programs.Flag+"=")
	}
	if len(a.programs) == 0 || !slices.ContainsFunc(flags, isBin) {
		return args
	}
	cmd, _, err := root.Find(args)
	if err != nil || cmd.Parent() != root || cmd.Name() != spec.Run && cmd.Name() != spec.Hunt {
		return args
	}
	return slices.Insert(slices.Clone(args), slices.Index(args, cmd.Name())+1, a.programs[0].Name)
}

// offerProgramFlag adds --bin to cmd, which is run or hunt, for its help and its completion. A command
// line with that flag goes to a subcommand: see withProgramTarget.
func (a *app) offerProgramFlag(cmd *cobra.Command) {
	if len(a.programs) == 0 {
		return
	}
	usage := fmt.Sprintf("simulate your program, which speaks Maelstrom's protocol; torture %s %s --help has its workloads and flags", cmd.Name(), a.programs[0].Name)
	cmd.Flags().String(programs.Flag, "", usage)
	help.Group(cmd, spec.OwnGroup, programs.Flag+"=COMMAND")
	help.Essential(cmd, programs.Flag)
}

// forProgram returns the settings s for t, the target of --bin, or an error if they lack the program or its workload.
// The faults of a hunt count as given, since the run that repeats a seed has none by default.
func forProgram(s spec.Spec, t targets.Target) (spec.Spec, error) {
	if s.Modes[programs.Flag] == "" {
		return s, errors.New(`--bin is missing: pass the command of your program, such as --bin ./node or --bin "python3 node.py"`)
	}
	flags := node.Options{Flags: s.Modes}
	if err := programs.CheckSecrets(flags); err != nil {
		return s, err
	}
	if s.Base.Workload == "" {
		return s, fmt.Errorf("--workload is missing: pass the one that your program serves, of %s", strings.Join(t.WorkloadNames(), ", "))
	}
	if s.World == spec.Auto {
		s.World = run.Simulator().Name
	} else if !worldkind.Named(s.World).InProcess {
		return s, errors.New("--bin runs the program in the simulator. Leave out --world")
	}
	if s.Command == spec.Hunt && !s.Given("nemesis") && (s.Base.Nodes != 1 || !s.Given("nodes")) {
		s = s.Giving("nemesis")
	}
	if n := s.Base.Nodes; s.Given("nemesis") && s.Given("nodes") && n < 3 && !s.Given("budget") && s.Schedule == "" { // no node is a minority
		s.Base.Budget = "1"
		s = s.Giving("budget")
	}
	if s.Given("on") { // only the pods need the program
		return s, nil
	}
	_, err := programs.Describe(flags, store.Program{})
	return s, err
}

// translateMaelstrom replaces a command line that begins with "maelstrom test" by the one of run or hunt with the same meaning.
func (a *app) translateMaelstrom() error {
	if len(a.args) < 2 || a.args[0] != "maelstrom" || a.args[1] != "test" || asksForHelp(a.args) {
		return nil
	}
	args, notes, err := maelstrom.Translate(a.args[2:])
	if err != nil {
		return fmt.Errorf("%w (see %s maelstrom test --help)", err, a.torture())
	}
	for _, note := range notes {
		a.warn("note: %s", note)
	}
	a.args = args
	return nil
}

// newMaelstromCommand returns the command maelstrom, which only has the help: see translateMaelstrom.
func newMaelstromCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "maelstrom test",
		Short: "Simulate a program with the flags of Maelstrom's command test",
		Long: `The command maelstrom test takes the flags of Maelstrom's command test, with their meanings and defaults.
It translates them into a run or a hunt with --bin.

` + maelstrom.Usage() + exitStatus,
		Example:            "  torture maelstrom test -w broadcast --bin ./node --time-limit 20 --rate 10 --nemesis partition",
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if asksForHelp(args) {
				return cmd.Help()
			}
			return fmt.Errorf("the command line must begin with %s test. Of Maelstrom's commands, torture has only that one", cmd.CommandPath())
		},
	}
}
