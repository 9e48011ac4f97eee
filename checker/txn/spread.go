package txn

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/spread"
)

// unlessStalled returns the result r of the check, but vacuous if it is valid and the store has stopped
// to commit or to replicate.
func (c *check) unlessStalled(r checker.Result) checker.Result {
	if r.Verdict != checker.Valid {
		return r
	}
	if forbidsStaleReads := c.goal.prohibited["G-single-item-realtime"] && !c.untimed; forbidsStaleReads {
		return r
	}
	if why := c.stalled(); why != "" {
		r.Verdict, r.Why, r.Unproven = checker.Vacuous, why, ""
	}
	return r
}

// stalled returns the result of spread.Tracker.Stalled for the analysed keys.
func (t *table) stalled() string {
	call := func(m int32) spread.Call { return spread.Call{Begin: t.txnOf(m).Begin, End: t.txnOf(m).End} }
	tracker := spread.Track(t.h)
	var writes []spread.Call
	var reads []spread.Read
	for key := range int32(len(t.keys)) {
		writes, reads = writes[:0], reads[:0]
		for _, i := range t.onKey(key) {
			switch m := &t.mops[i]; {
			case !t.txnOf(i).OK:
			case m.is(isWrite):
				writes = append(writes, call(i))
			case m.link < 0:
				reads = append(reads, spread.Read{Call: call(i), Source: spread.Initial})
			case t.mops[m.link].txn != m.txn:
				reads = append(reads, spread.Read{Call: call(i), Source: call(m.link)})
			}
		}
		tracker.AddKey(writes, reads)
	}
	return tracker.Stalled()
}
