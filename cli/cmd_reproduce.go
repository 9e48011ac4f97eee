package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/findings"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets"
)

func newReproduceCommand(a *app) *cobra.Command {
	var times int
	all, ids := findings.Of(a.systems)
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
			if _, _, err := a.choosePlace(cmd.Context(), worldkind.ForImages().Name); err != nil {
				return err
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			r, err := all[i].Reproduce(times, a.printingRunner(ctx))
			if err != nil {
				return err
			}
			verdict, summary := r.Conclude()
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

// printingRunner returns a Runner that prints each run under its title.
func (a *app) printingRunner(ctx context.Context) findings.Runner {
	return func(title string, t targets.Target, m store.Manifest) (*conduct.Outcome, error) {
		tr, err := a.conductor().Trial(t, m, nil)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(a.stderr, "%s, seed %d\n", title, m.Seed)
		o, err := a.conduct(ctx, tr, nil)
		if err != nil {
			return nil, err
		}
		if !a.json {
			_ = a.printOutcome(o, false) // its error is the verdict
			a.result.Next = ""           // the command goes on
			a.printBrief(nil)
			a.result = layout.Brief{}
			fmt.Fprintln(a.stdout)
		}
		if ctx.Err() != nil {
			return nil, commandError(conduct.ErrInterrupted)
		}
		return o, nil
	}
}
