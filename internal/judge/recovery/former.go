package recovery

import (
	"regexp"

	"github.com/torture-harness/torture/internal/data/diskfault"
)

// This file keeps the verdicts of runs that revisions up to 602fde86 have stored. These revisions promised the author of
// a workload that an error with certain words is never a right answer, so clients had no need to report it otherwise.

var (
	// outageWords matches the errors that those revisions never took for a right answer.
	outageWords = regexp.MustCompile(`(?i)connect|timeout|timed out|broken pipe|no answer|` +
		`\b50[0-7]\b|unavailable|internal|overload|breaker|circuit|quorum|leader|read.?only|disk|no space`)
	// conflictWords matches the errors that they took for harmless only while some request of the class was served.
	conflictWords = regexp.MustCompile(`(?i)conflict|deadlock|\bserializ|\b40001\b|\b40P01\b|lock wait|is locked|^abort|(restart|retry)\w* (the )?transaction`)
)

// HasWordedErrors returns Options.WordedErrors for a run whose manifest has that version of the disks' rules.
// That version rose with the release that dropped the promise, and every run of a real system records it.
// A replay keeps the version, so it can show the anomaly of its original again.
func HasWordedErrors(diskVersion int) bool { return diskVersion < diskfault.Journal }

// namesOutage reports whether the words of an error rule out that it is a right answer. starved means that no
// request of its class was served.
func (o Options) namesOutage(err string, starved bool) bool {
	return o.WordedErrors && (outageWords.MatchString(err) || starved && conflictWords.MatchString(err))
}
