package cli

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/report"
)

func newMergeCommand(a *app) *cobra.Command {
	var on, page string
	cmd := &cobra.Command{
		Use:   "merge [STORE...]",
		Short: "Join the shards of a hunt into one verdict",
		Long: `Merge reads the records that hunt --shard has left in the stores, or in folders below them, and
prints the result of the whole hunt. Without an argument it reads --store. It writes the files
that --html, --junit and --summary name. Only --on kubernetes adds to a store.

The verdict is invalid if any shard has a find that is not known. Otherwise it is unknown if a shard is
missing, repeated or unfinished, or is of another hunt or another build of torture. It is also unknown
if a store has no shard, and vacuous if most seeds are. It is vacuous too if at least three seeds
had one kind of fault, and all of these are vacuous.

With --on kubernetes, the argument names a Job of hunt --on kubernetes, unless there is only one. Merge
waits for its shards, brings them into --store, and removes the Job. After an interrupt, the hunt goes on.` + exitStatus + seeAlso("hunt", "kubernetes"),
		Example: examples(a.sample(),
			"hunt TARGET --seeds 4 --shard 1/2 --store shards/1",
			"hunt TARGET --seeds 4 --shard 2/2 --store shards/2",
			"merge shards --junit junit.xml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch err := spec.CheckOn(on); {
			case err != nil && cmd.Flags().Changed("on"):
				return err
			case on != "" && page != "":
				return errors.New("--html: a hunt on Kubernetes gets its page in the store. Leave the flag out")
			case on != "" && len(args) > 1:
				return fmt.Errorf("merge --on kubernetes collects one hunt, and got %d names", len(args))
			case on != "":
				err := mergePods(cmd.Context(), a, cmp.Or(args...))
				a.suggest(a.next().Serving(a.store))
				return err
			case len(args) == 0:
				args = []string{a.store}
			}
			r, err := hunts.Merge(args, a.torture(), a.limits)
			if err != nil {
				return err
			}
			if page != "" {
				err = failed(site.WriteHunt(page, r.WithoutDrillCommands(), a.limits))
			}
			err = errors.Join(err, a.printMerged(r))
			a.suggest(a.next().AfterMerge(r))
			return err
		},
	}
	cmd.Flags().StringVar(&on, "on", "", "kubernetes: first collect the shards of a hunt in your cluster")
	complete(cmd, "on", spec.OnKubernetes)
	output.HTMLFlag.Define(cmd.Flags(), &page, "write a page with the finds, and links to their runs, to this file")
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, nil)
	help.Group(cmd, "Flags", "on=kubernetes html=FILE "+jobFlags+" "+limitFlags)
	return cmd
}

// printMerged prints the result of a merge, and returns the error with which the command ends.
func (a *app) printMerged(r hunts.Result) error {
	if a.console().detailed() {
		fmt.Fprintf(fitted(a.stdout), "%s  %s of hunt %s\n", capitals(r.Verdict), plural.Count(r.Shards, "shard"), report.Plain(r.Settings.Command, 400))
	}
	err := a.printHunt(r, false)
	if r.Verdict == checker.Invalid { // a find outranks the failure of another shard
		return errorOf(r.Verdict)
	}
	return err
}
