package repotest

import (
	"os"
	"strings"
	"testing"
)

// TestJobsManual runs the commands of the manual's section on background jobs. The stall of Celery depends on
// a race, so its command gets several tries.
func TestJobsManual(t *testing.T) {
	inRoot(t)
	if os.Getenv("TORTURE_NIGHTLY") == "" {
		t.Skip("it takes minutes: set TORTURE_NIGHTLY=1 and TORTURE_DOCKER=1")
	}
	const tries = 4
	r := readerOf(t, "examples/celery", "celery")
	for _, found := range blocksUnder(t, "docs/manual/applications.md", "Test background jobs") {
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
