package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	checkers "github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/tty"
	"github.com/torture-harness/torture/targets/all"
)

// documents returns the paths of the project's documents.
func documents(t *testing.T) []string {
	t.Helper()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "docs/*/*/*.md"} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(files), err)
		}
		all = append(all, files...)
	}
	return all
}

// masks replaces text that differs each time a command runs: the names of runs, and
// rates.
var masks = []struct {
	pattern *regexp.Regexp
	mask    string
}{
	{regexp.MustCompile(`\d{8}T\d{6}\.\d{6}`), "TIME"},
	{regexp.MustCompile(`[\d.]+ seeds/s, [\d.]+ simulated seconds per second, [\d.]+ simulator steps/s`), "RATES"},
}

func masked(text string) string {
	for _, m := range masks {
		text = m.pattern.ReplaceAllString(text, m.mask)
	}
	return text
}

// shows reports whether a code block matches the output of its commands. A line "…"
// in the block stands for any omitted lines.
func shows(block, printed string) bool {
	parts := strings.Split(masked(block), "\n…\n")
	for i, part := range parts {
		parts[i] = regexp.QuoteMeta(part)
	}
	return regexp.MustCompile(`^(?s:` + strings.Join(parts, `\n.*\n`) + `)$`).MatchString(masked(printed))
}

// TestTranscripts executes the commands that the documents show with their output: each
// line "$ torture …" of a code block. A line "$ cat FILE" before it creates that file from the
// lines that follow. With -rewrite it updates the output, and puts back the lines that were left out.
func TestTranscripts(t *testing.T) {
	short.Skip(t, "the commands in the documents")
	files := documents(t)
	t.Chdir(t.TempDir()) // runs/ is there
	err := os.Symlink(filepath.Join(filepath.Dir(files[0]), "examples"), "examples")
	if err != nil {
		t.Fatal(err)
	}
	commands := 0
	for _, file := range files {
		blocks := strings.Split(clitest.Read(t, file), "```")
		for i := 1; i < len(blocks); i += 2 {
			if !strings.HasPrefix(blocks[i], "\n$ torture ") && !strings.HasPrefix(blocks[i], "\n$ cat ") {
				continue
			}
			var is strings.Builder
			is.WriteString("\n")
			for shown := range strings.SplitSeq(blocks[i][len("\n$ "):], "\n$ ") {
				line, content, _ := strings.Cut(shown, "\n")
				if name, ok := strings.CutPrefix(line, "cat "); ok {
					if err := os.WriteFile(name, []byte(content+"\n"), 0o644); err != nil {
						t.Fatal(err)
					}
					is.WriteString("$ " + shown + "\n")
					continue
				}
				is.WriteString("$ " + line + "\n" + transcript(t, line))
				commands++
			}
			if shows(blocks[i], is.String()) {
				continue
			}
			if !*rewrite {
				t.Errorf("%s shows\n%s\nand torture prints\n%s\ngo test ./cli -run TestTranscripts -rewrite updates it", filepath.Base(file), blocks[i], is.String())
			}
			blocks[i] = is.String()
		}
		if *rewrite {
			if err := os.WriteFile(file, []byte(strings.Join(blocks, "```")), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	if commands < 2 {
		t.Errorf("the documents show %d commands with their output", commands)
	}
}

// transcript returns what the command line prints on a terminal.
func transcript(t *testing.T, line string) string {
	t.Helper()
	words := strings.Fields(line)[1:]
	if strings.ContainsAny(line, `'"|>#*`) {
		t.Fatalf("%s: the test knows no shell syntax", line)
	}
	if len(words) > 0 && words[0] == "explore" && !slices.Contains(words, "--for") {
		words = append(words, "--for", "0") // the result must not depend on the machine's speed
	}
	cmd := exec.Command(clitest.Self(t), words...)
	cmd.Args[0] = "torture"
	text := tty.Run(t, cmd, 100)
	if code := cmd.ProcessState.ExitCode(); code == exitUsage || code == exitFailed {
		t.Errorf("%s: exit %d", line, code)
	}
	return text
}

// TestPagesAreWhole requires that the generated pages have each command with its flags, each
// target with its flags and planted bugs, and each checker with its options.
func TestPagesAreWhole(t *testing.T) {
	// section returns a function that requires a pattern in the text under a heading.
	section := func(page, heading string) func(pattern string) {
		_, text, ok := strings.Cut(clitest.Read(t, "../docs/reference/generated", page), "\n## "+heading+"\n")
		if !ok {
			t.Errorf("%s lacks the heading %s", page, heading)
		}
		text, _, _ = strings.Cut(text, "\n## ")
		return func(pattern string) {
			if !regexp.MustCompile(pattern).MatchString(text) {
				t.Errorf("%s lacks %q under the heading %s", page, pattern, heading)
			}
		}
	}
	for _, c := range newRootCommand(testApp([]string{"help"})).Commands() {
		if c.Hidden {
			continue
		}
		want := section("commands.md", c.Name())
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				want("\n(\\| |As for .*)`(-., )?--" + f.Name + "[ `[]")
			}
		})
	}
	for _, target := range all.Targets() {
		want := section("targets.md", target.Name)
		for _, f := range target.Flags {
			want("\n\\| `--" + f.Name + "`")
		}
		for _, b := range target.Bugs {
			found := "\\[`" + strings.Join(b.Anomalies, "`\\S+, \\[`") + "`\\S+"
			want("\n\\| `" + b.Name + "` \\| .+ \\| " + found + " \\|\n")
		}
	}
	for _, c := range checkers.Checkers() {
		want := section("checkers.md", c.Name)
		for option := range c.Options {
			want("\n(\\| |As for .*)`" + option + "`")
		}
	}
}

// TestFlagsExist requires that every flag in the documents exists.
func TestFlagsExist(t *testing.T) {
	known := map[string]bool{"help": true, "rewrite": true, "rounds": true, "rm": true, "cap-add": true} // of help, tests and docker run
	var add func(c *cobra.Command)
	add = func(c *cobra.Command) {
		for _, flags := range []*pflag.FlagSet{c.Flags(), c.PersistentFlags()} {
			flags.VisitAll(func(f *pflag.Flag) { known[f.Name] = true })
		}
		for _, sub := range c.Commands() {
			add(sub)
		}
	}
	add(newRootCommand(testApp([]string{"help"})))
	for _, m := range regexp.MustCompile(`(?m)^ +(?:-., )?--([a-z-]+)`).FindAllStringSubmatch(maelstrom.Usage(), -1) {
		known[m[1]] = true
	}
	for _, file := range documents(t) {
		if filepath.Base(file) == "CHANGELOG.md" { // it names the flags that are gone
			continue
		}
		text := strings.ReplaceAll(clitest.Read(t, file), "systemctl --user", "") // not a command of torture
		for _, m := range regexp.MustCompile("(?m)[ `]--([a-z][a-z-]+)").FindAllStringSubmatch(text, -1) {
			if !known[m[1]] {
				t.Errorf("%s: no command has --%s", filepath.Base(file), m[1])
			}
		}
	}
}
