package cli

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/matrix"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

func newMatrixCommand(a *app) *cobra.Command {
	var m matrix.Matrix
	var workers int
	var faults, page string
	cmd := &cobra.Command{
		Use:   "matrix [TARGET…]",
		Short: "Compare targets under every kind of fault, or find those that fit a need",
		Long: `Matrix simulates every target under every kind of fault, and asks the same
questions about each run: does it keep its promises, are its objects linearizable
or causal, do its nodes converge, who answers on each side of a partition? It also
measures latency, staleness and recovery time.

The answers follow from the recorded operations, not from what the target
declares. "yes" means that no run had a counterexample. For each "no", a run that
proves it is stored. The same seed gives the same table.

A target has a line for each set of flags with which its promises differ.
--need lists those that answer all of these questions with yes:

` + questionsHelp() + exitStatus + seeAlso("faults"),
		Example: examples(a.sample(),
			"matrix --html matrix.html  # all targets; it takes minutes",
			"matrix TARGET --nemesis FAULTS",
			"matrix --need linearizable,minority-answers --latency geo"),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return a.targets.Names(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := requirePositive(cmd, "seeds", "workers", "run-limit"); err != nil {
				return err
			}
			if workers > spec.WorkersMax {
				return fmt.Errorf("--workers %d: want at most %d", workers, spec.WorkersMax)
			}
			if m.Latency != "" && !slices.Contains(run.Latencies, m.Latency) {
				return fmt.Errorf("--latency %s: want one of %s", m.Latency, strings.Join(run.Latencies, ", "))
			}
			var err error
			if m.Kinds, err = nemesis.ParseKinds(faults, run.Simulator().Kinds); err != nil {
				return fmt.Errorf("--nemesis: %w", err)
			}
			if m.Kinds == nil { // none; the matrix would take nil for all
				m.Kinds = []nemesis.Kind{}
			}
			if err := compare.CheckNeeds(m.Needs); err != nil {
				return fmt.Errorf("--need: %w", err)
			}
			if m.Targets, err = a.compared(args); err != nil {
				return err
			}
			if err := hunts.CheckWritable(a.store); err != nil {
				return failed(err)
			}
			m.Store, m.Args, m.Longer, m.Workers = a.store, a.args, "raise --run-limit", huntWorkers(workers)
			m.Each = func(done, all int) {
				terminal.Redraw(a.stderr, fmt.Sprintf("%d of %s", done, plural.Count(all, "cell")))
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			all, err := m.Take(ctx)
			terminal.Redraw(a.stderr, "")
			if err != nil {
				return failed(err)
			}
			return a.console().printMatrix(all, len(args) > 0, page)
		},
	}
	cmd.Flags().StringSliceVar(&m.Needs, "need", nil, "comma-separated questions that a target must answer with yes, such as linearizable,minority-answers")
	cmd.Flags().StringVar(&faults, "nemesis", "all", "comma-separated faults, or none")
	cmd.Flags().StringVar(&m.Latency, "latency", "", spec.LatencyUsage)
	cmd.Flags().Uint64Var(&m.Seed, "seed", 1, "first seed of each target and fault")
	cmd.Flags().IntVar(&m.Seeds, "seeds", 5, "number of seeds for each target and fault")
	cmd.Flags().IntVar(&workers, "workers", resources.Processors(), workersUsage)
	cmd.Flags().DurationVar(&m.Limit, "run-limit", time.Minute, "real time that a run may take")
	output.HTMLFlag.Define(cmd.Flags(), &page, "write the comparison to this file, as HTML")
	complete(cmd, "latency", run.Latencies...)
	completeList(cmd, "nemesis", append([]string{"all", "none"}, texts(nemesis.Kinds)...)...)
	var needs []string
	for _, q := range compare.Questions {
		needs = append(needs, q.Name)
	}
	completeList(cmd, "need", needs...)
	help.Group(cmd, "Main flags", "need=QUESTIONS nemesis=KINDS latency html=FILE")
	help.Group(cmd, "Runs", "seeds seed workers run-limit")
	return cmd
}

// questionsHelp lists the questions for the help text.
func questionsHelp() string {
	var rows []help.Row
	for _, q := range compare.Questions {
		rows = append(rows, help.Row{q.Name, q.Asks})
	}
	return help.Table(rows...)
}

// compared returns the targets with these names, or all targets if there are none.
func (a *app) compared(names []string) (targets.Catalogue, error) {
	if len(names) == 0 {
		return a.targets, nil
	}
	var all targets.Catalogue
	for _, name := range names {
		t, err := a.simulated(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all.Names(), name) {
			all = append(all, t)
		}
	}
	return all, nil
}

// printMatrix prints a comparison, and returns an error for its verdict. details adds a table for
// each target. page is a file for the comparison as HTML, or "".
func (con console) printMatrix(m *compare.Matrix, details bool, page string) error {
	if page != "" {
		var b bytes.Buffer
		if err := report.MatrixHTML(&b, m, page, con.program); err != nil {
			return failed(err)
		}
		err := output.HTMLFlag.File(page).Write(b.Bytes())
		if err != nil {
			return failed(err)
		}
	}
	if con.json {
		printJSON(con.stdout, m)
	} else if err := report.MatrixText(fitted(con.stdout), m, details, con.program); err != nil {
		return failed(err)
	}
	return errorOf(m.Verdict)
}
