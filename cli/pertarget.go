package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/targets"
)

// perTarget adds a subcommand to cmd for each target in all, since each target has its own
// flags and help. make returns the subcommand. The help of cmd shows the flags that all have.
func (a *app) perTarget(all targets.Catalogue, cmd *cobra.Command, make func(*app, targets.Target) *cobra.Command) *cobra.Command {
	a.subcommands.later(cmd, func() {
		var simulated, real []*cobra.Command
		for _, t := range all {
			sub := make(a, t)
			if t.System == nil {
				simulated = append(simulated, sub)
			} else {
				real = append(real, sub)
			}
			if t.Name == a.sample().Name {
				help.Share(cmd, sub)
			}
		}
		help.Commands(cmd, "Targets", simulated...)
		help.Commands(cmd, "Real systems, in containers only", real...)
	})
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return fmt.Errorf("%s needs a target: %s", cmd.Name(), strings.Join(all.Names(), ", "))
		}
		_, err := all.Named(args[0])
		if slices.Contains(a.systems.Names(), args[0]) {
			_, err = a.simulated(args[0])
		}
		return err
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	return cmd
}

// targetHelp returns the long help of the subcommand of command for t. topics are further help topics.
func targetHelp(command string, t targets.Target, topics ...string) string {
	defects := "planted bugs"
	if t.System != nil {
		defects = "published defects"
	}
	return fmt.Sprintf("%s torture targets show %s lists its guarantees, workloads and %s.", t.Doc, t.Name, defects) +
		exitStatus + seeAlso(append([]string{command}, topics...)...)
}

// ownFlags returns the flags that only t has, as help.Group takes them.
func ownFlags(t targets.Target) string {
	var names []string
	for _, f := range t.Flags {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}
