package cli

import (
	"slices"

	"github.com/spf13/cobra"
)

// subcommands are the subcommands that have not been built yet: one for each target, and the
// help topics. Building all of them takes a fifth of a short command's time.
type subcommands []unbuilt

// unbuilt is a command whose subcommands are added by build.
type unbuilt struct {
	parent *cobra.Command
	build  func()
}

// later notes that build adds subcommands to parent. Such functions are called in their order.
func (s *subcommands) later(parent *cobra.Command, build func()) {
	*s = append(*s, unbuilt{parent, build})
}

// addAll builds all subcommands that are still missing.
func (s *subcommands) addAll() {
	for _, u := range *s {
		u.build()
	}
	*s = nil
}

// addFor builds the subcommands that the command line args may need. If args begin with a
// command of root, these are its own. Help, completion and suggestions for an unknown
// command need all.
func (s *subcommands) addFor(root *cobra.Command, args []string) {
	isFirst := func(c *cobra.Command) bool { return len(args) > 0 && c.Name() == args[0] && c.Name() != "help" }
	if !slices.ContainsFunc(root.Commands(), isFirst) {
		s.addAll()
		return
	}
	var rest subcommands
	for _, u := range *s {
		if isFirst(u.parent) {
			u.build()
		} else {
			rest = append(rest, u)
		}
	}
	*s = rest
}
