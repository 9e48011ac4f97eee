package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// version returns the text of --version: release, revision of the source, Go version and
// platform. The first two are left out if they are unknown.
func version() string {
	words := []string{"torture"}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		words = append(words, info.Main.Version)
	}
	if rev := conduct.Revision(); rev != "" {
		words = append(words, "revision "+rev)
	}
	return strings.Join(append(words, runtime.Version(), runtime.GOOS+"/"+runtime.GOARCH), " ")
}

// newHelpCommand returns the command help, with the topics. Unlike cobra's own, it fails if its
// arguments name no command.
func (a *app) newHelpCommand(root *cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "help [COMMAND|TOPIC]",
		Short:   "Show the help of a command, or a topic",
		Example: examples(a.sample(), "help run TARGET", "help faults", "help checkers bank  # the options of one checker"),
		RunE: func(_ *cobra.Command, args []string) error {
			cmd, rest, err := root.Find(args)
			if err == nil && cmd.HasSubCommands() && len(rest) > 0 {
				err = cmd.Args(cmd, rest)
			}
			if err == nil && len(rest) > 0 {
				err = fmt.Errorf("%s has no command %q (see %s --help)", cmd.CommandPath(), rest[0], cmd.CommandPath())
			}
			if err != nil {
				return err
			}
			return cmd.Help()
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
			if cmd, _, err := root.Find(args); err == nil {
				for _, sub := range cmd.Commands() {
					if sub.IsAvailableCommand() {
						names = append(names, sub.Name()+"\t"+sub.Short)
					}
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
	}
	a.subcommands.later(cmd, func() { help.Commands(cmd, "Topics", a.topics()...) })
	return cmd
}

// showHelpOrEssentials prints the help of cmd, which is abridged if args ask for it by -h.
func showHelpOrEssentials(cmd *cobra.Command, args []string) {
	if slices.Contains(args, "-h") && !slices.Contains(args, "--help") {
		help.Abridge(cmd)
	}
	cmd.Root().HelpFunc()(cmd, args)
}

// waysIn begins the help of run and hunt.
const waysIn = `There are three ways to test your own system:

  --bin COMMAND --workload NAME    a program for Maelstrom, in the simulator
  --compose FILE, or --at URL      PostgreSQL, MySQL, Redis or etcd, with a built-in client
  --compose FILE --client COMMAND  any system in containers, with your client program

`

// complete makes the shell offer values for a flag.
func complete(cmd *cobra.Command, flag string, values ...string) {
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// completeList is like complete, for a flag that takes a comma-separated list.
func completeList(cmd *cobra.Command, flag string, values ...string) {
	_ = cmd.Flags().SetAnnotation(flag, takesList, []string{"true"})
	_ = cmd.RegisterFlagCompletionFunc(flag, func(_ *cobra.Command, _ []string, begun string) (list []cobra.Completion, _ cobra.ShellCompDirective) {
		before := begun[:strings.LastIndexByte(begun, ',')+1]
		for _, v := range values {
			if before != "" && (v == "all" || v == "none") {
				continue // not allowed in a longer list
			}
			if !slices.Contains(strings.Split(before, ","), v) {
				list = append(list, before+v)
			}
		}
		return list, cobra.ShellCompDirectiveNoFileComp
	})
}

// seeAlso returns the paragraph that ends the help of a command. pages are commands or help topics.
func seeAlso(pages ...string) string {
	return "\n\nSee also: torture help " + strings.Join(pages, ", torture help ") + "."
}
