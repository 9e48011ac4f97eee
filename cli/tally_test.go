package cli

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/hunt"
)

// The time left of a hunt is visible on a terminal with 80 columns.
func TestDrawnProgress(t *testing.T) {
	for want, tally := range map[string]hunt.Tally{
		"400 of 1000 seeds: 400 valid, 0 invalid; 10.0 seeds/s, 1m0s left":                             {Seeds: 400, Asked: 1000, Valid: 400, Elapsed: 40 * time.Second},
		"400 of 1000 seeds: 380 valid, 0 invalid, 20 vacuous; 10.0 seeds/s, 1m0s left":                 {Seeds: 400, Asked: 1000, Valid: 380, Vacuous: 20, Elapsed: 40 * time.Second},
		"40 of 100 seeds: 1 valid, 2 invalid, 3 vacuous, 4 unknown, 30 failed; 1.0 seeds/s, 1m0s left": {Seeds: 40, Asked: 100, Valid: 1, Invalid: 2, Vacuous: 3, Unknown: 4, Failed: 30, Elapsed: 40 * time.Second},
	} {
		if got := shortProgress(&tally, 0); got != want {
			t.Errorf("%s; want %s", got, want)
		}
	}
}
