// Package cli implements the command torture for any list of targets. A program with
// its own targets needs only this:
//
//	func main() { cli.Main(myTarget) }
//
// The package contains the commands, their flags and their output. The work is done by
// the packages run, internal/results/conduct, internal/hunt, docker and report.
package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/interimcheck"
	"github.com/torture-harness/torture/cli/internal/jobfiles"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/process"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/suggest"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/pinned"
	"github.com/torture-harness/torture/internal/blackbox/relay"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/targets"
)

// app holds the state that all commands share.
type app struct {
	stdout, stderr io.Writer
	process        *process.Process // the present process; nil in tests and internal commands
	args           []string         // command line without the program's name; also noted in run.json
	program        string           // how the user started torture, see suggest.StartedBy; "" means torture
	installed      string           // name by which the shell has found this program on the PATH, for the help; else ""
	store          string
	storeFlag      *pflag.Flag // flag that sets store
	json           bool
	verbose        bool
	limits         store.Limits   // limits on the size of input files
	hangLimit      time.Duration  // time after which a run without progress is aborted; 0: the default of package conduct
	handlerLimit   time.Duration  // real time that a simulated node may spend in one handler; 0: the default of package conduct
	job            jobfiles.Files // files for CI systems
	trust          conduct.Trust  // which stored runs the command may execute
	containers     containers.Options
	sabotage       sim.Sabotage      // makes simulated faults fail silently, to test that torture notices; "" outside of tests
	targets        targets.Catalogue // targets of this program that the simulator can run
	systems        targets.Catalogue // its real systems
	programs       targets.Catalogue // the target of --bin, unless a user's target has its name
	subcommands    subcommands

	ofSettings *secret.Set   // the secrets of a run or a hunt, once its system is read
	replaced   []replacement // values of repeated flags of which the user has not yet been warned
	omissions  []string      // notes on the default faults that the engine cannot inject
	result     layout.Brief  // the last lines on a terminal; after a result in detail, only the next command
}

