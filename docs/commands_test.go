package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// writeCommands converts the printed help, so that package cli need not export its commands.
// TestPagesAreWhole of that package compares the page with the declared commands and flags.
func writeCommands(t *testing.T, p *page) {
	p.intro("Commands and flags", `This page has the help of every command, as 'torture COMMAND --help' prints it.
[Targets](targets.md) add flags of their own. [The command line](../runs.md) explains exit codes and signals.`)
	root := helpOf(t, "")
	var commands []string
	var common, topics []row
	for _, s := range root {
		switch {
		case s.title == "Flags of all commands":
			common = s.rows()
		case strings.HasPrefix(s.title, "Help topics"):
			topics = s.rows()
		case s.title == "Other commands":
			names := strings.Split(oneLine(strings.Join(s.lines, " ")), ", ")
			commands = append(commands, names...)
			p.text("%s: %s.", s.title, links("", names...))
		case !slices.Contains([]string{"", "Usage", "Examples", "Flags", "Easily confused"}, s.title):
			var rows []row
			for _, r := range s.rows() {
				commands = append(commands, r[0])
				rows = append(rows, row{links("", r[0]), inline(r[1])})
			}
			p.table(row{s.title, "Purpose"}, rows)
		}
	}
	p.text("## Flags of all commands")
	p.table(row{"Flag", "Meaning"}, described(common))
	p.text("`torture --version` prints the version.")
	for _, name := range commands {
		writeCommand(t, p, name, common)
	}
	p.text("## Help topics\n\n`torture help TOPIC` prints one of these topics.")
	p.table(row{"Topic", "Content"}, described(topics))
}

// writeCommand adds a command and its subcommands, without the common flags.
func writeCommand(t *testing.T, p *page, name string, common []row) {
	isCommon := func(r row) bool {
		return slices.ContainsFunc(common, func(c row) bool { return slices.Equal(c, r) })
	}
	p.text("## %s", name)
	var subcommands []row
	var flags []table
	for _, s := range helpOf(t, name) {
		if flags != nil && !s.hasFlags() {
			p.tableOnce(name, flags...)
			flags = nil
		}
		switch {
		case s.title == "Topics" || strings.HasPrefix(s.prose, "EXIT STATUS: 0 valid, 1 invalid"):
			// The topics have a section of their own, and the usual exit codes another page.
		case s.title == "Usage":
			p.text("Usage: %s", code(oneLine(strings.Join(s.lines, " "))))
		case s.title == "Examples":
			p.listing("sh", s.lines...)
		case s.title == "Commands" && name != "completion": // the help of each shell is cobra's text
			subcommands = s.rows()
		case strings.HasPrefix(s.title, "Targets") || strings.HasPrefix(s.title, "Real systems"):
			p.text("%s: %s.", s.title, links("targets.md", strings.Split(oneLine(strings.Join(s.lines, " ")), ", ")...))
		case s.hasFlags():
			flags = append(flags, table{row{s.title, "Meaning"}, described(slices.DeleteFunc(s.rows(), isCommon))})
		default:
			if s.prose != "" {
				p.text("%s", inline(s.prose))
			}
			if len(s.lines) > 0 {
				p.listing("text", s.lines...)
			}
		}
	}
	p.tableOnce(name, flags...)
	for _, sub := range subcommands {
		writeCommand(t, p, name+" "+sub[0], common)
	}
}

// A helpSection is a paragraph of the help with the indented lines that follow it. Either may be empty.
type helpSection struct {
	prose string
	title string   // the prose without its colon, if indented lines follow
	lines []string // without their indentation
}

var helpParts = regexp.MustCompile(`((?:\S.*\n)*)((?:  .*\n)*)`)

func helpOf(t *testing.T, command string) (all []helpSection) {
	for _, m := range helpParts.FindAllStringSubmatch(torture(t, command+" --help"), -1) {
		s := helpSection{prose: oneLine(m[1])}
		for line := range strings.Lines(m[2]) {
			s.lines = append(s.lines, strings.TrimSuffix(line[len("  "):], "\n"))
		}
		if len(s.lines) > 0 {
			s.title = strings.TrimSuffix(s.prose, ":")
		}
		all = append(all, s)
	}
	return all
}

// hasFlags reports whether s is a group of flags.
func (s helpSection) hasFlags() bool { return s.title != "" && strings.HasPrefix(s.lines[0], "-") }

// rows returns the names and descriptions of a section that is a table, as plain text.
func (s helpSection) rows() (all []row) {
	for _, line := range s.lines {
		name, description, _ := strings.Cut(line, "  ")
		if name != "" {
			all = append(all, row{name, ""})
		}
		last := all[len(all)-1]
		last[1] = oneLine(last[1] + " " + description)
	}
	return all
}

// described returns rows of names and descriptions in Markdown.
func described(plain []row) (all []row) {
	for _, r := range plain {
		description := r[1]
		if r[0] == "--workers N" {
			description = coresDefault.ReplaceAllString(description, " (default: one for each core, within the CPU quota)")
		}
		all = append(all, row{code(r[0]), inline(description)})
	}
	return all
}

// coresDefault matches the default of --workers, which differs from machine to machine.
var coresDefault = regexp.MustCompile(`(; one for each core, within the CPU quota)? \(default \d+\)`)
