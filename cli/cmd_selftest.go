package cli

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/targets"
)

func newSelftestCommand(a *app) *cobra.Command {
	var first uint64
	var workers, within int
	var clientsOnly, exploring bool
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "selftest [TARGET…]",
		Short: "Plant every known bug, and verify that each is found",
		Long: `Selftest measures what a valid run is worth. It plants each known bug of a
target, and simulates seeds until a run shows an anomaly that the bug causes.

If a bug is not found within its number of seeds, selftest is invalid. If
selftest is interrupted before, it is unknown. Some bugs show in only one of
hundreds of runs: --within leaves them out.

Other systems, such as etcd or Redis, record nothing about themselves.
--clients-only measures what a valid run of such a system is worth. It judges
only the operations of clients, and whether every node answers after the faults.
Clients do not notice some bugs. These are listed as hidden, with the reason,
and do not count.

--explore finds the bugs by trying all executions of a small cluster, as torture
explore does. Some bugs need longer executions than a search reaches. These are
listed as beyond, with the reason, and do not make selftest invalid.` + exitStatus + seeAlso("run-files"),
		Example: examples(a.sample(),
			"selftest --within 100  # all targets, without the rare bugs",
			"selftest TARGET  # all bugs of one target",
			"selftest TARGET --clients-only",
			"selftest TARGET --explore"),
		ValidArgs: a.targets.Names(),
		RunE: func(cmd *cobra.Command, args []string) error {
			if workers > spec.WorkersMax {
				return fmt.Errorf("--workers %d: want at most %d", workers, spec.WorkersMax)
			}
			if within < 0 {
				return fmt.Errorf("--within %d: want 0 or more. Bugs that may need more seeds than this number are left out; 0 tests all bugs", within)
			}
			chosen := a.targets
			if len(args) > 0 {
				chosen = nil
				for _, name := range args {
					t, err := a.simulated(name)
					if err != nil {
						return err
					}
					chosen = append(chosen, t)
				}
			}
			if err := checkExploring(cmd, exploring, limit); err != nil {
				return err
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			if exploring {
				return a.selftestByExploring(ctx, chosen, limit, max(workers, 1))
			}
			verify, unclear := hunt.Verify, 0
			if clientsOnly {
				verify = hunt.VerifyClients
				chosen, unclear = seenByClients(chosen)
			}
			chosen, rare := withoutRareBugs(chosen, within)
			next := func(t targets.Target, b targets.Bug) { terminal.Redraw(a.stderr, t.Name+" "+b.Name) }
			test, err := verify(ctx, chosen, first, huntWorkers(workers), next)
			terminal.Redraw(a.stderr, "")
			if err != nil {
				return failed(err)
			}
			var text strings.Builder
			a.console().printSelftest(&text, test)
			if a.job.AddSelftest(test, text.String()); a.json {
				printJSON(a.stdout, test)
			} else {
				fmt.Fprint(fitted(a.stdout), text.String())
				if rare > 0 {
					fmt.Fprintf(fitted(a.stdout), "%s left out by --within: more than %s may be necessary\n", plural.Count(rare, "bug"), plural.Count(within, "seed"))
				}
				if unclear > 0 {
					fmt.Fprintf(fitted(a.stdout), "%s left out: no declaration says how clients notice such a defect\n", plural.Count(unclear, "bug"))
				}
			}
			return selftestError(test)
		},
	}
	a.addJobFlags(cmd, nil)
	cmd.Flags().Uint64Var(&first, "first", 0, "first seed (default 0)")
	cmd.Flags().IntVar(&within, "within", 0, "leave out bugs that may need more than this number of seeds; 0: none")
	cmd.Flags().BoolVar(&clientsOnly, "clients-only", false, "judge only what clients saw, as for a system that records nothing about itself")
	cmd.Flags().BoolVar(&exploring, "explore", false, "try all executions of a small cluster, instead of seeds")
	cmd.Flags().DurationVar(&limit, "for", time.Minute, "with --explore: time limit for each bug")
	cmd.Flags().IntVar(&workers, "workers", resources.Processors(), workersUsage)
	help.Group(cmd, "Flags", "within clients-only explore for first workers")
	help.Group(cmd, "Output", jobFlags+" store=DIR json verbose")
	return cmd
}

