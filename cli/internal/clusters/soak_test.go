package clusters

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/run/hunt"
)

func TestSoakKeepsFewRunsOfEachResult(t *testing.T) {
	runs, end := t.TempDir(), ""
	s := NewSoak(Config{Store: runs, Say: func(string) {}, Known: func(hunt.Seed) bool { return false }, Args: func(seed uint64) []string {
		return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprint(end, "-", seed)), end}
	}})
	s.verdicts = true
	seed := uint64(0)
	for _, end = range []string{"stale-read", "no-recovery", "no-start", "unproven"} {
		for i := range examplesMax + 1 {
			seed++
			res, err := (&soaker{soak: s}).Simulate(t.Context(), hunt.Request{Manifest: store.Manifest{Seed: seed}})
			dir := filepath.Join(runs, fmt.Sprint(end, "-", seed))
			_, missing := os.Stat(dir)
			named, wanted := strings.Contains(res.Run+res.Repeat+res.Error, dir), i < examplesMax
			if err != nil || (missing == nil) != wanted || named != wanted || res.FailedStart != "" {
				t.Errorf("%s, round %d: %+v, %v; its directory: %v", end, i, res, err, missing)
			}
		}
	}
}

func TestSoakSlowsDownWhileRoundsFail(t *testing.T) {
	var spacing time.Duration
	var seconds []float64
	for _, outcome := range "ffffffvf" {
		spacing = spacingAfter(hunt.Seed{Error: strings.Trim(string(outcome), "v")}, spacing)
		seconds = append(seconds, spacing.Seconds())
	}
	if want := []float64{2, 4, 8, 16, 32, 60, 1, 2}; !slices.Equal(seconds, want) {
		t.Errorf("got %v, want %v", seconds, want)
	}
}
