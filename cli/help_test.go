package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// apps returns this module's program, and one with other targets and no real system.
func apps() map[string]*app {
	return map[string]*app{"torture": testApp(nil), "./mine": {targets: targets.Catalogue{mirrorTarget}, program: "./mine"}}
}

// visibleCommands returns the root command of a, and all visible commands and topics below it.
func visibleCommands(a *app) []*cobra.Command {
	root := newRootCommand(a)
	root.InitDefaultCompletionCmd()
	all := []*cobra.Command{root}
	for i := 0; i < len(all); i++ {
		all = append(all, slices.DeleteFunc(slices.Clone(all[i].Commands()), func(c *cobra.Command) bool { return c.Hidden })...)
	}
	return all
}

// below reports whether cmd is the command name of the root, or one below that.
func below(cmd *cobra.Command, name string) bool {
	words := strings.Fields(cmd.CommandPath())
	return len(words) > 1 && words[1] == name
}

// Every page of the help fits its width, describes all flags, and points only to pages that exist.
func TestHelpPages(t *testing.T) {
	pointer := regexp.MustCompile(`\bhelp\s+([a-z-]+)[,.]`)
	for program, a := range apps() {
		all := visibleCommands(a)
		for _, cmd := range all {
			page := help.Page(cmd, program)
			wrong := func(format string, args ...any) {
				t.Errorf("%s: "+format, append([]any{cmd.CommandPath()}, args...)...)
			}
			if cmd.Short == "" {
				wrong("there is no short description")
			}
			for line := range strings.SplitSeq(page, "\n") {
				if utf8.RuneCountInString(line) > 100 {
					wrong("this line has more than 100 columns: %s", line)
				}
			}
			_, seeAlso, _ := strings.Cut(page, "See also:")
			for _, m := range pointer.FindAllStringSubmatch(seeAlso, -1) {
				if !slices.ContainsFunc(all, func(c *cobra.Command) bool { return c.Name() == m[1] }) {
					wrong("there is no help %s", m[1])
				}
			}
			if below(cmd, "help") || below(cmd, "completion") {
				continue
			}
			cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
				if !f.Hidden && !regexp.MustCompile(`(?m)^  (-\w, )?--`+f.Name+`(\[=false\]| \S+)?\s\s+[^\s-]`).MatchString(page) {
					wrong("the help does not describe --%s", f.Name)
				}
			})
			judges := slices.ContainsFunc([]string{"run", "hunt", "explore", "check", "replay", "shrink", "selftest"}, func(name string) bool { return below(cmd, name) })
			if !strings.Contains(page, "Usage:\n  "+program+" ") || !strings.Contains(page, "\nExamples:\n") || judges && !strings.Contains(page, "EXIT STATUS") {
				wrong("usage, examples or exit status are missing:\n%s", page)
			}
			if foreign := regexp.MustCompile(`torture (run|hunt|help|check|targets)\b|\b(run|hunt|show) raft\b`).FindString(page); program != "torture" && foreign != "" {
				wrong("the help of another program says %q", foreign)
			}
		}
	}
}

