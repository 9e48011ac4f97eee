package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
)

func newCheckCommand(a *app) *cobra.Command {
	f := fileCheck{}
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
			f.independentSet = cmd.Flags().Changed("independent")
			if !slices.Contains([]string{orderBoth, orderFile, orderTime}, f.order) {
				return fmt.Errorf("--order %s: want %s, %s or %s", f.order, orderFile, orderTime, orderBoth)
			}
			if err := a.addShortOptions(cmd, &f); err != nil {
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
			case info.IsDir() && isRun(path):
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
				return a.printOutcomeOr(a.job.addRun(o, commandError(err)))
			case info.IsDir():
				if path, err = historyIn(path); err != nil {
					return err
				}
			}
			return a.checkFile(ctx, path, nil, f)
		},
	}
	cmd.Flags().StringVar(&f.checker, "checker", "", "checker for a file, by default guessed from its operations; one of "+strings.Join(a.catalogue().Checkers().Names(), ", "))
	complete(cmd, "checker", a.catalogue().Checkers().Names()...)
	cmd.Flags().StringArrayVar(&f.options, "option", nil, "option of the checker, as name=value; can be repeated")
	cmd.Flags().String("model", "", "short for --option model=NAME: a consistency model of transactions, such as serializable, or a model of linearizable, such as queue")
	_ = cmd.RegisterFlagCompletionFunc("model", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return modelsOf(f.checker), cobra.ShellCompDirectiveNoFileComp
	})
	cmd.Flags().String("lattice", "", "short for --option lattice=NAME: elle for Elle's names and rules of consistency models")
	complete(cmd, "lattice", "elle")
	cmd.Flags().BoolVar(&f.read.Independent, "independent", false, "values are Jepsen's [key value] tuples; each key is an object of its own")
	cmd.Flags().BoolVar(&f.read.Compact, "compact", false, "accept completions without an invocation, as operations that took no time")
	cmd.Flags().StringVar(&f.order, "order", orderBoth, "order of the ops if the times contradict the order of the file: file, time, or both: judge both orders")
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, nil)
	cmd.Flags().StringVar(&f.reportDir, "report", "", "folder for the report about a file: result.json, report.html, the checker's drawings and minimal histories")
	return cmd
}

// parseOptions parses the values of --option, name=value. A value that is not valid
// JSON becomes a JSON string.
func parseOptions(options []string) (map[string]json.RawMessage, error) {
	opts := map[string]json.RawMessage{}
	for _, o := range options {
		name, value, ok := strings.Cut(o, "=")
		if !ok || name == "" {
			return nil, fmt.Errorf("--option %s: want name=value", o)
		}
		opts[name] = json.RawMessage(value)
		if !json.Valid([]byte(value)) {
			opts[name] = histories.Encode(value)
		}
	}
	return opts, nil
}
