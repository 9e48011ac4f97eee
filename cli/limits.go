package cli

import (
	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
)

// limitFlags are the flags of addLimitFlags, as help.Group takes them.
const limitFlags = "max-record max-ratio"

// addLimitFlags adds the flags that raise the limits on histories that a command reads.
func (a *app) addLimitFlags(cmd *cobra.Command) {
	a.addRecordFlag(cmd)
	cmd.Flags().Uint32Var(&a.limits.Ratio, "max-ratio", store.RatioDefault, "reject a compressed input file that expands to more than 1 GiB and to more than N times its size")
}

// addRecordFlag adds only --max-record, for commands that read runs without their
// histories.
func (a *app) addRecordFlag(cmd *cobra.Command) {
	cmd.Flags().Var((*spec.Size)(&a.limits.Record), "max-record", "size limit for one line, operation or document of an input file")
}
