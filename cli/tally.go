package cli

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
)

// huntError returns the error with which a hunt ends. It is a failure if torture failed in
// one of the seeds, else a verdictError, or nil if the hunt is valid.
func huntError(t *hunt.Tally) error {
	if t.Failed > 0 {
		return failed(errors.New(t.WhyFailed[0].String()))
	}
	return errorOf(t.Verdict)
}

// shortProgress returns progressText for one row of a terminal.
func shortProgress(t *hunt.Tally, limit time.Duration) string {
	return withoutZeros(progressText(t, limit))
}

// withoutZeros returns a line of progress without the rare outcomes that no seed has had.
func withoutZeros(line string) string {
	return strings.NewReplacer(", 0 vacuous", "", ", 0 unknown", "", ", 0 failed", "").Replace(line)
}

// progressText returns the progress of a hunt in one line. limit is the value of --for;
// 0: no limit.
func progressText(t *hunt.Tally, limit time.Duration) string {
	rate := float64(t.Seeds) / t.Elapsed.Seconds()
	return fmt.Sprintf("%d of %s: %s; %.1f seeds/s%s", t.Seeds, plural.Count(t.Asked, "seed"), outcomes(t), rate, timeLeft(t, limit))
}

// clustersProgress is progressText for a hunt in containers. finds is its number of groups.
func clustersProgress(t *hunt.Tally, limit time.Duration, finds, running int) string {
	return fmt.Sprintf("%d of %s: %s; %s; %d running%s", t.Seeds, plural.Count(t.Asked, "seed"), outcomes(t), plural.Count(finds, "find"), running, timeLeft(t, limit))
}

// outcomes returns the number of seeds with each outcome.
func outcomes(t *hunt.Tally) string {
	known := ""
	if t.Known > 0 {
		known = fmt.Sprintf(" %d known,", t.Known)
	}
	return fmt.Sprintf("%d valid, %d invalid,%s %d vacuous, %d unknown, %d failed", t.Valid, t.Invalid, known, t.Vacuous, t.Unknown, t.Failed)
}

// timeLeft returns a clause such as ", 2m0s left", or "" if that is not known.
func timeLeft(t *hunt.Tally, limit time.Duration) string {
	left := limit - t.Elapsed
	if t.Seeds > 0 {
		if need := float64(t.Asked-t.Seeds) / float64(t.Seeds) * float64(t.Elapsed); limit == 0 || need < float64(left) {
			left = time.Duration(need)
		}
	}
	if left <= 0 {
		return ""
	}
	return fmt.Sprintf(", %v left", left.Round(time.Second))
}
