// Package spread finds stores that have stopped to commit or to replicate. A model without real
// time allows a read to be stale for ever, so such a store satisfies it. Its verdict is unknown.
//
// A correct store may lag, or be partitioned. Stale answers are therefore evidence only in the final
// phase, or if they last for a good part of the history while no fault is in force.
package spread

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Enough is the number of unseen writes that are more than an accident.
const Enough = 20

// A Timeline tells the times of a history at which a correct store may be behind.
type Timeline struct {
	h      histories.History
	load   int  // number of ops before the final phase
	healed bool // the final phase began after all faults
	rested bool // it also followed a pause
	tests  catchup.Tests
	faults timeline.Periods[int] // in which some fault may have been in force
}

// A period has the indices of its first and its last op.
type period struct{ from, to int }

// TimelineOf returns the Timeline of h.
func TimelineOf(h histories.History) Timeline {
	end := checker.EndingOf(h)
	return Timeline{h: h, load: end.From, healed: end.Judged, rested: rested(h, end), tests: catchup.TestsIn(h, end.From), faults: timeline.Of(h).Faulty()}
}

// pauseMin is the least time without load after which replicas are expected to have caught up.
const pauseMin = histories.Time(time.Second)

// rested reports whether h has a final phase that follows all faults and a pause. A history without
// times is taken to have the pause.
func rested(h histories.History, end checker.Ending) bool {
	if !end.Judged || end.From == h.Len() {
		return false
	}
	load := end.From - 1
	for load >= 0 && !h.Process(load).Client() {
		load--
	}
	return load < 0 || h.Time(end.From) == 0 || h.Time(end.From)-h.Time(load) >= pauseMin
}

// Settled reports whether op i is a final operation, after all faults and the time for recovery.
func (t Timeline) Settled(i int) bool { return t.rested && t.h.Final(i) }

// Healed reports whether the history has a final phase that began after all faults had ended.
func (t Timeline) Healed() bool { return t.healed }

// Rested reports whether that final phase also followed the time for recovery.
func (t Timeline) Rested() bool { return t.rested }

// InLoad reports whether op i precedes the final phase.
func (t Timeline) InLoad(i int) bool { return i < t.load }

// TestsBefore returns the number of test requests that began before op i. See catchup.Tests.Before.
func (t Timeline) TestsBefore(i int) int { return t.tests.Before(i) }

// Lasts reports whether the ops between two indices are a quarter of the history. Those during faults
// do not count.
func (t Timeline) Lasts(from, to int) bool {
	return to-from-t.faults.Within(from, to) >= t.h.Len()/4
}

// calm reports whether no fault was in force at op i.
func (t Timeline) calm(i int) bool { return !t.faults.Contains(i) }

// At returns words such as " at n1", or "" for a history that names no nodes.
func At(node string) string {
	if node == "" {
		return ""
	}
	return " at " + node
}
