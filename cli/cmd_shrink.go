package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
)

func newShrinkCommand(a *app) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Reduce a failing simulated run to the operations and faults that matter",
		Long: `Shrink removes operations and faults from a failing simulated run, as long as
the rest fails with the same kind of anomaly. The result is a new run,
DIR-shrunk. torture replay plays its schedule.jsonl in the simulator or in
containers.` + exitStatus + seeAlso("run-files"),
		Example: cmp.Or(
			examples(a.sample(), "hunt TARGET --bug BUG --no-shrink --store found  # a failing run to try"),
			examples(a.sample(), "hunt TARGET --no-shrink --store found  # search for a failing run"),
		) + "\n" + examples(a.sample(), "shrink found/* --limit 10s"),
		Args: oneArgument("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			tr, opened, err := a.conductor().Open(args[0])
			if err != nil {
				return err
			}
			if small := filepath.Clean(args[0]) + "-shrunk"; exists(small) {
				return fmt.Errorf("%[1]s exists already. Remove %[1]s to shrink %[2]s again, or shrink %[1]s further", small, args[0])
			}
			if tr.System != nil {
				return fmt.Errorf("%s is a run of a real system, and only simulated runs can be shrunk. Try fewer kinds of faults and a shorter --time-limit", args[0])
			}
			if !tr.Place.Repeatable() {
				return fmt.Errorf("%s is a run in %s, and only simulated runs can be shrunk. To find one: %s hunt %s", args[0], tr.Place.Title, a.torture(), tr.Target.Name)
			}
			if err := checkWritable(filepath.Dir(filepath.Clean(args[0]))); err != nil {
				return failed(err)
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			return a.printOutcomeOr(a.shrink(ctx, tr, opened.History, args[0], limit))
		},
	}
	a.addLimitFlags(cmd)
	cmd.Flags().DurationVar(&limit, "limit", time.Minute, "time limit; the result is the smallest schedule so far")
	help.Group(cmd, "Flags", "limit "+limitFlags)
	return cmd
}

// shrink reduces the failing run h, recorded in dir, and writes the result as a new run
// to dir-shrunk. It stops after limit with the smallest run so far. See
// conduct.Conductor.Shrink.
func (a *app) shrink(ctx context.Context, tr *run.Trial, h histories.History, dir string, limit time.Duration) (*conduct.Outcome, error) {
	var show func(*run.Shrunk)
	if terminal.Is(a.stderr) && !a.json {
		show = func(s *run.Shrunk) {
			if s == nil {
				terminal.Redraw(a.stderr, "")
			} else {
				terminal.Redraw(a.stderr, fmt.Sprintf("shrinking: %s, %s, %v after %s", plural.Count(s.Ops, "operation"), plural.Count(s.Faults, "fault"), s.Manifest.End.Truncate(time.Millisecond), tries(s.Tries)))
			}
		}
	}
	o, err := a.conductor().Shrink(ctx, tr, h, dir, limit, show)
	if errors.As(err, new(conduct.Unfit)) {
		return nil, err
	}
	return o, commandError(err)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func tries(n int) string {
	if n == 1 {
		return "1 try"
	}
	return fmt.Sprintf("%d tries", n)
}
