package repotest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/tty"
)

const (
	systemTutorial = "docs/manual/tutorial.md"
	tutorialFiles  = "examples/tutorial"
)

func TestTutorialQuotesItsFiles(t *testing.T) {
	inRoot(t)
	for _, file := range []string{"compose.yaml", "client.py"} {
		if !strings.Contains(text(t, systemTutorial), "\n"+text(t, filepath.Join(tutorialFiles, file))+"```") {
			t.Errorf("%s differs from %s/%s. Copy the file into it", systemTutorial, tutorialFiles, file)
		}
	}
}

// TestTutorialInContainers applies the diffs of docs/manual/tutorial.md and runs its commands.
func TestTutorialInContainers(t *testing.T) {
	inRoot(t)
	r := readerOf(t, tutorialFiles, "kv")
	t.Setenv("GITHUB_STEP_SUMMARY", "summary.md")

	page := text(t, systemTutorial)
	for _, found := range block.FindAllStringSubmatch(page, -1) {
		switch file, language, code := found[1], found[2], found[3]; language {
		case "diff":
			r.patch(file, code)
		case "console":
			command, shown, _ := strings.Cut(strings.TrimPrefix(code, "$ "), "\n")
			r.expect(command, shown)
		}
	}

	// The workflow installs torture from a clone. This tree stands for it.
	here, err := os.Getwd()
	if err := errors.Join(err, os.Symlink(here, filepath.Join(r.dir, ".torture"))); err != nil {
		t.Fatal(err)
	}
	installed := t.TempDir()
	t.Setenv("GOBIN", installed)
	r.commands(stepsOf(page)[0] + "\n" + filepath.Join(installed, "torture") + " --version\n# torture ")

	// One short run with a mild fault stands for the nightly hunt, since a random one may be vacuous.
	shorter := strings.NewReplacer("${{ github.run_number }}", "7",
		"--for 1h", "--for 1h --seeds 1 --nemesis partition --aim one --rate 100 --time-limit 8s --recovery 1s")
	r.expect(shorter.Replace(regexp.MustCompile(`torture hunt --compose .*`).FindString(page)), "1 seed: 1 valid")
	if text(t, filepath.Join(r.dir, "summary.md")) == "" {
		t.Error("the hunt's summary is empty")
	}

	reports, _ := filepath.Glob(filepath.Join(r.dir, "runs/*-docker-1/report.html"))
	if len(reports) != 2 {
		t.Fatalf("want the reports from before and after the repair: %v", reports)
	}
	if *picture {
		r.draw("report.png", reports[0], "html", "#evidence")
		r.draw("explorer.png", reports[0], "#explorer", "#keys")
	}
}

// readerOf returns a reader in a copy of the folder files, which gets the given name. It puts torture into PATH.
func readerOf(t *testing.T, files, name string) reader {
	if os.Getenv("TORTURE_DOCKER") == "" {
		t.Skip("it needs a Docker Engine: set TORTURE_DOCKER=1")
	}
	return readerWithoutEngine(t, files, name)
}

func readerWithoutEngine(t *testing.T, files, name string) reader {
	bin := t.TempDir()
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", bin, "./cmd/torture").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	r := reader{t, filepath.Join(t.TempDir(), name)}
	if err := os.CopyFS(r.dir, os.DirFS(files)); err != nil {
		t.Fatal(err)
	}
	return r
}

// expect runs a command on a terminal, and requires the output shown and the exit code that belongs to it.
// Numbers may differ, and "…" at the end of a line stands for any text.
func (r reader) expect(command, shown string) {
	if err := r.try(command, shown); err != nil {
		r.Fatal(err)
	}
}

// try is like expect, but returns the difference as an error.
func (r reader) try(command, shown string) error {
	cmd := exec.Command("sh", "-c", command)
	cmd.Dir = r.dir
	out := tty.Run(r, cmd, 100)
	r.Logf("$ %s\n%s", command, out)

	code := 0
	switch {
	case strings.Contains(shown, "torture failed"):
		code = 255
	case strings.Contains(shown, "INVALID"):
		code = 1
	}
	if cmd.ProcessState.ExitCode() != code {
		return fmt.Errorf("the command ended with %v: want the exit code %d", cmd.ProcessState, code)
	}
	const number = `\d+(?:,\d{3})*`
	pattern := regexp.MustCompile(number).ReplaceAllLiteralString(regexp.QuoteMeta(shown), number)
	if !regexp.MustCompile(strings.ReplaceAll(pattern, "…\n", "(?s:.*)")).MatchString(out) {
		return fmt.Errorf("the output differs from the manual, which shows\n%s", shown)
	}
	return nil
}
