package interim

import (
	"context"
	"sync"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/hunted"
)

// shortRun is the longest time limit of a run without checks. Its verdict comes soon enough.
const shortRun = 30 * time.Second

// Suits reports whether the run tr is checked on the schedule Long. The runs of a hunt are not, however long they
// are: the hunt shows only their results.
func Suits(tr *run.Trial) bool {
	return !tr.Place.InProcess() && !hunted.Is() && max(tr.Manifest.TimeLimit, tr.Manifest.End) > shortRun
}

// A Schedule decides when the checks of a run take place.
type Schedule struct {
	pause    time.Duration // the shortest pause before a check
	grows    bool          // a pause lasts at least half as long as the run so far
	rest     time.Duration // the least ratio of a pause to the cost of the check before it
	patience time.Duration // the time that a check may take; if pauses grow, it may also take as long as one
}

var (
	// Long is for a run that tells its user of a violation. Its pauses grow, so the cost of all checks grows with
	// the history, and not with its square. Checks use at most a tenth of a processor on average.
	Long = Schedule{pause: 10 * time.Second, grows: true, rest: 9, patience: time.Minute}
	// Shrinking is for a replay that is expected to fail, and then ends.
	Shrinking = Schedule{pause: time.Second, rest: 9, patience: time.Minute}
	// Hunted is for the run of a hunt. Most such runs are valid, and their checks take the processors from other
	// runs. So checks last at most a twentieth of the time, and a hard search is left to the check at the end.
	Hunted = Schedule{pause: 2 * time.Second, rest: 19, patience: time.Second}
)

// A Check judges the history so far, and returns a violation or nil, and the time that it has cost. It
// must return as soon as ctx ends.
type Check func(ctx context.Context) (violation *checker.Anomaly, cost time.Duration)

// Watch calls check in another goroutine, until it finds a violation, which found then gets. The results suit
// conduct.Conductor.Meanwhile: note must get each op before it is recorded, and ends the checks at the first
// final operation. stop ends them too, and waits for check and found.
func (s Schedule) Watch(ctx context.Context, check Check, found func(*checker.Anomaly)) (note func(histories.Op), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var checking sync.WaitGroup
	checking.Go(func() {
		if violation := s.await(ctx, check); violation != nil {
			found(violation)
		}
	})
	note = func(op histories.Op) {
		if op.Final {
			cancel()
		}
	}
	return note, func() {
		cancel()
		checking.Wait()
	}
}

// await calls check again and again, and returns the first violation. It returns nil if ctx ends first.
func (s Schedule) await(ctx context.Context, check Check) *checker.Anomaly {
	began := time.Now()
	for cost := time.Duration(0); ; {
		var grown time.Duration
		if s.grows {
			grown = time.Since(began) / 2
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(max(s.pause, grown, s.rest*cost)):
		}
		limited, cancel := context.WithTimeout(ctx, max(s.patience, grown))
		var violation *checker.Anomaly
		violation, cost = check(limited)
		cancel()
		if violation != nil && ctx.Err() == nil {
			return violation
		}
	}
}
