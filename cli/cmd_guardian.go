package cli

import (
	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/internal/run/external"
)

func newGuardianCommand() *cobra.Command {
	return &cobra.Command{
		Use:    external.GuardianCommand,
		Short:  "Execute the commands of a drill (started by its run)",
		Hidden: true,
		Args:   cobra.NoArgs,
		Run:    func(*cobra.Command, []string) { external.Guard() },
	}
}
