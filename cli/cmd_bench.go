package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

func newBenchCommand(a *app) *cobra.Command {
	var b hunt.Bench
	var all bool
	var world string
	pages := map[output.Flag]*string{output.MarkdownFlag: new(string), output.HTMLFlag: new(string)}
	cmd := &cobra.Command{
		Use:   "bench TARGET [MEASURE…]",
		Short: "Measure a target's performance claims, such as throughput and latency",
		Long: `Bench tests claims about a target's performance, such as "reads scale with
replicas". A measure is a series of runs that differ in one setting. Bench
prints a table of their figures, and whether these confirm the claim.

In the simulator the same seed gives the same figures, since time is virtual.
Only valid runs have figures.

torture targets show TARGET lists the measures of a target.` + exitStatus,
		Example: examples(a.sample(),
			"bench TARGET  # all its measures",
			"bench TARGET MEASURE --html bench.html",
			"bench --all --markdown measured.md"),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return a.targets.Names(), cobra.ShellCompDirectiveNoFileComp
			}
			t, _ := a.simulated(args[0])
			return t.MeasureNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := requirePositive(cmd, "run-limit"); err != nil {
				return err
			}
			if b.Workers.Count > spec.WorkersMax {
				return fmt.Errorf("--workers %d: want at most %d", b.Workers.Count, spec.WorkersMax)
			}
			if b.Latency != "" && !slices.Contains(run.Latencies, b.Latency) {
				return fmt.Errorf("--latency %s: want one of %s", b.Latency, strings.Join(run.Latencies, ", "))
			}
			tasks, err := a.measures(args, all)
			if err != nil {
				return err
			}
			place, why, err := a.choosePlace(cmd.Context(), world)
			if err != nil {
				return err
			}
			if why != "" {
				fmt.Fprintf(fitted(a.stderr), "in %s, since %s\n", place.Title, why)
			}
			b.Place, b.Store, b.Args, b.Longer = place, a.store, a.args, "raise --run-limit"
			if b.Workers = huntWorkers(b.Workers.Count); !place.InProcess() { // one run at a time, since containers share the machine
				b.Workers = hunt.Workers{Count: 1, Start: func() (hunt.Worker, error) { return hunt.Here(a.conductor()) }}
			}
			b.Each = func(done, all int) {
				terminal.Redraw(a.stderr, fmt.Sprintf("%d of %s", done, plural.Count(all, "run")))
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			measured, err := b.Take(ctx, tasks)
			terminal.Redraw(a.stderr, "")
			if ctx.Err() != nil {
				return verdictError(checker.Unknown)
			}
			if err != nil {
				return failed(err)
			}
			return a.console().printMeasured(measured, pages)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "run every measure of every target")
	cmd.Flags().StringVar(&world, "world", run.Simulator().Name, "where nodes run: "+strings.Join(spec.Worlds(), ", "))
	complete(cmd, "world", spec.Worlds()...)
	cmd.Flags().StringVar(&b.Latency, "latency", "", "latency between three regions of nodes, unless the measure sets it: "+strings.Join(run.Latencies, ", "))
	complete(cmd, "latency", run.Latencies...)
	cmd.Flags().Uint64Var(&b.Seed, "seed", 1, "seed of the runs")
	cmd.Flags().IntVar(&b.Workers.Count, "workers", resources.Processors(), workersUsage)
	cmd.Flags().DurationVar(&b.Limit, "run-limit", 5*time.Minute, "real time that a run may take")
	output.MarkdownFlag.Define(cmd.Flags(), pages[output.MarkdownFlag], "write the tables to this file, as Markdown")
	output.HTMLFlag.Define(cmd.Flags(), pages[output.HTMLFlag], "write the tables and plots to this file, as HTML")
	a.addContainerFlags(cmd)
	help.Group(cmd, "Main flags", "all html=FILE markdown=FILE world latency")
	help.Group(cmd, "Runs", "seed workers run-limit "+containerFlagNames)
	return cmd
}

// measures returns the measures to run. A measure is a series of runs that tests a claim
// about a target. With all, these are the measures of every target. Otherwise args is a
// target and the names of some of its measures, or a target alone for all of them.
func (a *app) measures(args []string, all bool) (tasks []hunt.Task, err error) {
	if all && len(args) > 0 {
		return nil, fmt.Errorf("--all cannot be combined with a target (%s). Pass only one of them", args[0])
	}
	if !all && len(args) == 0 {
		return nil, errors.New("bench needs a target, or --all: " + strings.Join(a.targets.Names(), ", "))
	}
	if all {
		for _, t := range a.targets {
			for _, m := range t.Measures {
				tasks = append(tasks, hunt.Task{Target: t, Measure: m})
			}
		}
		return tasks, nil
	}
	t, err := a.simulated(args[0])
	if err != nil {
		return nil, err
	}
	if len(t.Measures) == 0 {
		return nil, fmt.Errorf("target %s has no measures that bench could run", t.Name)
	}
	names := args[1:]
	for _, name := range names {
		if _, ok := t.Measure(name); !ok {
			return nil, fmt.Errorf("target %s has no measure %q: it has %s", t.Name, name, strings.Join(t.MeasureNames(), ", "))
		}
	}
	for _, m := range t.Measures {
		if len(names) == 0 || slices.Contains(names, m.Name) {
			tasks = append(tasks, hunt.Task{Target: t, Measure: m})
		}
	}
	return tasks, nil
}

// printMeasured prints the figures of all measures, and returns an error for the worst
// verdict. pages maps the flags of the formats to files that get the figures too; ""
// means no file.
func (con console) printMeasured(all []targets.Measured, pages map[output.Flag]*string) error {
	verdict := checker.Valid
	for _, m := range all {
		verdict = checker.Worse(verdict, m.Verdict)
	}
	for flag, write := range map[output.Flag]func(io.Writer, []targets.Measured) error{output.MarkdownFlag: report.MeasuredMarkdown, output.HTMLFlag: report.MeasuredHTML} {
		if path := *pages[flag]; path != "" {
			var page bytes.Buffer
			if err := write(&page, all); err != nil {
				return failed(err)
			}
			err := flag.File(path).Write(page.Bytes())
			if err != nil {
				return failed(err)
			}
		}
	}
	if con.json {
		printJSON(con.stdout, all)
	} else {
		for i, m := range all {
			if i > 0 {
				fmt.Fprintln(con.stdout)
			}
			if err := report.MeasuredText(fitted(con.stdout), m); err != nil {
				return failed(err)
			}
		}
	}
	return errorOf(verdict)
}
