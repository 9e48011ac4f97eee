package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/report"
)

func newMergeCommand(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "merge [STORE...]",
		Short: "Join the shards of a hunt into one verdict",
		Long: `Merge reads the records that hunt --shard has left in the stores, or in folders below them, and
prints the result of the whole hunt. Without an argument it reads --store. It changes no store.

The verdict is invalid if any shard has a find that is not known. Otherwise it is unknown if a shard is
missing, repeated or unfinished, or is of another hunt or another build of torture.` + exitStatus + seeAlso("hunt"),
		Example: examples(a.sample(),
			"hunt TARGET --seeds 4 --shard 1/2 --store shards/1",
			"hunt TARGET --seeds 4 --shard 2/2 --store shards/2",
			"merge shards --junit junit.xml"),
		RunE: func(_ *cobra.Command, stores []string) error {
			if len(stores) == 0 {
				stores = []string{a.store}
			}
			r, err := hunts.Merge(stores, a.torture(), a.limits)
			if err != nil {
				return err
			}
			if !a.json {
				fmt.Fprintf(a.stdout, "%s  %s of hunt %s\n", strings.ToUpper(r.Verdict.String()), plural.Count(r.Shards, "shard"), report.Plain(r.Settings.Command, 400))
			}
			err = a.printHunt(r, false)
			if r.Verdict == checker.Invalid { // a find outranks the failure of another shard
				return errorOf(r.Verdict)
			}
			return err
		},
	}
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, nil)
	help.Group(cmd, "Flags", jobFlags+" "+limitFlags)
	return cmd
}
