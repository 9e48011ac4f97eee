// Package help lays out the help of cobra's commands as pages of at most Width columns. Commands
// and flags stand in groups.
//
// All texts stay in cobra's fields, so that other generators, such as that of manual pages, can
// read them. Commands in the texts begin with the name of the root command. A page replaces that
// name by the words with which the user has started the program.
package help

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Commands adds subs to cmd, under a heading of its help and in this order.
func Commands(cmd *cobra.Command, title string, subs ...*cobra.Command) {
	cmd.AddGroup(&cobra.Group{ID: title, Title: title})
	for i, sub := range subs {
		sub.GroupID = title
		annotate(sub, keyPosition, fmt.Sprintf("%04d", i))
		cmd.AddCommand(sub)
	}
}

// footers are the beginnings of those paragraphs of Long that a page shows at its end. All text
// after the first of them goes there.
var footers = regexp.MustCompile(`(?m)^(Easily confused|EXIT STATUS|See also)\b`)

// Page returns the help of cmd. program are the words with which the user starts the program,
// such as "./torture".
func Page(cmd *cobra.Command, program string) string { return PageWithin(Width, cmd, program) }

// PageWithin is like Page for a terminal with this number of columns.
func PageWithin(columns int, cmd *cobra.Command, program string) string {
	l := limit(min(columns, Width))
	named := naming(cmd.Root(), program)
	about, footer := named(cmp.Or(cmd.Long, cmd.Short+".")), ""
	if at := footers.FindStringIndex(about); at != nil {
		about, footer = about[:at[0]], about[at[0]:]
	}
	if isTopic(cmd) {
		return join(l.reflow(about), l.reflow(footer))
	}
	head := join(l.reflow(about), section("Usage", l.usage(cmd, program)), section("Examples", l.examples(named(cmd.Example))), l.subcommands(cmd, program))
	flags := entries(cmd)
	if cmd.Annotations[keyAbridged] != "" {
		footer = fmt.Sprintf("These are the flags that most people need. %s --help shows all %d.", commandLine(cmd, program), len(flags))
		flags = essentials(cmd, flags)
	}
	for i := range flags {
		flags[i].row[1] = named(flags[i].row[1])
	}
	return join(head, l.flagSections(flags), l.reflow(footer))
}

// isTopic reports whether cmd is a help topic: a command below the command help.
func isTopic(cmd *cobra.Command) bool {
	parent := cmd.Parent()
	return parent != nil && (parent.Name() == "help" && parent.Parent() == cmd.Root() || isTopic(parent))
}

// naming returns a function that replaces the name of root by program in each command of a text.
// The name stays where it means the product, as in "torture failed".
func naming(root *cobra.Command, program string) func(string) string {
	next := []string{`--\w+`, "COMMAND"}
	for _, c := range root.Commands() {
		next = append(next, c.Name())
	}
	command := regexp.MustCompile(`(?:^|[\s(])` + root.Name() + `\s(?:` + strings.Join(next, "|") + `)\b`)
	return func(text string) string {
		return command.ReplaceAllStringFunc(text, func(s string) string { return strings.Replace(s, root.Name(), program, 1) })
	}
}

// usage returns the form of cmd's command line.
func (l limit) usage(cmd *cobra.Command, program string) string {
	arguments := append(strings.Fields(cmd.Use)[1:], "[flags]")
	return l.wrap("  ", 6, commandLine(cmd, program)+" "+strings.Join(arguments, " "))
}

// commandLine returns the words that start cmd.
func commandLine(cmd *cobra.Command, program string) string {
	if !cmd.HasParent() {
		return program
	}
	return commandLine(cmd.Parent(), program) + " " + cmd.Name()
}

// subcommands returns the sections with the subcommands of cmd. Those that share their flags
// have only their names, and so do those outside its groups. The root also lists the help topics.
func (l limit) subcommands(cmd *cobra.Command, program string) string {
	var sections []string
	var all []Row
	byGroup := map[string][]Row{}
	for _, sub := range inOrder(cmd) {
		row := Row{sub.Name(), sub.Short}
		all, byGroup[sub.GroupID] = append(all, row), append(byGroup[sub.GroupID], row)
	}
	others := &cobra.Group{Title: "Commands"}
	if len(cmd.Groups()) > 0 {
		others.Title = "Other commands"
	}
	for _, g := range append(slices.Clone(cmd.Groups()), others) {
		text := l.table(column(all), byGroup[g.ID])
		if cmd.Annotations[keyShared] != "" || g == others && len(cmd.Groups()) > 0 {
			var names []string
			for _, row := range byGroup[g.ID] {
				names = append(names, row[0])
			}
			text = l.list(names)
		}
		sections = append(sections, section(g.Title, text))
	}
	for _, sub := range cmd.Commands() {
		if sub.Name() == "help" && !cmd.HasParent() {
			var topics []Row
			for _, topic := range inOrder(sub) {
				topics = append(topics, Row{topic.Name(), topic.Short})
			}
			sections = append(sections, section("Help topics ("+program+" help TOPIC)", l.table(column(topics), topics)))
		}
	}
	return join(sections...)
}

// inOrder returns the visible subcommands of cmd in the order of Commands, else by name.
func inOrder(cmd *cobra.Command) []*cobra.Command {
	subs := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	slices.SortStableFunc(subs, func(a, b *cobra.Command) int {
		return cmp.Compare(a.Annotations[keyPosition], b.Annotations[keyPosition])
	})
	return subs
}

// flagSections returns a section for each group of flags.
func (l limit) flagSections(flags []entry) string {
	var titles, sections []string
	var all []Row
	byGroup := map[string][]Row{}
	for _, f := range flags {
		if byGroup[f.group] == nil {
			titles = append(titles, f.group)
		}
		all, byGroup[f.group] = append(all, f.row), append(byGroup[f.group], f.row)
	}
	for _, title := range titles {
		sections = append(sections, section(title, l.table(column(all), byGroup[title])))
	}
	return join(sections...)
}

// section returns text under a heading, or "" if text is empty.
func section(title, text string) string {
	if text == "" {
		return ""
	}
	return title + ":\n" + text
}

// join returns the parts that are not empty, with an empty line between them and a final line break.
func join(parts ...string) string {
	var kept []string
	for _, part := range parts {
		if part = strings.TrimRight(part, "\n"); part != "" {
			kept = append(kept, part+"\n")
		}
	}
	return strings.Join(kept, "\n")
}
