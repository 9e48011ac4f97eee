package replies

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/progress"
)

const (
	lateMin      = 10                    // least number of late ends in an anomaly
	toleranceMin = 50 * time.Millisecond // a timer may be this late, or a quarter of the timeout
)

// Timeouts judges whether callers keep their timeout. One late end proves little, as timers can be
// late. But a correct caller ends most attempts without a reply on time.
type Timeouts struct {
	Timeout  time.Duration
	Timeline *progress.Timeline // nil: nothing is judged

	punctual int           // attempts that ended when their time was over
	late     int           // those that ended later, although nothing held up their caller
	first    []int         // begin and end of the first late one
	shortest time.Duration // of the late ones
}

// Add adds an attempt of a node, which lasted from op begin to op end. It took so long by that
// node's clock.
func (t *Timeouts) Add(node, begin, end int, took time.Duration) {
	switch {
	case t.Timeline == nil || took < t.Timeout:
	case took <= t.Timeout+max(t.Timeout/4, toleranceMin):
		t.punctual++
	case t.Timeline.Throughout(end, took, node):
		if t.late++; t.late == 1 {
			t.first, t.shortest = []int{begin, end}, took
		}
		t.shortest = min(t.shortest, took)
	}
}

// Judge reports the anomaly stalled if many attempts ended late, and none on time.
func (t *Timeouts) Judge(f *checker.Findings) {
	if t.late >= lateMin && t.punctual == 0 {
		f.Addf("stalled", t.first, "no attempt ended at its timeout of %v, but %d lasted for %v or more, the first from op %d to op %d",
			t.Timeout, t.late, t.shortest.Round(time.Millisecond), t.first[0], t.first[1])
	}
}