func TestHelpPagesFitANarrowTerminal(t *testing.T) {
	words := func(page string) []string {
		all := slices.DeleteFunc(strings.Fields(page), func(word string) bool { return word == `\` })
		slices.Sort(all) // the comment of an example may move above it
		return all
	}
	for _, cmd := range visibleCommands(testApp(nil)) {
		page := help.PageWithin(80, cmd, "torture")
		for line := range strings.SplitSeq(page, "\n") {
			isOneFlag := strings.HasPrefix(strings.TrimSpace(line), "--option ") // a command continues only before a flag
			if utf8.RuneCountInString(line) > 80 && !isOneFlag {
				t.Errorf("%s: this line has more than 80 columns: %s", cmd.CommandPath(), line)
			}
		}
		if !slices.Equal(words(page), words(help.Page(cmd, "torture"))) {
			t.Errorf("%s: the narrow page has other words:\n%s", cmd.CommandPath(), page)
		}
	}
}

func TestHelpDescribesTheMostNeededFlags(t *testing.T) {
	for program, a := range apps() {
		for _, cmd := range visibleCommands(a) {
			if !below(cmd, "run") && !below(cmd, "hunt") {
				continue
			}
			page := help.Page(cmd, program)
			for _, name := range []string{"rate", "clients", "time-limit", "nodes", "workload", "nemesis", "aim", "budget"} {
				if !regexp.MustCompile(`(?m)^  --` + name + ` [A-Z]+\s+\w`).MatchString(page) {
					t.Errorf("%s does not describe --%s", cmd.CommandPath(), name)
				}
			}
		}
	}
}

// The examples in the help are commands that the program accepts, with their flags and arguments.
func TestExamples(t *testing.T) {
	for _, a := range apps() {
		all := visibleCommands(a)
		for _, c := range all {
			for line := range strings.Lines(c.Example) {
				command, _, _ := strings.Cut(line, " # ")
				args := strings.Fields(strings.ReplaceAll(command, `"python3 client.py"`, "client"))
				if len(args) < 2 || args[0] != "torture" {
					t.Errorf("%s: %q is not a command", c.CommandPath(), line)
					continue
				}
				root := all[0]
				if slices.Contains(args, "--client") { // its flags exclude each other, so that they must be fresh
					root = newRootCommand(a)
				}
				found, rest, err := root.Find(a.withProgramTarget(root, args[1:]))
				if err == nil {
					err = found.ParseFlags(rest)
				}
				if err == nil && len(rest) > 0 { // without words, pflag keeps the arguments of the last example
					err = found.ValidateArgs(found.Flags().Args())
				}
				if err != nil {
					t.Errorf("%s: %v", strings.TrimSpace(line), err)
				}
			}
		}
	}
}

// The topic faults describes each kind of fault.
func TestFaultsTopic(t *testing.T) {
	text := strings.Join(strings.Fields(faultsTopic().Long), " ")
	for _, k := range nemesis.Kinds {
		if !strings.Contains(text, string(k)+" "+faultkind.Of(k).Help) {
			t.Errorf("the topic lacks the line of %s", k)
		}
	}
}

// A program that the shell has found on the PATH has its own name in the help.
func TestHelpOfInstalledProgram(t *testing.T) {
	var out strings.Builder
	a := &app{stdout: &out, stderr: &out, args: []string{"hunt", "--help"}, targets: targets.Catalogue{mirrorTarget}, installed: "mine"}
	if code := a.execute(); code != exitValid || !strings.Contains(out.String(), "\n  mine hunt "+mirrorTarget.Name+" --seeds") {
		t.Errorf("exit code %d:\n%s", code, &out)
	}
}

func TestHelpHasTheDefaultsOfAnOwnSystem(t *testing.T) {
	timeout := "default " + spec.OwnSystem().Timeout(node.Options{}).String() + " for real systems and your own"
	for command, wants := range map[string][]string{"run": {timeout, "For your own system, the default is " + spec.OwnFaults}, "hunt": {timeout}} {
		page := strings.Join(strings.Fields(do(t, command, "--help").Stdout), " ")
		for _, want := range wants {
			if !strings.Contains(page, want) {
				t.Errorf("the help of %s lacks %q:\n%s", command, want, page)
			}
		}
	}
}

// flagRow matches the beginning of a flag's row in the help. Its group is the flag's name.
var flagRow = regexp.MustCompile(`(?m)^  (?:-\w, )?--([a-z-]+)(?:\[=false\]| \S+)?  `)

// flagsShown returns the names of the flags that a page of the help describes.
func flagsShown(page string) (names []string) {
	for _, m := range flagRow.FindAllStringSubmatch(page, -1) {
		names = append(names, m[1])
	}
	return names
}

func TestShortHelpHasTheEssentialFlags(t *testing.T) {
	for command, essential := range map[string]string{
		"run":            "bin compose client at nemesis seed verbose",
		"hunt":           "bin compose client at nemesis seeds for",
		"run raft":       "world bug reads",
		"hunt retry":     "seeds bug keep-going",
		"hunt maelstrom": "bin workload",
	} {
		page := do(t, strings.Fields(command+" -h")...).Stdout
		short, all := flagsShown(page), flagsShown(do(t, strings.Fields(command+" --help")...).Stdout)
		for _, name := range strings.Fields(essential) {
			if !slices.Contains(short, name) || !slices.Contains(all, name) {
				t.Errorf("%s: -h or --help lacks --%s", command, name)
			}
		}
		if len(short) > 18 || slices.Contains(short, "max-ratio") || !slices.Contains(all, "max-ratio") {
			t.Errorf("%s: -h shows %q, and --help %q", command, short, all)
		}
		if want := fmt.Sprintf("torture %s --help shows all %d.\n", command, len(all)); !strings.HasSuffix(page, want) {
			t.Errorf("%s -h does not end with %q:\n%s", command, want, page)
		}
	}
}

func TestHelpBeginsWithTheWaysIn(t *testing.T) {
	ways := regexp.MustCompile(`^There are three ways.*\n\n  --bin .*\n  --compose .*--at .*\n  --compose .*--client `)
	for _, line := range []string{"run -h", "run --help", "hunt -h", "help hunt"} {
		page := do(t, strings.Fields(line)...).Stdout
		if !ways.MatchString(page) {
			t.Errorf("%s begins otherwise:\n%s", line, page)
		}
		_, own, _ := strings.Cut(page, "\nYour own system:\n")
		own, _, _ = strings.Cut(own, "\n\n")
		for _, name := range []string{"bin", "compose", "client", "at"} {
			if !slices.Contains(flagsShown(own), name) {
				t.Errorf("%s: the flags of one's own system lack --%s", line, name)
			}
		}
	}
}
