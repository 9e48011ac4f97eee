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
func (a *app) perTarget(all targets.Catalogue, cmd *cobra.Command, make func(targets.Target) *cobra.Command) *cobra.Command {
	a.subcommands.later(cmd, func() {
		var simulated, real []*cobra.Command
		for _, t := range all {
			sub := make(t)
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
		names = append(names, spelled(f).Name)
	}
	return strings.Join(names, " ")
}

// hasOwnFlag reports whether t has a flag with one of these names, which are between spaces.
func hasOwnFlag(t targets.Target, names string) bool {
	return slices.ContainsFunc(strings.Fields(ownFlags(t)), func(own string) bool { return slices.Contains(strings.Fields(names), own) })
}

// groupTrialFlags arranges the help of run or hunt. main are the flags that a new user needs
// first, and search those that control a hunt. t is the zero Target for the command itself.
func groupTrialFlags(cmd *cobra.Command, t targets.Target, main, search string) {
	help.Group(cmd, "Main flags", main)
	help.Group(cmd, "Flags of "+t.Name, ownFlags(t))
	help.Group(cmd, "Search", search)
	help.Group(cmd, "Faults", "nemesis=KINDS aim=VICTIMS trigger=[KINDS=]EVENT budget=NODES interval schedule=FILE writeback=MODE")
	help.Group(cmd, "Load and timing", "clients rate read-share keys latency timeout recovery quiet-time service-time sync-time")
	help.Group(cmd, "Containers", "compose=FILE client=COMMAND client-in=SERVICE image=REF treat=NAME=KIND,… port=[NAME=]PORT,… alive=[NAME=]PATH data=[NAME=]DIR fatal-log=REGEXP env=NAME=VALUE cpus publish=ADDRESS binary=FILE")
	help.Group(cmd, "Your own system", "at=HOST:PORT,… generator=COMMAND judge=COMMAND")
	help.Group(cmd, "Input and output", jobFlags+" store=DIR json verbose "+limitFlags)
	help.Rare(cmd, podFlags+" max-ratio max-record binary publish heartbeat twice sync-time service-time cpus quiet-time writeback recovery seed-limit steady "+
		"verbose env data alive fatal-log timeout keys interval read-share summary schedule trigger budget swarm latency rate clients client-in no-shrink")
}
