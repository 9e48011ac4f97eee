package repotest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// byTiming matches the phrases whose form depends on the timing of a run: a heading of faults, and a duration.
var byTiming = regexp.MustCompile(`Of \d+ faults[^:]*:|within \S+`)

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
		shown = byTiming.ReplaceAllString(shown, "…\n")
		err := r.try(command, shown)
		for n := 1; err != nil && n < tries && strings.Contains(shown, "INVALID"); n++ {
			err = r.try(command, shown)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
