package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/report"
)

// pruneResult is the JSON output of prune.
type pruneResult struct {
	Removed []string `json:"removed"` // directories of the removed runs
	Kept    int      `json:"kept"`    // number of runs left in the store
	Bytes   int64    `json:"bytes"`   // size of the removed runs
}

func newPruneCommand(a *app) *cobra.Command {
	var s selection
	var keep int
	var dry bool
	cmd := &cobra.Command{
		Use:   "prune",
		Short: "Delete valid and vacuous runs from the disk, except the newest",
		Long: `Prune removes valid and vacuous runs from the store, except the newest --keep of
them. It never removes other runs: invalid, unknown, interrupted, unchecked or
unreadable ones. --target, --verdict and --since narrow the choice further.
For containers and images, use torture clean.`,
		Example: examples(a.sample(), "prune --keep 20", "prune --keep 0 --target TARGET --dry-run"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmd.Flags().Changed("keep") {
				return errors.New("prune needs --keep, the number of valid and vacuous runs to keep")
			}
			if keep < 0 {
				return fmt.Errorf("--keep %d: want 0 or more", keep)
			}
			all, runs, err := a.runs(s) // the oldest first
			if err != nil {
				return err
			}
			runs = slices.DeleteFunc(runs, func(r store.Summary) bool {
				return r.Error != "" || r.State != store.Complete || r.Verdict != "valid" && r.Verdict != "vacuous"
			})
			ctx, stop := a.process.NotifyContext(cmd.Context()) // an interrupt must not leave half a run
			defer stop()
			p := pruneResult{Removed: []string{}}
			var errs []error
			for _, r := range runs[:max(0, len(runs)-keep)] {
				if ctx.Err() != nil {
					break
				}
				if !dry {
					if err := os.RemoveAll(string(r.Dir)); err != nil {
						errs = append(errs, err)
						continue
					}
				}
				p.Removed = append(p.Removed, string(r.Dir))
				p.Bytes += r.Size
			}
			p.Kept = len(all) - len(p.Removed)
			if a.json {
				printJSON(a.stdout, p)
			} else {
				verb := "removed"
				if dry {
					verb = "would remove"
				}
				for _, dir := range p.Removed {
					fmt.Fprintln(a.stdout, verb, report.Plain(dir, 1000))
				}
				fmt.Fprintf(a.stdout, "%s %s, %s; %d kept\n", verb, plural.Count(len(p.Removed), "run"), plural.Bytes(p.Bytes), p.Kept)
			}
			if err := errors.Join(errs...); err != nil {
				return failed(err)
			}
			if ctx.Err() != nil {
				return verdictError(checker.Unknown)
			}
			return nil
		},
	}
	s.add(cmd, a.catalogue().Names())
	a.addRecordFlag(cmd)
	cmd.Flags().IntVar(&keep, "keep", 0, "number of the newest valid and vacuous runs to keep; required")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "show what would be removed, and remove nothing")
	help.Group(cmd, "Flags", "keep dry-run "+selectionFlags)
	return cmd
}
