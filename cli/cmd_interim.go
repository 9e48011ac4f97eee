package cli

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/interimcheck"
	"github.com/torture-harness/torture/internal/base/proc"
)

func newInterimCommand(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:    interimcheck.Command + " DIR",
		Short:  "Print a violation of safety in a run that goes on, or null",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			proc.Yield()
			proc.AfterParent(func() { os.Exit(exitFailed) })
			violation, err := a.conductor().JudgeSoFar(cmd.Context(), args[0])
			if err == nil {
				printJSON(a.stdout, violation)
			}
			return failed(err)
		},
	}
	a.addRecordFlag(cmd)
	return cmd
}
