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

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/reduce"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
)

func newShrinkCommand(a *app) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Reduce a failing run to the operations and faults that matter",
		Long: `Shrink removes operations and faults from a failing run, as long as the rest fails with the same kind
of anomaly. If the result is smaller, it is stored as DIR-shrunk. torture replay plays its schedule.jsonl.

From a run in containers it removes faults and shortens the load. Each try is a replay in real time,
and several run at once. In the end, shrink measures how often the result fails. If no replay fails, it
exits with 2. Like replay, it starts the images and executes the commands in the run's system.json,
or that of --bin. If you have never given these, it shows them and stops, unless you pass --trust.` + exitStatus + seeAlso("run-files"),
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
			if tr.Manifest.Drill != nil {
				return fmt.Errorf("%s: %w", args[0], drill.ErrStored)
			}
			if tr.Place.External {
				return fmt.Errorf("%s is a run with --at, which has no faults to remove. Try a shorter --time-limit", args[0])
			}
			if err := hunts.CheckWritable(filepath.Dir(filepath.Clean(args[0]))); err != nil {
				return failed(err)
			}
			if !cmd.Flags().Changed("limit") {
				limit = shrinkLimit(tr)
			}
			if !tr.Place.InProcess() {
				return a.shrinkInContainers(cmd.Context(), tr, opened.History, args[0], limit)
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			return a.printOutcomeOr(a.shrink(ctx, tr, opened.History, args[0], limit))
		},
	}
	a.addLimitFlags(cmd)
	cmd.Flags().DurationVar(&limit, "limit", 0, "time limit; the result is the smallest schedule so far (default 1m; 30m in real time)")
	a.addContainerFlags(cmd)
	a.addTrustFlag(cmd)
	help.Group(cmd, "Flags", "limit trust "+containerFlagNames+" "+limitFlags)
	return cmd
}

// shrinkLimit returns the default time limit of shrinking a run of tr.
func shrinkLimit(tr *run.Trial) time.Duration {
	if tr.Place.Repeatable() {
		return time.Minute
	}
	return 30 * time.Minute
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

// shrinkInContainers removes faults from the failing run h, recorded in dir, and prints the result.
func (a *app) shrinkInContainers(ctx context.Context, tr *run.Trial, h histories.History, dir string, limit time.Duration) error {
	failing, err := reduce.Open(a.conductor(), tr, h, dir, reduce.Options{})
	if err != nil {
		return err
	}
	if _, _, err := a.choosePlace(ctx, tr.Place.Name); err != nil {
		return err
	}
	a.console().announceSystem(tr.System)
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	small, err := failing.Shrink(ctx, limit)
	if small.Outcome == nil {
		return a.console().unshrunk(err)
	}
	small.Outcome = withProgram(small.Outcome, a.torture())
	if a.json {
		printJSON(a.stdout, small)
		return errors.Join(failed(err), errorOf(small.Verdict))
	}
	said := a.printOutcome(small.Outcome, false)
	a.note("replays", "", small.Shrinking.String())
	return errors.Join(failed(err), said)
}

// unshrunk returns the error of a shrink in containers that has no result. An anomaly that did not
// repeat leaves open which faults matter, so the verdict is unknown.
func (con console) unshrunk(err error) error {
	if !errors.As(err, new(reduce.Unrepeated)) {
		return commandError(err)
	}
	printError(con.stderr, "torture: ", err)
	return errorOf(checker.Unknown)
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
