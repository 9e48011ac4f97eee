package clusters

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
)

// elections has what the runs of a hunt have shown about changes of the leader.
type elections struct {
	failsOver bool          // some run suggests that the leader can change
	quickest  time.Duration // the least sequence.LongestElection of the runs that have one

	// These are set once a run has waited for a new leader, and once one has waited as long as a lease may last.
	awaitedElection, awaitedLease bool
	outlastedLease                bool // in some run, that wait was in vain
}

// noteWait notes h, a whole run of the lead l whose faults may have deposed a leader.
func (e *elections) noteWait(l lead, h histories.History) {
	e.awaitedElection, e.awaitedLease = true, e.awaitedLease || l.awaitsLease
	e.outlastedLease = e.outlastedLease || l.awaitsLease && outlastsLease(h)
	if took := sequence.LongestElection(h); took > 0 {
		e.quickest = min(cmp.Or(e.quickest, took), took)
	}
}

// waitsInVain reports whether the runs of l wait for a new leader, although earlier runs suggest that none comes in time.
func (e *elections) waitsInVain(l lead) bool {
	switch {
	case !l.elects:
		return false
	case e.quickest > 0:
		return !l.awaitsLease && e.quickest > sequence.PromptElection
	case e.failsOver:
		return e.outlastedLease
	}
	return e.awaitedLease || e.awaitedElection && !l.awaitsLease
}

// outlastsLease reports whether a fault of h lasted for the longest wait for a failover. The shards of a cluster may
// lack replicas, although several nodes take writes.
func outlastsLease(h histories.History) bool {
	line := timeline.Of(h)
	return slices.ContainsFunc(line.Faults, func(f timeline.Fault) bool {
		return !f.Failed && (line.Time(f.Possibly.To)-line.Time(f.Possibly.From)).Duration() >= sequence.LeaseMax
	})
}
