package interim

import (
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/real/hunted"
	"github.com/torture-harness/torture/run"
)

const (
	// shortRun is the longest time limit of a run without checks. Its verdict comes soon enough.
	shortRun = 30 * time.Second
	// pauseMin is the shortest pause before a check.
	pauseMin = 10 * time.Second
	// patienceMin is the time that a check may take even in a young run.
	patienceMin = time.Minute
	// restFactor is the least ratio of a pause to the processor time of the check before it.
	restFactor = 9
)

// Suits reports whether the run tr is checked while it goes on. The runs of a hunt are not, however long they
// are: the hunt starts as many as the machine bears, and shows only their results.
func Suits(tr *run.Trial) bool {
	return !tr.Place.InProcess() && !hunted.Is() && max(tr.Manifest.TimeLimit, tr.Manifest.End) > shortRun
}

// A Check judges the history so far, and returns a violation or nil, and the processor time that it took. It
// must return as soon as ctx ends.
type Check func(ctx context.Context) (violation *checker.Anomaly, cost time.Duration)

// Await calls check at growing intervals, and returns the first violation. It returns nil if ctx ends first.
//
// Each pause lasts half as long as the run so far, so the cost of all checks grows with the history, and not with
// its square. A check may take as long as that pause. Checks use at most a tenth of a processor on average.
func Await(ctx context.Context, check Check) *checker.Anomaly {
	began := time.Now()
	for cost := time.Duration(0); ; {
		pause := max(pauseMin, time.Since(began)/2)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(max(pause, restFactor*cost)):
		}
		limited, cancel := context.WithTimeout(ctx, max(patienceMin, pause))
		var violation *checker.Anomaly
		violation, cost = check(limited)
		cancel()
		if violation != nil && ctx.Err() == nil {
			return violation
		}
	}
}
