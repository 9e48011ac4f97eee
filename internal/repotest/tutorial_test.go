package repotest

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"

	"github.com/torture-harness/torture/internal/testaid/browser"
	"github.com/torture-harness/torture/internal/testaid/short"
)

var picture = flag.Bool("picture", false, "draw the pictures in docs/manual anew, from the tutorials' reports")

// block matches a block of code, with the name of the file that the line before it gives, if any.
var block = regexp.MustCompile("(?s)(?:`([^`\n]+)`:\n\n)?```(\\w+)\n(.*?)```")

// blocksUnder returns the matches of block in a section of a page, which must have some.
func blocksUnder(t *testing.T, page, heading string) [][]string {
	t.Helper()
	_, section, _ := strings.Cut(text(t, page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := block.FindAllStringSubmatch(section, -1)
	if len(blocks) == 0 {
		t.Fatalf("%s has no commands under the heading %q", page, heading)
	}
	return blocks
}

// A reader follows the tutorial in a folder.
type reader struct {
	*testing.T
	dir string
}

// TestTutorial does what docs/manual/go.md says. In its commands, a comment is a part of the output.
func TestTutorial(t *testing.T) {
	inRoot(t)
	short.Skip(t, "two builds of a program")
	t.Parallel()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	// This tree stands for the reader's clone. Under another path, Go would compile it again.
	clones := strings.NewReplacer("=../torture", "='"+here+"'")
	r := reader{t, t.TempDir()}
	r.save("go.sum", text(t, "go.sum")) // so that the test needs no database of checksums
	for _, found := range block.FindAllStringSubmatch(clones.Replace(text(t, "docs/manual/go.md")), -1) {
		switch file, language, code := found[1], found[2], found[3]; language {
		case "go":
			if strings.HasPrefix(code, "package ") { // TestExamplesCompileOutside has the fragments
				r.save(file, code)
			}
		case "diff":
			r.patch("replica.go", code)
		case "sh":
			r.commands(code)
		}
	}
	tested := requiredVersions(t, "go.mod")
	for path, version := range requiredVersions(t, filepath.Join(r.dir, "go.mod")) {
		if _, ours := fromRoot(path); !ours && version != tested[path] {
			t.Errorf("the reader gets %s %s, but go.mod has %q. See requirements_test.go", path, version, tested[path])
		}
	}
	pages, _ := filepath.Glob(filepath.Join(r.dir, "runs/*-shrunk/report.html"))
	if len(pages) != 1 || !regexp.MustCompile(`partition-\d+ drops added from`).MatchString(text(t, pages[0])) {
		t.Fatalf("want one page in which a partition drops the message: %v", pages)
	}
	if *picture {
		r.draw("messages.png", pages[0], "html", "#evidence")
	}
}

// requiredVersions returns the version of each module that a go.mod file requires, by the module's path.
func requiredVersions(t *testing.T, file string) map[string]string {
	t.Helper()
	parsed, err := modfile.Parse(file, []byte(text(t, file)), nil)
	if err != nil {
		t.Fatal(err)
	}
	versions := map[string]string{}
	for _, required := range parsed.Require {
		versions[required.Mod.Path] = required.Mod.Version
	}
	return versions
}

// TestTutorialOfPrograms applies the diff of docs/manual/programs.md, and runs its commands and that of the README.
func TestTutorialOfPrograms(t *testing.T) {
	inRoot(t)
	short.Skip(t, "a build of torture")
	python, err := exec.Command("python3", "-c", "import os, sys; print(os.path.dirname(sys.executable), end='')").Output()
	if err != nil || runtime.GOOS+"/"+runtime.GOARCH != "linux/amd64" {
		t.Skip("it needs Python and virtual time:", err)
	}
	t.Setenv("PATH", string(python)+string(os.PathListSeparator)+os.Getenv("PATH")) // the wrapper of a version manager is slow
	const page, example = "docs/manual/programs.md", "examples/broadcast"
	if !strings.Contains(text(t, page), "\n"+text(t, example+"/node.py")+"```") {
		t.Errorf("%s differs from %s/node.py. Copy the file into it", page, example)
	}
	r := readerWithoutEngine(t, "examples", "examples")
	inReadme := regexp.MustCompile("(?s)\\$ (torture hunt --bin .*?)\n(.*?)```").FindStringSubmatch(text(t, "README.md"))
	reader{t, filepath.Dir(r.dir)}.expect(inReadme[1], inReadme[2])

	r.dir = filepath.Join(r.dir, filepath.Base(example))
	for _, found := range block.FindAllStringSubmatch(text(t, page), -1) {
		switch file, language, code := found[1], found[2], found[3]; language {
		case "diff":
			r.patch(file, code)
		case "console":
			command, shown, _ := strings.Cut(strings.TrimPrefix(code, "$ "), "\n")
			r.expect(command, shown)
		}
	}
	pages, _ := filepath.Glob(filepath.Join(r.dir, "runs/*-shrunk/report.html"))
	if len(pages) != 1 || !regexp.MustCompile(`partition-\d+ drops gossip`).MatchString(text(t, pages[0])) {
		t.Fatalf("want one page in which a partition drops the message: %v", pages)
	}
	if *picture {
		r.draw("gossip.png", pages[0], "html", "#evidence")
	}
}

// draw saves a part of a report as a picture of the manual. The CSS selectors first and last
// name the elements at its top and bottom.
func (r reader) draw(name, report, first, last string) {
	const width, margin = 1100, 10
	b := browser.Start(r.T)
	b.Screen(width, 2000, "light")
	b.Open("file://" + report)
	b.Await(`!byId("controls").hidden`)
	const edge = `Math.round(document.querySelector(%q).getBoundingClientRect().%s + scrollY)`
	top := max(0, browser.Eval[int](b, edge, first, "top")-margin)
	bottom := browser.Eval[int](b, edge, last, "bottom") + margin
	var shot struct{ Data []byte }
	clip := map[string]int{"x": 0, "y": top, "width": width, "height": bottom - top, "scale": 1}
	b.Call("Page.captureScreenshot", map[string]any{"clip": clip}, &shot)
	if err := os.WriteFile(filepath.Join("docs/manual", name), shot.Data, 0o666); err != nil {
		r.Fatal(err)
	}
}

func (r reader) save(name, content string) {
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(content), 0o666); err != nil {
		r.Fatal(err)
	}
}

// patch applies a diff to a file, in which its old lines must occur once.
func (r reader) patch(file, diff string) {
	var before, after string
	for line := range strings.Lines(diff) {
		if line[0] != '+' {
			before += line[1:]
		}
		if line[0] != '-' {
			after += line[1:]
		}
	}
	source := text(r.T, filepath.Join(r.dir, file))
	if strings.Count(source, before) != 1 {
		r.Fatalf("%s must have this once:\n%s", file, before)
	}
	r.save(file, strings.Replace(source, before, after, 1))
}

// stepsOf returns the commands of a workflow's unconditional steps.
func stepsOf(workflow string) (commands []string) {
	for _, step := range regexp.MustCompile(`- run: (.*)`).FindAllStringSubmatch(workflow, -1) {
		commands = append(commands, step[1])
	}
	return commands
}

// commands runs the lines of a script.
func (r reader) commands(script string) {
	output := ""
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		if want, isComment := strings.CutPrefix(line, "# "); isComment {
			if !strings.Contains(output, want) {
				r.Fatalf("the output lacks %q:\n%s", want, output)
			}
			continue
		}
		cmd := exec.Command("sh", "-c", line)
		cmd.Dir = r.dir
		out, ended := cmd.CombinedOutput()
		output = string(out)
		if exit := new(exec.ExitError); errors.As(ended, &exit) && exit.ExitCode() == 1 && strings.Contains(script, "# INVALID") {
			ended = nil
		}
		if ended != nil {
			r.Fatalf("%s: %v\n%s", line, ended, output)
		}
	}
}
