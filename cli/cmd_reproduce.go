package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/adapter/containers"
	"github.com/torture-harness/torture/internal/kinds"
	"github.com/torture-harness/torture/internal/layout"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/run/conduct"
)

// reproduction is the result of torture reproduce.
type reproduction struct {
	Finding    string    `json:"finding"`
	Reproduced bool      `json:"reproduced"`
	Runs       []attempt `json:"runs"`
	Controls   []attempt `json:"controls"`
}

// attempt is one run of a finding or of its control.
type attempt struct {
	Run     string          `json:"run"`
	Verdict checker.Verdict `json:"verdict"`
	Seen    bool            `json:"seen"` // the run has an anomaly of the finding
}

func newReproduceCommand(a *app) *cobra.Command {
	var times int
	all, ids := findingsOf(a.systems)
	cmd := &cobra.Command{
		Use:   "reproduce NAME",
		Short: "Reproduce a published defect of a real system, and run its control",
		Long: `Reproduce runs a finding until its anomaly appears, or its tries are used up. Then
it runs the control, which differs in one flag or version, with the same seed.
It needs a Docker Engine. torture findings lists the names. To repeat a run of
your own, use torture replay.

EXIT STATUS
    0  the anomaly appeared, and the control is valid
    1  the anomaly did not appear, or the control is invalid
 2, 3  the control is unknown or vacuous, or the command was interrupted
  254  wrong usage
  255  torture itself failed`,
		Example:   examples(a.sample(), "findings  # list the names"),
		Args:      oneArgument("NAME"),
		ValidArgs: ids,
		RunE: func(cmd *cobra.Command, args []string) error {
			i := slices.Index(ids, args[0])
			if i < 0 {
				return fmt.Errorf("there is no finding %q: there are %s", args[0], cmp.Or(join(ids), "none"))
			}
			if err := requirePositive(cmd, "times"); err != nil {
				return err
			}
			if _, _, err := a.choosePlace(cmd.Context(), containers.Name); err != nil {
				return err
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			r, err := a.reproduce(ctx, all[i], times)
			if err != nil {
				return err
			}
			verdict, summary := r.conclude()
			if r.Reproduced = verdict == checker.Valid; a.json {
				printJSON(a.stdout, r)
			} else {
				fmt.Fprintln(fitted(a.stdout), summary)
			}
			return errorOf(verdict)
		},
	}
	a.addContainerFlags(cmd)
	cmd.Flags().IntVar(&times, "times", 0, "run the finding and its control exactly this often, to measure the frequency")
	if len(ids) > 0 {
		cmd.Example += "\n" + examples(a.sample(), "reproduce "+ids[0], "reproduce "+ids[0]+" --times 3")
	}
	help.Group(cmd, "Flags", "times "+containerFlagNames)
	return cmd
}

// reproduce runs f and its control, both times times. If times is 0, it runs f until the anomaly
// appears, and then the control once.
func (a *app) reproduce(ctx context.Context, f finding, times int) (reproduction, error) {
	r := reproduction{Finding: f.ID, Controls: []attempt{}}
	for range cmp.Or(times, f.Tries, 1) {
		seed := newSeed()
		tried, err := a.attempt(ctx, f, f.ID, f.manifest(seed, nil))
		if err != nil {
			return r, err
		}
		if r.Runs = append(r.Runs, tried); !tried.Seen && times == 0 {
			continue
		}
		control, err := a.attempt(ctx, f, "control"+spec.When(f.Control), f.manifest(seed, f.Control))
		if r.Controls = append(r.Controls, control); err != nil || times == 0 {
			return r, err
		}
	}
	return r, nil
}

// manifest returns the settings of a run of f. changed are flags that replace those of f.
func (f finding) manifest(seed uint64, changed map[string]string) store.Manifest {
	flags := f.target.FlagsOf("", f.Flags)
	maps.Copy(flags, changed)
	return store.Manifest{
		World: containers.Name, Seed: seed, Workload: f.Workload, Model: f.Model, Flags: flags, Nemesis: texts(f.Under), Aim: f.Aim, Budget: f.Budget,
		Nodes: f.Nodes, Clients: f.Clients, Rate: f.Rate, Interval: f.Interval, TimeLimit: f.TimeLimit, Recovery: f.Recovery,
	}
}

// attempt does one run with the settings m, and prints it under a title.
func (a *app) attempt(ctx context.Context, f finding, title string, m store.Manifest) (attempt, error) {
	tr, err := a.conductor().Trial(f.target, m, nil)
	if err != nil {
		return attempt{}, err
	}
	fmt.Fprintf(a.stderr, "%s, seed %d\n", title, m.Seed)
	o, err := a.conduct(ctx, tr, nil)
	if err != nil {
		return attempt{}, err
	}
	if !a.json {
		_ = a.printOutcome(o, false)       // its error is the verdict
		a.conclusion = layout.Conclusion{} // the verdict of one run is not that of the command
		fmt.Fprintln(a.stdout)
	}
	if ctx.Err() != nil {
		return attempt{}, commandError(conduct.ErrInterrupted)
	}
	seen := slices.ContainsFunc(o.Result.Anomalies, func(x checker.Anomaly) bool { return kinds.Listed(f.Anomalies, x.Kind, x.Facts) })
	return attempt{o.Run, o.Verdict, seen}, nil
}

// conclude returns Valid if the finding is reproduced, and a line that says why or why not.
func (r reproduction) conclude() (verdict checker.Verdict, summary string) {
	verdict, seen, valid := checker.Valid, 0, 0
	for _, run := range r.Runs {
		if run.Seen {
			seen++
		}
	}
	for _, control := range r.Controls {
		if verdict = checker.Worse(verdict, control.Verdict); control.Verdict == checker.Valid {
			valid++
		}
	}
	if seen == 0 {
		verdict = checker.Invalid
	}
	summary = fmt.Sprintf("REPRODUCED  %s: the anomaly appeared in %d of %s", r.Finding, seen, plural.Count(len(r.Runs), "run"))
	if len(r.Controls) > 0 {
		summary += fmt.Sprintf("; the control was valid in %d of %d", valid, len(r.Controls))
	}
	if verdict != checker.Valid {
		summary = "NOT " + summary
	}
	return verdict, summary
}