// seenByClients returns all targets, with the bugs that declare how clients notice them.
// unclear is the number of the others. Within becomes the number of seeds in which clients
// must notice a bug.
func seenByClients(all targets.Catalogue) (some targets.Catalogue, unclear int) {
	for _, t := range all {
		bugs := slices.DeleteFunc(slices.Clone(t.Bugs), func(b targets.Bug) bool { return b.Clients == nil })
		unclear += len(t.Bugs) - len(bugs)
		for i := range bugs {
			bugs[i].Within = bugs[i].Clients.Within
		}
		t.Bugs = bugs
		some = append(some, t)
	}
	return some, unclear
}

// withoutRareBugs returns all targets, without the bugs that may need more than within
// seeds to be found. rare is the number of these bugs. If within is 0, all bugs remain.
func withoutRareBugs(all targets.Catalogue, within int) (some targets.Catalogue, rare int) {
	for _, t := range all {
		bugs := slices.DeleteFunc(slices.Clone(t.Bugs), func(b targets.Bug) bool { return within > 0 && b.Within > within })
		rare += len(t.Bugs) - len(bugs)
		t.Bugs = bugs
		some = append(some, t)
	}
	return some, rare
}

// selftestError returns the error with which a selftest ends, or nil if it found every
// bug.
func selftestError(s *hunt.Selftest) error {
	for _, p := range s.Bugs {
		if p.Error != "" {
			return failed(fmt.Errorf("%s %s: %s", p.Target, p.Bug, p.Error))
		}
	}
	return errorOf(s.Verdict)
}

func (con console) printSelftest(out io.Writer, s *hunt.Selftest) {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "TARGET\tBUG\tFOUND\tSEEDS\tANOMALIES")
	hits, hidden := 0, 0
	for _, p := range s.Bugs {
		found := "no"
		switch {
		case p.Found:
			found = fmt.Sprintf("seed %d", p.Seed)
			hits++
		case p.Hidden != "":
			found = "hidden"
			hidden++
		case !p.Tried:
			found = "interrupted"
		}
		kinds := strings.Join(p.Kinds, " ")
		if !p.Found && kinds != "" {
			kinds = "others: " + kinds
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%s\n", p.Target, p.Bug, found, p.Seeds, kinds+p.Hidden+p.Error)
	}
	w.Flush()
	for _, p := range s.Bugs {
		if p.Tried && !p.Found && p.Error == "" && len(p.Kinds) == 0 {
			more := fmt.Sprintf("hunt %s --bug %s --seeds 1000", p.Target, p.Bug)
			if s.ClientsOnly { // a hunt would also judge the nodes' records
				more = fmt.Sprintf("selftest %s --clients-only --first %d", p.Target, p.Seeds)
			}
			fmt.Fprintf(out, "%s %s was not found within %s. Try more: %s %s. Perhaps too few faults trigger it, or no operation reveals it\n",
				p.Target, p.Bug, plural.Count(p.Seeds, "seed"), con.program, more)
		}
	}
	if i := slices.IndexFunc(s.Bugs, func(p hunt.Power) bool { return p.Found }); i >= 0 {
		p := s.Bugs[i]
		fmt.Fprintf(out, "to see the first bug in a run: %s run %s --bug %s%s --world sim --swarm --seed %d\n", con.program, p.Target, p.Bug, settings(p), p.Seed)
	}
	fmt.Fprintf(out, "%d of %s found", hits, plural.Count(len(s.Bugs)-hidden, "planted bug"))
	if hidden > 0 {
		fmt.Fprintf(out, "; clients do not notice %s", plural.Count(hidden, "other"))
	}
	if s.State == store.Interrupted {
		fmt.Fprint(out, "; interrupted: not every bug was tried")
	}
	fmt.Fprintln(out)
}

// settings returns the flags with which clients notice the bug, beyond those that it
// always has, such as " --workload=set".
func settings(p hunt.Power) (flags string) {
	if p.Workload != "" {
		flags = " --workload=" + p.Workload
	}
	for _, name := range slices.Sorted(maps.Keys(p.Flags)) {
		flags += fmt.Sprintf(" --%s=%s", name, shell.Word(p.Flags[name]))
	}
	return flags
}
