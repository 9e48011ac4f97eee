package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	checkers "github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/short"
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
	for _, pattern := range []string{"*.md", "docs/*.md"} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(files), err)
		}
		all = append(all, files...)
	}
	return all
}

// link matches a link within the project: a path, an anchor or both.
var link = regexp.MustCompile(`\]\(([^):#]*)(#[^)]+)?\)`)

// TestLinks follows the documents' links to files and headings.
func TestLinks(t *testing.T) {
	for _, file := range documents(t) {
		for _, l := range link.FindAllStringSubmatch(prose(read(t, file)), -1) {
			to := file
			if l[1] != "" {
				to = filepath.Join(filepath.Dir(file), l[1])
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s: %s leads nowhere: %v", filepath.Base(file), l[0], err)
			} else if l[2] != "" && !slices.Contains(anchors(prose(read(t, to))), l[2]) {
				t.Errorf("%s: %s has no heading %s", filepath.Base(file), l[1], l[2])
			}
		}
	}
}

// prose returns a page without its code blocks.
func prose(page string) string {
	var text strings.Builder
	for i, part := range strings.Split(page, "```") {
		if i%2 == 0 {
			text.WriteString(part)
		}
	}
	return text.String()
}

// anchors returns the anchors that GitHub gives the headings of a page.
func anchors(page string) (all []string) {
	for _, h := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		words := regexp.MustCompile(`[^\pL\pN _-]`).ReplaceAllString(strings.ToLower(h[1]), "")
		all = append(all, "#"+strings.ReplaceAll(words, " ", "-"))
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
	{regexp.MustCompile(`[\d.]+ seeds/s, [\d.]+ virtual seconds per second, [\d.]+ node events/s`), "RATES"},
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
	commands := 0
	for _, file := range files {
		blocks := strings.Split(read(t, file), "```")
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
	var out screenText
	if code := execute(words, &out, &out); code == exitUsage || code == exitFailed {
		t.Errorf("%s: exit %d", line, code)
	}
	return out.text.String()
}

// screenText collects stdout and stderr in the order in which they are written.
type screenText struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (s *screenText) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(b)
}

// checkerPages are the documents that describe checkers.
var checkerPages = []string{"checkers.md", "patterns.md", "transactions.md", "linearizability.md", "causality.md", "classics.md", "kafka.md", "locks.md"}

// TestPagesAreWhole requires that the reference pages name each command, each target
// with its flags and planted bugs, and each checker with its options.
func TestPagesAreWhole(t *testing.T) {
	lacks := func(page, words string) {
		if !strings.Contains(read(t, "..", "docs", page), words) {
			t.Errorf("docs/%s lacks %s", page, words)
		}
	}
	for _, c := range newRootCommand(testApp([]string{"help"})).Commands() {
		if !c.Hidden && c.Name() != "help" && c.Name() != "completion" {
			lacks("commands.md", "\n| `"+c.Name()+"` |")
		}
	}
	for _, target := range all.Targets() {
		for _, f := range target.Flags {
			lacks("targets.md", "`--"+spec.Spelled(f).Name+"`")
		}
		for _, b := range target.Bugs {
			found := "`" + strings.Join(b.Anomalies, "`, `") + "`"
			if !regexp.MustCompile("(?m)^\\| `" + b.Name + "` \\| [^|]+ \\| " + found + " \\|$").MatchString(read(t, "..", "docs", "targets.md")) {
				t.Errorf("docs/targets.md lacks the bug %s of %s, found by %s", b.Name, target.Name, found)
			}
		}
	}
	for _, c := range checkers.Checkers() {
		lacks("checkers.md", "`"+c.Name+"`")
		for option := range c.Options {
			describes := func(page string) bool {
				text := read(t, "..", "docs", page)
				return strings.Contains(text, c.Name) && regexp.MustCompile("(`|--option )"+option+"[`=]").MatchString(text)
			}
			if !slices.ContainsFunc(checkerPages, describes) {
				t.Errorf("none of %v has the option `%s` of %s", checkerPages, option, c.Name)
			}
		}
	}
}

// TestFlagsExist requires that every flag in the documents exists.
func TestFlagsExist(t *testing.T) {
	known := map[string]bool{"help": true, "rewrite": true, "rounds": true, "rm": true} // of help, tests and docker run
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
	for _, file := range documents(t) {
		for _, m := range regexp.MustCompile("(?m)[ `]--([a-z][a-z-]+)").FindAllStringSubmatch(read(t, file), -1) {
			if !known[m[1]] {
				t.Errorf("%s: no command has --%s", filepath.Base(file), m[1])
			}
		}
	}
}
