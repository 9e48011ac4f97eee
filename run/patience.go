package run

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/recovery"
)

// roundTripMin is the time of a message and its answer within one rack.
const roundTripMin = time.Millisecond

// roundTrip returns the mean time of a message and its answer on the slowest link, without
// faults. It includes the service times of both nodes, and one sync.
func (tr *Trial) roundTrip() time.Duration {
	m := tr.Manifest
	oneWay := farther[m.Latency] + m.ServiceTime
	if c := m.Conditions; c != nil {
		oneWay += time.Duration(float64(c.Floor+c.Mean) * max(c.Spread, 1))
	}
	return max(2*oneWay+m.SyncTime, roundTripMin)
}

// impatience says why correct nodes may fail to answer in time with the trial's settings, or
// returns "". That is so if clients or nodes wait for less than two round trips.
func (tr *Trial) impatience() string {
	needed := (2 * tr.roundTrip()).Round(time.Millisecond)
	if wait := tr.Manifest.Timeout; wait < needed {
		return fmt.Sprintf("clients wait for %v, which is less than two round trips between nodes (%v): raise --timeout", wait, needed)
	}
	if tr.Target.Patience == nil {
		return ""
	}
	if wait := tr.Target.Patience(tr.params.Options); wait < needed {
		return fmt.Sprintf("the nodes' timeouts leave %v for messages, which is less than two round trips (%v): raise these timeouts", max(wait, 0), needed)
	}
	return ""
}

// ifPatient wraps c, a checker of whether nodes answer. If the trial's settings leave the nodes
// too little time, missing answers prove no defect, and make the run vacuous instead of invalid.
func (tr *Trial) ifPatient(c checker.Checker) checker.Checker {
	why := tr.impatience()
	if why == "" {
		return c
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		if r.Verdict != checker.Invalid {
			return r
		}
		return checker.Result{Checker: r.Checker, Verdict: checker.Vacuous, Why: why, Unchecked: r.Checked}
	})
}

// ifWaited wraps c, a checker of whether nodes recover. If the run was cut short before the nodes' time
// for final operations was up, missing answers prove no defect, and leave the run without a verdict.
func (tr *Trial) ifWaited(c checker.Checker) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		if r.Verdict != checker.Invalid || !h.Completeness().Incomplete() {
			return r
		}
		from := max(h.Time(checker.EndingOf(h).From), recovery.End(h))
		waited := max(0, h.Time(h.Len()-1)-from).Duration()
		if waited >= tr.finalPatience() {
			return r
		}
		why := fmt.Sprintf("%s; the run ended after %v of the %v that nodes may take", r.Anomalies[0].Why, waited.Round(time.Second/10), tr.finalPatience())
		return checker.Result{Checker: r.Checker, Why: why, Unchecked: r.Checked}
	})
}
