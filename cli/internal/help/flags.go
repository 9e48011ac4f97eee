package help

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Keys of the annotations of commands and flags.
const (
	keyGroups    = "help.groups"    // of a command: a line for each Group, with a tab after the title
	keyShared    = "help.shared"    // of a command: the subcommand whose flags it shows
	keyEssential = "help.essential" // of a command: the names of the flags that its abridged page shows, between spaces
	keyAbridged  = "help.abridged"  // of a command: not empty if its page is abridged
	keyPosition  = "help.position"  // of a command: its place in its group of commands
	keyGeneral   = "help.general"   // of a flag: its description in the parent's help; empty: it is left out there
)

func annotate(cmd *cobra.Command, key, value string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[key] = value
}

// Group adds a heading to the help of cmd, with flags below it in this order. flags has their
// names between spaces. "junit=FILE" also names the flag's value. A flag that cmd lacks or hides
// is skipped, and so is one that an earlier group has. Flags without a group come next, and
// last the groups of the root, for its persistent flags.
func Group(cmd *cobra.Command, title, flags string) {
	annotate(cmd, keyGroups, cmd.Annotations[keyGroups]+title+"\t"+flags+"\n")
}

// Essential adds flags to those that the abridged page of cmd shows. flags has their names between spaces.
func Essential(cmd *cobra.Command, flags string) {
	annotate(cmd, keyEssential, cmd.Annotations[keyEssential]+" "+flags)
}

// Abridge makes the page of cmd show only its essential flags, and end with the command that shows all.
func Abridge(cmd *cobra.Command) { annotate(cmd, keyAbridged, "true") }

// Share makes the help of cmd show the flags of its subcommand sub, which stands for all of them.
func Share(cmd, sub *cobra.Command) { annotate(cmd, keyShared, sub.Name()) }

// General gives f another description for the help of a parent that shares it, without the
// default value. If usage is empty, that help leaves f out.
func General(f *pflag.Flag, usage string) {
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[keyGeneral] = []string{usage}
}

// entry is a flag in the help.
type entry struct {
	group, name string
	row         Row
}

// entries returns the visible flags of cmd in the order of its groups.
func entries(cmd *cobra.Command) (all []entry) {
	flags := visibleFlags(cmd)
	take := func(group, name, value string) {
		if i := slices.IndexFunc(flags, func(f *pflag.Flag) bool { return f.Name == name }); i >= 0 {
			all = append(all, entry{group, name, describe(flags[i], value)})
			flags = slices.Delete(flags, i, i+1)
		}
	}
	takeGroups := func(of *cobra.Command) {
		for line := range strings.Lines(of.Annotations[keyGroups]) {
			title, names, _ := strings.Cut(line, "\t")
			for _, name := range strings.Fields(names) {
				name, value, _ := strings.Cut(name, "=")
				take(title, name, value)
			}
		}
	}
	takeGroups(cmd)
	for _, f := range slices.Clone(flags) {
		if cmd.Root().PersistentFlags().Lookup(f.Name) == nil {
			take("Flags", f.Name, "")
		}
	}
	takeGroups(cmd.Root())
	for _, f := range slices.Clone(flags) {
		take("Flags", f.Name, "")
	}
	return all
}

// essentials returns those of the flags of cmd that Essential has named.
func essentials(cmd *cobra.Command, flags []entry) []entry {
	names := strings.Fields(cmd.Annotations[keyEssential])
	return slices.DeleteFunc(slices.Clone(flags), func(f entry) bool { return !slices.Contains(names, f.name) })
}

// visibleFlags returns the flags that the help of cmd shows, each name once. --help is not
// among them.
func visibleFlags(cmd *cobra.Command) (flags []*pflag.Flag) {
	add := func(f *pflag.Flag) {
		known := slices.ContainsFunc(flags, func(other *pflag.Flag) bool { return other.Name == f.Name })
		if !known && !f.Hidden && f.Name != "help" {
			flags = append(flags, f)
		}
	}
	cmd.InheritedFlags().VisitAll(add)
	for _, sub := range cmd.Commands() {
		if sub.Name() != cmd.Annotations[keyShared] {
			continue
		}
		sub.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if general, differs := f.Annotations[keyGeneral]; differs {
				f = &pflag.Flag{Name: f.Name, Value: f.Value, Usage: general[0], Hidden: general[0] == ""}
			}
			add(f)
		})
	}
	cmd.LocalFlags().VisitAll(add)
	return flags
}

// valueNames are the names for the values of flags, by pflag's type.
var valueNames = map[string]string{
	"int": "N", "uint": "N", "uint16": "N", "uint32": "N", "uint64": "N", "float64": "X", "duration": "TIME", "size": "SIZE",
}

// describe returns the row of f. value is the name for its value; "": the one for its type.
func describe(f *pflag.Flag, value string) Row {
	name, usage := "--"+f.Name, f.Usage
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	switch kind := f.Value.Type(); {
	case kind != "bool":
		name += " " + cmp.Or(value, valueNames[kind], "NAME")
	case f.DefValue == "true":
		name += "[=false]"
	}
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		usage += " (default " + Short(f.DefValue) + ")"
	}
	return Row{name, usage}
}

// Short returns the text of a duration without its zero units: "1h" for "1h0m0s". It returns
// other values unchanged.
func Short(value string) string {
	for _, zeros := range [][2]string{{"h0m0s", "h"}, {"m0s", "m"}} {
		if rest, ok := strings.CutSuffix(value, zeros[0]); ok {
			return rest + zeros[1]
		}
	}
	return value
}
