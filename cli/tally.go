package cli

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/run/hunt"
)

// huntError returns the error with which a hunt ends. It is a failure if torture failed in
// one of the seeds, else a verdictError, or nil if the hunt is valid.
func huntError(t *hunt.Tally) error {
	if t.Failed > 0 {
		return failed(errors.New(t.WhyFailed[0].String()))
	}
	return errorOf(t.Verdict)
}

// shortProgress returns progressText without outcomes that no seed has had. The rest,
// with the time left, fits into one row of a terminal.
func shortProgress(t *hunt.Tally, limit time.Duration) string {
	return strings.NewReplacer(", 0 vacuous", "", ", 0 unknown", "", ", 0 failed", "").Replace(progressText(t, limit))
}

// progressText returns the progress of a hunt in one line. limit is the value of --for;
// 0: no limit.
func progressText(t *hunt.Tally, limit time.Duration) string {
	rate := float64(t.Seeds) / t.Elapsed.Seconds()
	s := fmt.Sprintf("%d of %s: %d valid, %d invalid, %d vacuous, %d unknown, %d failed; %.1f seeds/s",
		t.Seeds, plural.Count(t.Asked, "seed"), t.Valid, t.Invalid, t.Vacuous, t.Unknown, t.Failed, rate)
	left := limit - t.Elapsed
	if t.Seeds > 0 {
		if need := time.Duration(float64(t.Asked-t.Seeds) / rate * float64(time.Second)); limit == 0 || need < left {
			left = need
		}
	}
	if left > 0 {
		s += fmt.Sprintf(", %v left", left.Round(time.Second))
	}
	return s
}
