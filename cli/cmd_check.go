package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
)

var errRenameRun = errors.New("--rename: the target defines the operations of a run. To rename them, pass the run's history.jsonl instead of the directory")

func newCheckCommand(a *app) *cobra.Command {
	f := filecheck.Options{}
	var renames []string
	var judge string
	cmd := &cobra.Command{
		Use:   "check FILE|DIR",
		Short: "Check a history file from torture or Jepsen, or check a recorded run again",
		Long: `Check judges a recorded history, for example for linearizability or an isolation level.

For a file it uses the checker that --checker names. Without --checker, it guesses the workload from
the operations, and prints the flags that the guess stands for. The file holds JSON or Jepsen's EDN,
and may be compressed. - is standard input. For a directory of Jepsen's store, check reads its
history.edn. Each anomaly is saved as a minimal history that reproduces it: in the folder anomalies
of --report, or else of --store.

If the checker skips operations or fields that could change the verdict, or if values have other
forms than it expects, the verdict is unknown. The reason then names a flag, such as --rename.

For the directory of a run, check uses the run's own checkers. It replaces the run's result.json and
report.html.

--classify names the strongest models that a file or a run satisfies, and changes no run. It exits
with the verdict of --model; without one, with 1 if no model holds and 2 if one is undecided.

--judge names a program of yours that judges the history. A run that had one needs the flag again,
since check executes no stored command. A run in which a judge has found anomalies stays invalid.` + exitStatus + `

See also:
  torture help checkers       all checkers
  torture help checkers NAME  the options and anomalies of one checker
  torture help models         the values of --model
  torture help histories      the format of a file`,
		Example: examples(a.sample(),
			"gen list-append --anomaly G2-item --out history.edn  # a history to try",
			"check history.edn  # guess the checker",
			"check history.edn --model snapshot-isolation --report report",
			"check history.edn --classify  # which models hold?",
			"gen cas-register --keys 3 --out cas.edn",
			"check cas.edn --checker linearizable --model cas-register --independent",
			"gen bank --out bank.jsonl",
			"check bank.jsonl --checker bank --option total=100",
			recordExample,
			"check demo/*  # judge that run again"),
		Args: cobra.MatchAll(oneArgument("FILE or DIR"), func(_ *cobra.Command, args []string) error {
			if dir := store.Dir(args[0]); f.ReportDir != "" && !f.Classify && exists(dir.Path(store.ManifestName)) {
				a.warn("note: --report is for files. The report of a run is %s", dir.Path(store.ReportName))
				f.ReportDir = "" // before the outputs are checked
			}
			return nil
		}),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := args[0]
			f.IndependentSet = cmd.Flags().Changed("independent")
			if !slices.Contains([]string{filecheck.OrderBoth, filecheck.OrderFile, filecheck.OrderTime}, f.Order) {
				return fmt.Errorf("--order %s: want %s, %s or %s", f.Order, filecheck.OrderFile, filecheck.OrderTime, filecheck.OrderBoth)
			}
			short := map[string]string{}
			for _, name := range filecheck.ShortOptions {
				if flag := cmd.Flag(name); flag.Changed {
					short[name] = flag.Value.String()
				}
			}
			if err := a.fileJudge().AddShortOptions(&f, short); err != nil {
				return err
			}
			var err error
			if f.Renames, err = shapes.ParseRenames(renames); err != nil {
				return err
			}
			if f.Program, err = judgeProgram(cmd, judge); err != nil {
				return err
			}
			ctx := cmd.Context()
			if f.Classify {
				return a.classify(ctx, path, cmd.InOrStdin(), f)
			}
			if path == "-" {
				return a.checkFile(ctx, path, cmd.InOrStdin(), f)
			}
			info, err := os.Stat(path)
			if err != nil {
				return err
			}
			switch {
			case info.IsDir() && filecheck.IsRun(path):
				for _, flag := range []string{"checker", "model", "lattice"} {
					if cmd.Flag(flag).Value.String() != "" {
						return fmt.Errorf("--%s: the target defines the checkers for a run's directory. To use another one, pass the run's history.jsonl instead of the directory", flag)
					}
				}
				for _, flag := range []string{"option", "independent", "unquote", "compact", "order"} {
					if cmd.Flags().Changed(flag) {
						return fmt.Errorf("--%s: the target defines how a run's directory is judged. Pass the run's history.jsonl instead of the directory", flag)
					}
				}
				if len(renames) > 0 {
					return errRenameRun
				}
				c := a.conductor()
				tr, opened, err := c.Open(path)
				if err != nil {
					return err
				}
				return a.checkRun(ctx, c, tr, path, c.CutShort(path, opened.History.Len()), f.Program)
			case info.IsDir():
				if path, err = filecheck.HistoryIn(path); err != nil {
					return err
				}
			}
			return a.checkFile(ctx, path, nil, f)
		},
	}
	cmd.Flags().StringVar(&f.Checker, "checker", "", "checker for a file (default: guessed); one of "+join(a.catalogue().Checkers().Names()))
	complete(cmd, "checker", a.catalogue().Checkers().Names()...)
	cmd.Flags().BoolVar(&f.Classify, "classify", false, "name the strongest models that the history satisfies, with a counterexample to the next stronger ones")
	cmd.Flags().StringVar(&judge, "judge", "", "your program that judges the history; a shell command")
	cmd.Flags().StringArrayVar(&f.Options, "option", nil, "option of the checker; can be repeated, and lists add up")
	cmd.Flags().String("model", "", "isolation level of transactions, such as serializable; consistency of reads and writes, such as causal or sequential; or the object for linearizable, such as queue")
	_ = cmd.RegisterFlagCompletionFunc("model", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return filecheck.ModelsOf(f.Checker), cobra.ShellCompDirectiveNoFileComp
	})
	cmd.Flags().String("lattice", "", "short for --option lattice=NAME: elle for Elle's names and rules of consistency models")
	complete(cmd, "lattice", "elle")
	cmd.Flags().BoolVar(&f.Read.Independent, "independent", false, "values are Jepsen's [key value] tuples; each key is an object of its own")
	cmd.Flags().StringArrayVar(&renames, "rename", nil, "give an operation or a field the name that the checker knows, such as last-read=final-read or epoch=token; OLD= leaves it out; can be repeated")
	cmd.Flags().BoolVar(&f.Unquote, "unquote", false, `read numbers that clients recorded as text, such as "7", as numbers`)
	cmd.Flags().BoolVar(&f.Read.Compact, "compact", false, "accept completions without an invocation, as operations that took no time")
	cmd.Flags().StringVar(&f.Order, "order", filecheck.OrderBoth, "order of the ops if times are equal or contradict the file's order: file, time, or both: judge both orders")
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, nil)
	output.ReportFlag.Define(cmd.Flags(), &f.ReportDir, "write report.html about a file to this folder, with result.json, the checker's drawings and minimal histories")
	complete(cmd, "order", filecheck.OrderBoth, filecheck.OrderFile, filecheck.OrderTime)
	help.Group(cmd, "Main flags", "checker model classify option=NAME=VALUE judge=COMMAND report=DIR")
	help.Group(cmd, "Reading and judging a file", "rename=OLD=NEW independent unquote compact order lattice "+limitFlags)
	help.Group(cmd, "Output", jobFlags+" store=DIR json verbose")
	return cmd
}

