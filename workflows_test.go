package torture_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Workflows take mirrors and registries from variables. They and .ci/run call only tasks
// that the Makefile has.
func TestWorkflows(t *testing.T) {
	workflows, err := filepath.Glob(".github/workflows/*.yml")
	if err != nil || len(workflows) == 0 {
		t.Fatalf("workflows: %v, %v", workflows, err)
	}
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	host := regexp.MustCompile(`\w+://\S+|\b[\w.-]+\.(com|org|net|io|dev)\b`)
	call := regexp.MustCompile(`(?m)(?:run:|command:.*|^\s*step .*) make((?: [a-z-]+)+)`)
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
