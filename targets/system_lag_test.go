package targets

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/targets/rounds"
)

// plannedRounds returns the moments at which rounds of reads are planned that begin before the time limit.
// The reads take no time.
func plannedRounds(p Params) (all []rounds.Past) {
	for past := (rounds.Past{}); past.Waited+p.pause(past) < p.CatchUpLimit; {
		all = append(all, past)
		past.Waited += p.pause(past)
		past.Now = histories.Time(past.Waited)
	}
	return all
}

// Otherwise a loss that is certain shortly before the limit would get no verdict.
func TestLastRoundIsPlannedJustBeforeTheLimit(t *testing.T) {
	for limit := time.Second; limit < 5*time.Minute; limit += 700 * time.Millisecond {
		all := plannedRounds(Params{CatchUpLimit: limit})
		if left := limit - all[len(all)-1].Waited; left > 4*catchUpPause {
			t.Fatalf("limit %v: the last round is planned %v before it", limit, left)
		}
	}
}

// The recovery time is shorter than most pauses. Only observed time may count towards it.
func TestDrainingBacklogIsNeverOverdue(t *testing.T) {
	p := Params{CatchUpLimit: time.Minute, Recovery: catchUpPause * 2}
	for _, past := range plannedRounds(p) {
		if p.overdue(past, past.Now) {
			t.Errorf("after %v: data has just arrived, but the rest is overdue", past.Waited)
		}
		if stale := past.Now.Add(-p.Recovery); p.overdue(past, stale) != p.nearLimit(past) {
			t.Errorf("after %v: nothing has arrived for the recovery time, and overdue is %v", past.Waited, p.overdue(past, stale))
		}
	}
}
