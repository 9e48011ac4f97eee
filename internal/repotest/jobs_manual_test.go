package repotest

import (
	"os"
	"strings"
	"testing"
)

// TestJobsManual runs the commands of docs/manual/jobs.md. The stall of Celery depends on a race, so its
// command gets several tries.
func TestJobsManual(t *testing.T) {
	inRoot(t)
	if os.Getenv("TORTURE_NIGHTLY") == "" {
		t.Skip("it takes minutes: set TORTURE_NIGHTLY=1 and TORTURE_DOCKER=1")
	}
	const tries = 4
	r := readerOf(t, "examples/celery", "celery")
	blocks := block.FindAllStringSubmatch(text(t, "docs/manual/jobs.md"), -1)
	if len(blocks) == 0 {
		t.Fatal("the page has no commands")
	}
	for _, found := range blocks {
		command, shown, _ := strings.Cut(strings.TrimPrefix(found[3], "$ "), "\n")
		err := r.try(command, shown)
		for n := 1; err != nil && n < tries && strings.Contains(shown, "INVALID"); n++ {
			err = r.try(command, shown)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
