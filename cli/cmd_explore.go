package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/explore"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

func newExploreCommand(a *app) *cobra.Command {
	cmd := a.perTarget(a.targets, &cobra.Command{
		Use:   "explore TARGET",
		Short: "Model-check a small cluster: try every order of events",
		Long: `Explore tries all executions of a small cluster: every order of deliveries and
timers, every loss, duplicate and partition, and crashes between any two
effects. From each state it also heals the cluster and sends the final
operations. The target's checkers judge each history. There are three results:

  valid    no violation, and no state is left within the bounds
  unknown  no violation so far, up to some number of events
  invalid  a violation with the fewest events, as a transcript and a run

A planted bug may bring its own bounds and flags, with which it is found. The
first line of the output shows those in use.

Flags follow the target's name, and torture explore TARGET --help adds the target's own.` + exitStatus + seeAlso("anomalies"),
		Example: exploreExamples(a.sample()),
	}, newExploreTarget)
	a.subcommands.later(cmd, func() {
		var refused []*cobra.Command
		for _, sub := range cmd.Commands() {
			if t, _ := a.targets.Named(sub.Name()); t.Explorable("") != nil {
				refused = append(refused, sub)
			}
		}
		cmd.RemoveCommand(refused...)
		help.Commands(cmd, "Targets that cannot be explored", refused...)
	})
	groupExploreFlags(cmd, targets.Target{})
	return cmd
}

// exploreExamples returns the examples of explore for t. If t cannot be explored, they show a hunt.
func exploreExamples(t targets.Target) string {
	if t.Explorable("") != nil {
		return examples(t, "hunt TARGET  # random executions instead")
	}
	return examples(t, "explore TARGET --for 20s", "explore TARGET --bug BUG", "explore TARGET --ops 3 --faults 0 --for 5m")
}

// groupExploreFlags arranges the help of explore. t is the zero Target for the command itself.
func groupExploreFlags(cmd *cobra.Command, t targets.Target) {
	help.Group(cmd, "Main flags", "nodes ops faults workload bug for")
	help.Group(cmd, "Flags of "+t.Name, ownFlags(t))
	help.Group(cmd, "Search", "forbid=ANOMALIES until=ANOMALIES aim=VICTIMS horizon depth memory=GB workers")
	help.Group(cmd, "Output", jobFlags+" store=DIR json verbose")
}

// exploreFlags holds the flags of the command explore.
type exploreFlags struct {
	explore.Options
	gigabytes uint16
	given     map[string]*bool // by the usual name of each flag: the user has set it
	own       targetFlags
}

func newExploreTarget(a *app, t targets.Target) *cobra.Command {
	f := &exploreFlags{given: map[string]*bool{}}
	cmd := &cobra.Command{
		Use:     t.Name,
		Short:   t.Doc,
		Long:    targetHelp("explore", t, "anomalies"),
		Example: exploreExamples(t),
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.explore(cmd.Context(), t, f.options(t)) },
	}
	if err := t.Explorable(""); err != nil {
		cmd.Long = err.Error() + ".\n\n" + cmd.Long
	}
	fs, usual := pflag.NewFlagSet("", pflag.ContinueOnError), explore.Defaults(t, "", nil)
	fs.StringVar(&f.Workload, "workload", "", "what clients do: "+cmp.Or(join(t.ExplorableWorkloads()), "none can be explored")+spec.WorkloadDefault)
	fs.StringVar(&f.Bug, "bug", "", "plant a bug: "+cmp.Or(strings.Join(t.BugNames(), ", "), "none is known"))
	fs.IntVar(&f.Nodes, "nodes", usual.Nodes, fmt.Sprintf("number of nodes, at most %d", explore.NodesMax))
	fs.IntVar(&f.Ops, "ops", usual.Ops, "largest number of operations, besides the final ones")
	fs.IntVar(&f.Faults, "faults", usual.Faults, "largest number of crashes; faults of the network have no limit")
	fs.StringVar(&f.Aim, "aim", "", "nodes or declared roles that may crash, such as n1,n3 (default: all)")
	fs.DurationVar(&f.Horizon, "horizon", 0, "for nodes that read clocks: try each tick up to this time, and none after it (default: time has no end, and leaps over quiet ticks)")
	fs.StringSliceVar(&f.Forbidden, "forbid", nil, "anomalies that count as violations although the target permits them, such as stale-read")
	fs.StringSliceVar(&f.Until, "until", nil, "go on after other violations, until one of these anomalies shows; it implies --forbid")
	fs.DurationVar(&f.For, "for", usual.For, "time limit of the search; 0: none")
	fs.IntVar(&f.Depth, "depth", 0, "end after executions of this many events; unlike --for, this gives the same output each time (default: none)")
	fs.Uint16Var(&f.gigabytes, "memory", uint16(usual.Memory>>30), "end at about this many GB of memory; 0: no limit")
	fs.IntVar(&f.Workers, "workers", resources.Processors(), "number of threads: one searches, and all judge histories")
	help.General(fs.Lookup("workload"), spec.GeneralWorkload)
	help.General(fs.Lookup("bug"), spec.GeneralBug)
	help.General(fs.Lookup("nodes"), fs.Lookup("nodes").Usage+" (default 3, or the target's smallest cluster)")
	fs.VisitAll(func(flag *pflag.Flag) {
		added := *flag
		if slices.ContainsFunc(t.Flags, func(own targets.Flag) bool { return own.Name == flag.Name }) {
			added.Name = "explore-" + flag.Name // a flag of the target has the same name in all commands
		}
		cmd.Flags().AddFlag(&added)
		f.given[flag.Name] = &added.Changed
	})
	complete(cmd, "bug", t.BugNames()...)
	complete(cmd, "workload", t.ExplorableWorkloads()...)
	a.addJobFlags(cmd, &t)
	f.own = a.addTargetFlags(cmd, t)
	groupExploreFlags(cmd, t)
	return cmd
}