// Main runs the command torture for these targets, with the arguments of the process. It
// does not return: it ends the process with torture's exit code. Only the function main
// of package main may call it.
func Main(all ...targets.Target) {
	_, source, _, _ := runtime.Caller(1)
	a := &app{args: os.Args[1:], program: suggest.StartedBy(os.Args[0], source), targets: all}
	if !strings.ContainsAny(os.Args[0], `/\`) {
		a.installed = os.Args[0]
	}
	os.Exit(supervised(a.args, a.executeIn))
}

// internalCommand reports whether args name a command that only torture itself starts:
// a node, its agent, the relay of clients, an interim check, the guardian of a drill, or a worker or a pod of a hunt.
func internalCommand(args []string) bool {
	return len(args) > 0 && slices.Contains([]string{"node", "agent", relay.Command, "hunt-worker", pod.Command, interimcheck.Command, external.GuardianCommand}, args[0])
}

// asksForHelp reports whether args only ask for help, or for the completion of a command line.
func asksForHelp(args []string) bool {
	if len(args) > 0 && (args[0] == "help" || strings.HasPrefix(args[0], cobra.ShellCompRequestCmd)) {
		return true
	}
	return slices.Contains(args, "--help") || slices.Contains(args, "-h")
}

// supervised calls work in a child process, see process.Run. For an internal command it
// calls work in this process, with a nil Process, since another torture watches that.
func supervised(args []string, work func(*process.Process) int) int {
	if internalCommand(args) {
		return work(nil)
	}
	return process.Run(work, func(err error) { printError(os.Stderr, "torture failed: ", err) })
}

// executeIn runs the command line in process p, which may be nil, and returns the exit
// code.
func (a *app) executeIn(p *process.Process) int {
	a.process, a.stdout, a.stderr = p, p.Output(os.Stdout), p.Output(os.Stderr)
	maskLibraries(a.args)
	return a.execute()
}

// execute runs the command line and returns the exit code. a.stdout and a.stderr must be
// set.
func (a *app) execute() (code int) {
	a.stdout, a.stderr = terminal.New(a.stdout), terminal.New(a.stderr)
	defer func() {
		if p := recover(); p != nil {
			// Go would exit with 2, which is a verdict.
			fmt.Fprintf(a.stderr, "torture failed: panic: %v\n%s", p, debug.Stack())
			code = exitFailed
		}
	}()
	if err := a.translateMaelstrom(); err != nil {
		return exitCode(err, a.stderr)
	}
	if !internalCommand(a.args) && !asksForHelp(a.args) {
		output.RemoveOlder(a.args)
	}
	a.separateSystems()
	root := newTopLevel(a)
	a.subcommands.addFor(root, a.args)
	args := append([]string{}, a.withProgramTarget(root, a.args)...) // for nil, cobra would take os.Args
	root.SetArgs(args)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		err := output.CheckFlags(cmd.Flags()) // noteRepeats parses them again
		if err == nil {
			a.noteRepeats(cmd, args)
		}
		return err
	}
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	ctx := pinned.NewContext(context.Background())
	err := a.masked(root.ExecuteContext(ctx))
	if a.ofSettings != nil { // otherwise a dropped value may be a secret of a compose file that could not be read
		a.warnOfRepeats()
	}
	a.printBrief(err)
	return exitCode(a.adviser().explainUnknownCommand(root, err), a.stderr)
}

// newTopLevel returns the command torture with its commands. a.subcommands adds the levels below.
func newTopLevel(a *app) *cobra.Command {
	root := &cobra.Command{
		Use:   "torture COMMAND",
		Short: "Test distributed algorithms by fault injection",
		Long: `torture runs a cluster under client load, injects faults, and checks the recorded history against
the system's guarantees. It tests your own system in containers, or a built-in system (a target) in
containers or in a deterministic simulator.

Easily confused:
  list, targets      list shows your recorded runs; targets shows what can be run
  replay, reproduce  replay repeats a run of yours; reproduce triggers a published bug, as in etcd
  prune, clean       prune deletes runs from the disk; clean removes what is left in Docker` + exitStatus +
			"\n\nFor a command's flags, see torture COMMAND --help. For a target's, see torture run TARGET --help.",
		Example: examples(a.sample(),
			"run --compose FILE --client PROGRAM  # test your own system once",
			"hunt --compose FILE --client PROGRAM  # test it until a run finds an anomaly",
			"run TARGET --world sim --seed 7  # one simulated run, repeatable by its seed",
			"hunt TARGET --seeds 1000  # many simulated runs, on all cores"),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetFlagErrorFunc(a.adviser().flagError)
	root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: a.torture()} // of messages and usage lines
	root.Version = version()
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		columns := cmp.Or(columnsOf(a.stdout), help.Width)
		fmt.Fprint(cmd.OutOrStdout(), help.PageWithin(columns, cmd, cmp.Or(a.installed, a.torture())))
	})
	root.PersistentFlags().StringVar(&a.store, "store", spec.StoreDefault, "directory of the recorded runs")
	a.storeFlag = root.PersistentFlags().Lookup("store")
	root.PersistentFlags().BoolVar(&a.json, "json", false, "print results as JSON")
	root.PersistentFlags().BoolVarP(&a.verbose, "verbose", "v", false, "print results in detail, as a pipe gets them, and write a log to stderr")
	root.AddCommand(newNodeCommand(a), newAgentCommand(a), newRelayCommand(), newHuntWorkerCommand(a), newHuntPodCommand(), newInterimCommand(a), newGuardianCommand())
	if internalCommand(a.args) { // nodes start again and again, and the other commands take time to build
		return root
	}
	help.Group(root, "Flags of all commands", "store=DIR json verbose")
	help.Commands(root, "Test a system", newRunCommand(a), newHuntCommand(a), newWorkloadsCommand(a), newTargetsCommand(a), newDoctorCommand(a))
	help.Commands(root, "Study the results", newListCommand(a), newServeCommand(a), newReplayCommand(a), newShrinkCommand(a), newCheckCommand(a))
	root.AddCommand(newBenchCommand(a), newCleanCommand(a), newConvertCommand(a), newExploreCommand(a), newFindingsCommand(a), newGenCommand(a),
		newMaelstromCommand(), newMatrixCommand(a), newMergeCommand(a), newPruneCommand(a), newReproduceCommand(a), newSelftestCommand(a), newShareCommand(a))
	root.SetHelpCommand(a.newHelpCommand(root))
	root.InitDefaultHelpCmd()
	root.SuggestionsMinimumDistance = 2
	root.Flags().Bool("version", false, "print the version")
	return root
}

// oneArgument returns a check that a command has exactly one argument. what describes
// the argument in the error.
func oneArgument(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 {
			return nil
		}
		return fmt.Errorf("%s needs one %s, and got %s (see %s --help)", cmd.Name(), what, plural.Count(len(args), "argument"), cmd.CommandPath())
	}
}

// logger returns a logger that writes everything to file, unless file is nil. On stderr
// it shows warnings, and with --verbose also information.
func (a *app) logger(file *os.File) *zap.Logger {
	config := zap.NewProductionEncoderConfig()
	config.EncodeTime = zapcore.ISO8601TimeEncoder
	// Errors end the command, which prints them itself.
	level := zap.LevelEnablerFunc(func(l zapcore.Level) bool {
		return l == zapcore.WarnLevel || a.verbose && l >= zapcore.InfoLevel
	})
	cores := []zapcore.Core{zapcore.NewCore(zapcore.NewConsoleEncoder(config), zapcore.Lock(zapcore.AddSync(a.stderr)), level)}
	if file != nil {
		cores = append(cores, zapcore.NewCore(zapcore.NewJSONEncoder(config), zapcore.Lock(file), zapcore.DebugLevel))
	}
	// If the log cannot be written, neither can the history, and that error is printed.
	return zap.New(zapcore.NewTee(cores...), zap.ErrorOutput(zapcore.AddSync(io.Discard)))
}

// torture returns the words with which the user started this program, such as
// "go run ./cmd/torture". All printed commands begin with them, so that the user can paste
// them.
func (a *app) torture() string { return cmp.Or(a.program, "torture") }
