package txn

import (
	"cmp"
	"slices"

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
	// A follower may forward the transactions that write, whose fresh reads would hide its own state.
	if why := cmp.Or(c.stalled(func(int32) bool { return true }), c.stalled(c.onlyReads)); why != "" {
		r.Verdict, r.Why, r.Unproven = checker.Vacuous, why, ""
	}
	return r
}

func (t *table) onlyReads(txn int32) bool {
	from, to := t.span(txn)
	return !slices.ContainsFunc(t.mops[from:to], func(m mop) bool { return m.is(isWrite) })
}

// stalled returns the result of spread.Tracker.Stalled for the analysed keys. Only the reads of the
// transactions that count are evidence.
func (t *table) stalled(counts func(txn int32) bool) string {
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
			case !counts(m.txn):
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
