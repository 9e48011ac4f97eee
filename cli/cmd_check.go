package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/cli/internal/filecheck"
	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/report"
)

func newCheckCommand(a *app) *cobra.Command {
	f := filecheck.Options{}
	cmd := &cobra.Command{
		Use:   "check FILE|DIR",
		Short: "Judge a recorded history",
		Long: `Check judges a recorded history.

For a run's directory it uses the run's own checkers, and replaces the run's
result.json and report.html. For a file it uses the checker that --checker
names. Without --checker, it guesses the workload from the operations, and prints
the flags that the guess stands for.

Each anomaly of a file is saved as a minimal history that reproduces it: in the
folder anomalies of --report, or else of --store.

A file holds JSON Lines, a JSON array, a sequence of JSON objects, or Jepsen's
EDN. It may be compressed by gzip, bzip2 or zstd. - is standard input. For a
directory of Jepsen's store, check reads its history.edn.

If the times in a file contradict the order of its lines, check judges both
orders. The verdict is the one that both give, else unknown.

` + all.Help(a.catalogue().Checkers()) + exitStatus,
		Example: `  torture check runs/20261122T120000.000000-raft-sim-7
  torture check history.edn --checker linearizable --option model=cas-register --independent
  torture check history.edn
  torture check store/postgres/latest --model snapshot-isolation --report /tmp/report`,
		Args: oneArgument("FILE or DIR"),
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
			ctx := cmd.Context()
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
				c := a.conductor()
				tr, opened, err := c.Open(path)
				if err != nil {
					return err
				}
				o, err := c.Judge(ctx, tr, path, c.CutShort(path, opened.History.Len()))
				return a.printOutcomeOr(a.addRun(o, commandError(err)))
			case info.IsDir():
				if path, err = filecheck.HistoryIn(path); err != nil {
					return err
				}
			}
			return a.checkFile(ctx, path, nil, f)
		},
	}
	cmd.Flags().StringVar(&f.Checker, "checker", "", "checker for a file, by default guessed from its operations; one of "+strings.Join(a.catalogue().Checkers().Names(), ", "))
	complete(cmd, "checker", a.catalogue().Checkers().Names()...)
	cmd.Flags().StringArrayVar(&f.Options, "option", nil, "option of the checker, as name=value; can be repeated")
	cmd.Flags().String("model", "", "short for --option model=NAME: a consistency model of transactions, such as serializable, or a model of linearizable, such as queue")
	_ = cmd.RegisterFlagCompletionFunc("model", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return filecheck.ModelsOf(f.Checker), cobra.ShellCompDirectiveNoFileComp
	})
	cmd.Flags().String("lattice", "", "short for --option lattice=NAME: elle for Elle's names and rules of consistency models")
	complete(cmd, "lattice", "elle")
	cmd.Flags().BoolVar(&f.Read.Independent, "independent", false, "values are Jepsen's [key value] tuples; each key is an object of its own")
	cmd.Flags().BoolVar(&f.Read.Compact, "compact", false, "accept completions without an invocation, as operations that took no time")
	cmd.Flags().StringVar(&f.Order, "order", filecheck.OrderBoth, "order of the ops if the times contradict the order of the file: file, time, or both: judge both orders")
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, nil)
	cmd.Flags().StringVar(&f.ReportDir, "report", "", "folder for the report about a file: result.json, report.html, the checker's drawings and minimal histories")
	return cmd
}

// fileJudge returns the Judge that reads and judges the files of this command.
func (a *app) fileJudge() *filecheck.Judge {
	return &filecheck.Judge{
		Checkers: a.catalogue().Checkers(), Limits: a.limits, Program: a.torture(), Store: a.store, Warn: a.warn,
		OpenRun: func(dir string) (histories.History, checker.Checker, bool) {
			c := a.conductor()
			tr, opened, err := c.Open(dir)
			if err != nil || c.CutShort(dir, opened.History.Len()) != nil {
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
	o.Input.Colour = terminal.Is(a.stdout)
	if err := report.Text(a.stdout, o.Input); err != nil {
		return failed(err)
	}
	if f.ReportDir == "" && o.Result.Verdict == checker.Invalid {
		fmt.Fprintln(a.stdout, "report  none: pass --report DIR for a page with the timeline and drawings")
	}
	return errorOf(o.Result.Verdict)
}
