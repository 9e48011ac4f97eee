package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Workflows take mirrors and registries from variables. They and .ci/run call only tasks
// that the Makefile has.
func TestWorkflows(t *testing.T) {
	inRoot(t)
	workflows, err := filepath.Glob(".github/workflows/*.yml")
	if err != nil || len(workflows) == 0 {
		t.Fatalf("workflows: %v, %v", workflows, err)
	}
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	host := regexp.MustCompile(`\w+://\S+|\b[\w.-]+\.(com|org|net|io|dev)\b`)
	call := regexp.MustCompile(`(?m)(?:run:|command:.*|^.*\b(?:step|part) .*) make((?: [a-z-]+)+)`)
	calls := 0
	for _, file := range append(workflows, ".ci/run") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range host.FindAll(text, -1) {
			t.Errorf("%s names the host %s: take it from a variable", file, name)
		}
		for _, tasks := range call.FindAllSubmatch(text, -1) {
			for task := range strings.FieldsSeq(string(tasks[1])) {
				calls++
				if !strings.Contains(string(makefile), "\n"+task+":") {
					t.Errorf("%s calls make %s, which the Makefile lacks", file, task)
				}
			}
		}
	}
	if calls == 0 {
		t.Error("found no call of make")
	}
}

func TestWorkflowRunsEachPartOfCIOnAPinnedRunner(t *testing.T) {
	inRoot(t)
	find := func(file, pattern string) (found []string) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			found = append(found, strings.Fields(strings.ReplaceAll(string(match[1]), ",", ""))...)
		}
		slices.Sort(found)
		return slices.Compact(found)
	}
	declared, used := find(".ci/run", `all_parts='(.*)'`), find(".ci/run", `\bpart (\w+) '`)
	if jobs := find(".github/workflows/ci.yml", `part: \[(.*)\]`); len(jobs) == 0 || !slices.Equal(jobs, declared) || !slices.Equal(jobs, used) {
		t.Errorf("ci.yml runs the parts %v, but .ci/run declares %v and has steps of %v", jobs, declared, used)
	}
	workflows, _ := filepath.Glob(".github/workflows/*.yml")
	for _, file := range workflows {
		if runners := find(file, `runs-on: (\S*latest)`); runners != nil {
			t.Errorf("%s runs on %v, which changes without a commit: name a version", file, runners)
		}
	}
}

// CI does not run these commands, so nothing else would notice that the nightly job has lost one.
func TestNightlyRunsTheDocumentedCommands(t *testing.T) {
	inRoot(t)
	guide, err := os.ReadFile("docs/internals/tests.md")
	if err != nil {
		t.Fatal(err)
	}
	nightly, err := os.ReadFile(".github/workflows/nightly.yml")
	if err != nil {
		t.Fatal(err)
	}
	section := regexp.MustCompile(`(?s)## Nightly tests.*?\n## `).Find(guide)
	rows := regexp.MustCompile("(?m)^\\| `(.+?)` \\|").FindAllSubmatch(section, -1)
	if len(rows) == 0 {
		t.Error("docs/internals/tests.md leaves no command to the nightly job")
	}
	for _, row := range rows {
		if command := string(row[1]); !strings.Contains(string(nightly), "command: "+command+"\n") {
			t.Errorf("nightly.yml does not run %s", command)
		}
	}
}

// The nightly job passes -rounds to the tests of all packages below checker. A test executable that
// does not define the flag fails.
func TestCheckerTestsDefineRounds(t *testing.T) {
	inRoot(t)
	const definer = module + "checker/internal/checkertest"
	out, err := exec.Command("go", "list", "-test", "-f", `{{if eq .Name "main"}}{{.ImportPath}} {{join .Deps " "}}{{end}}`, "./checker/...").Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list found no tests: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		if packages := strings.Fields(line); !slices.Contains(packages, definer) {
			t.Errorf("%s lacks the flag -rounds: import %s in a test file", packages[0], definer)
		}
	}
}