// options returns the options of the search. The bug and the target's flags decide the bounds that
// the user has not given.
func (f *exploreFlags) options(t targets.Target) explore.Options {
	o, usual := f.Options, explore.Defaults(t, f.Bug, f.own.given())
	o.Flags, o.Workload, o.Memory = usual.Flags, cmp.Or(o.Workload, usual.Workload), int64(f.gigabytes)<<30
	o.Forbidden = slices.Compact(slices.Sorted(slices.Values(slices.Concat(o.Forbidden, o.Until))))
	if !*f.given["nodes"] {
		o.Nodes = usual.Nodes
	}
	if !*f.given["ops"] {
		o.Ops = usual.Ops
	}
	if !*f.given["faults"] {
		o.Faults = usual.Faults
	}
	return o
}

// exploration is the result of the command explore, as --json prints it.
type exploration struct {
	*explore.Result
	Run    string `json:"run,omitempty"` // directory of the run with the violation
	Repeat string `json:"repeat,omitempty"`
}

func (a *app) explore(ctx context.Context, t targets.Target, o explore.Options) error {
	if err := o.Check(t); err != nil {
		return err
	}
	fmt.Fprintf(fitted(a.stderr), "exploring %s%s: %s\n", t.Name, spec.When(changedFlags(t, o)), o.Bounds)
	if b, _ := t.Bug(o.Bug); b.Explored.Beyond != "" {
		a.warn("note: a search hardly finds this bug, since %s. %s hunt finds it", b.Explored.Beyond, a.torture())
	}
	if terminal.Is(a.stderr) {
		o.Progress = func(p explore.Progress) { terminal.Redraw(a.stderr, p.Line()) }
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	r, err := explore.Run(ctx, t, o)
	terminal.Redraw(a.stderr, "")
	if err != nil {
		return failed(err)
	}
	e := exploration{Result: r}
	var kept *conduct.Outcome
	if r.Trial != nil { // if the run cannot be stored, the transcript is still worth printing
		if kept, err = a.conduct(context.WithoutCancel(ctx), r.Trial, nil); kept != nil {
			e.Run, e.Repeat = kept.Run, withProgram(kept, a.torture()).Repeat
		}
	}
	var text strings.Builder
	e.print(&text)
	if a.job.AddExploration(r, text.String(), withProgram(kept, a.torture())); a.json {
		printJSON(a.stdout, e)
	} else {
		fmt.Fprint(fitted(a.stdout), text.String())
	}
	if errors.As(err, new(failure)) {
		return err
	}
	return errorOf(r.Verdict)
}

// changedFlags returns the settings of a search that differ from the target's defaults.
func changedFlags(t targets.Target, o explore.Options) map[string]string {
	changed := map[string]string{}
	for name, value := range t.FlagsOf(o.Bug, o.Flags) {
		if value != t.Defaults()[name] {
			changed[name] = value
		}
	}
	if o.Bug != "" {
		changed["bug"] = o.Bug
	}
	if o.Workload != t.WorkloadOf("", "") {
		changed["workload"] = o.Workload
	}
	return changed
}

func (e exploration) print(w io.Writer) {
	for _, line := range e.Lines() {
		fmt.Fprintln(w, report.Plain(line, 2000))
	}
	if e.Verdict == checker.Invalid && e.Run != "" {
		fmt.Fprintf(w, "run: %s\nrepeat: %s\n", report.Plain(e.Run, 4000), e.Repeat)
	}
}