// checkRun judges the run in dir again, also by the program judge unless that is nil. cut is the
// error that cut the run short.
func (a *app) checkRun(ctx context.Context, c *conduct.Conductor, tr *run.Trial, dir string, cut error, judge *system.Program) error {
	if judge == nil {
		o, err := c.Judge(ctx, tr, dir, cut)
		if realsystem.JudgeOf(tr.System) != nil {
			return err // the command line lacks --judge
		}
		return a.printOutcomeOr(a.addRun(o, commandError(err)))
	}
	if !targetkind.Of(tr.Manifest).TakesJudge {
		return errors.New("--judge: the target defines the checkers for this run's directory. Pass the run's history.jsonl instead")
	}
	o, err := c.JudgeBy(ctx, judge, tr, dir, cut)
	return a.printOutcomeOr(a.addRun(o, commandError(err)))
}

// fileJudge returns the Judge that reads and judges the files of this command.
func (a *app) fileJudge() *filecheck.Judge {
	return &filecheck.Judge{
		Checkers: a.catalogue().Checkers(), Hidden: a.hiddenCheckers(), Limits: a.limits, Program: a.torture(), Store: a.store, Warn: a.warn,
		OpenRun: func(dir string) (histories.History, checker.Checker, bool) {
			c := a.conductor()
			tr, opened, err := c.Open(dir)
			if err != nil || opened.History.Completeness().Incomplete() || realsystem.JudgeOf(tr.System) != nil {
				return histories.History{}, nil, false
			}
			return opened.History, tr.Checker(), true
		},
	}
}

// checkFile judges a history from the file at path, or from stdin if path is "-". It
// prints the result, and returns a verdictError unless the history is valid.
func (a *app) checkFile(ctx context.Context, path string, stdin io.Reader, f filecheck.Options) error {
	o, err := a.fileJudge().Check(ctx, path, stdin, f)
	if errors.As(err, new(filecheck.ProgramError)) {
		return failed(err)
	} else if err != nil {
		return err
	}
	err = checkDrawings(o.Input)
	if err != nil {
		return err
	}
	a.job.AddResult(o.Input)
	if err := o.SaveReport(); err != nil {
		return failed(err)
	}
	if a.json {
		printJSON(a.stdout, o.Result)
		return errorOf(o.Result.Verdict)
	}
	if err := a.printReport(o.Input); err != nil {
		return failed(err)
	}
	a.suggest(a.next().AfterFile(a.args, path, f.ReportDir, o.Result.Verdict))
	if o.MaySatisfyWeaker() {
		a.note("weaker", "weaker  ", "pass --classify for the strongest models that hold, such as sequential or causal")
	}
	if f.ReportDir == "" && o.Result.Verdict == checker.Invalid && !a.console().brief() { // else the next command writes one
		fmt.Fprintln(fitted(a.stdout), "report  none: pass --report DIR for a page with the timeline and drawings")
	}
	return errorOf(o.Result.Verdict)
}

// checkDrawings returns an error if a drawing of the report in would destroy a file. Only the result tells their names.
// Files of a user's checker have no known kind, and replace those of the same name.
func checkDrawings(in report.Input) error {
	var drawings []output.File
	for _, name := range slices.Sorted(maps.Keys(in.Result.Files)) {
		if in.Dir != "" && output.Drawing.Has(in.Result.Files[name]) {
			drawings = append(drawings, output.File{Source: "--report", Path: filepath.Join(in.Dir, name), Kind: output.Drawing})
		}
	}
	return output.Check(drawings, nil)
}

// judgeProgram returns the program that the flag --judge of check names, or nil.
func judgeProgram(cmd *cobra.Command, command string) (*system.Program, error) {
	if err := spec.CheckCommand("judge", command); err != nil && cmd.Flags().Changed("judge") {
		return nil, err
	}
	for _, name := range []string{"checker", "option", "model", "lattice"} {
		if command != "" && cmd.Flags().Changed(name) {
			return nil, fmt.Errorf("--judge and --%s: a file has one checker. Check it once with each flag", name)
		}
	}
	return realsystem.Program(command)
}
