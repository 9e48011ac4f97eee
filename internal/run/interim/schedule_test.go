package interim

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/hunted"
)

// The tests of await run in virtual time.

func TestChecksBecomeRarerAndEndAtAViolation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, stale := time.Now(), &checker.Anomaly{Kind: "stale-read"}
		var at []float64
		got := Long.await(t.Context(), func(context.Context) (*checker.Anomaly, time.Duration) {
			if at = append(at, time.Since(began).Seconds()); len(at) < 6 {
				return nil, 0
			}
			return stale, 0
		})
		if want := []float64{10, 20, 30, 45, 67.5, 101.25}; got != stale || !slices.Equal(at, want) {
			t.Errorf("%v after checks at the seconds %v, want %v", got, at, want)
		}
	})
}

func TestEndlessChecksAreCancelledAndRationed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const night = 8 * time.Hour
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), night)
		defer cancel()
		var spent time.Duration
		checks := 0
		Long.await(ctx, func(ctx context.Context) (*checker.Anomaly, time.Duration) {
			start := time.Now()
			if spent > start.Sub(began)/10 {
				t.Errorf("checks have taken %v of %v", spent, start.Sub(began))
			}
			<-ctx.Done()
			checks, spent = checks+1, spent+time.Since(start)
			return nil, time.Since(start)
		})
		if took := time.Since(began); checks < 3 || took != night {
			t.Errorf("%d checks in %v", checks, took)
		}
	})
}

// A check that outlasts the load may have read final operations, which Violations is not meant for.
func TestViolationAfterTheEndIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		late := Long.await(ctx, func(context.Context) (*checker.Anomaly, time.Duration) {
			cancel()
			return &checker.Anomaly{Kind: "lost"}, 0
		})
		if late != nil {
			t.Error(late)
		}
	})
}

func TestSuits(t *testing.T) {
	long := &run.Trial{Place: run.Place{Name: "external", External: true}, Manifest: store.Manifest{TimeLimit: time.Hour}}
	short := &run.Trial{Place: run.Place{Name: "external", External: true}, Manifest: store.Manifest{TimeLimit: shortRun}}
	simulated := &run.Trial{Place: run.Simulator(), Manifest: long.Manifest}
	if !Suits(long) || Suits(short) || Suits(simulated) {
		t.Errorf("long: %t, short: %t, simulated: %t", Suits(long), Suits(short), Suits(simulated))
	}
	if t.Setenv(hunted.Variable, "1"); Suits(long) {
		t.Error("the run of a hunt is checked")
	}
}
