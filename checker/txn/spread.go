package txn

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/internal/base/plural"
)

// judgeSpread reports a store that has stopped to commit or to replicate, or whose final reads lack data.
// A goal that forbids stale reads has anomalies for these.
func (c *check) judgeSpread(f *checker.Findings) {
	if forbidsStaleReads := c.goal.prohibited["G-single-item-realtime"] && !c.untimed; forbidsStaleReads {
		return
	}
	// A follower may forward the transactions that write, whose fresh reads would hide its own state.
	spread.Gravest(c.stalled(func(int32) bool { return true }), c.stalled(c.onlyReads), c.lostAppends()).Report(f)
}

// lostAppends returns a Finding if no final read shows some acknowledged append, although the system had time to recover.
func (c *check) lostAppends() spread.Finding {
	lost := c.cases.byKind["lost-append"]
	if lost == nil {
		return spread.Finding{}
	}
	times := spread.TimelineOf(c.h)
	if !times.Rested() {
		return spread.Finding{}
	}
	return times.Standstill(fmt.Sprintf("the final reads of all nodes lack %s. %s", plural.Count(lost.count, "acknowledged append"), spread.LossAdvice))
}

func (t *table) onlyReads(txn int32) bool {
	from, to := t.span(txn)
	return !slices.ContainsFunc(t.mops[from:to], func(m mop) bool { return m.is(isWrite) })
}

// stalled returns the result of spread.Tracker.Stalled for the analysed keys. Only the reads of the
// transactions that count are evidence.
func (t *table) stalled(counts func(txn int32) bool) spread.Finding {
	call := func(m int32) spread.Call { return spread.Call{Begin: t.txnOf(m).Begin, End: t.txnOf(m).End} }
	tracker := spread.Track(t.h)
	tracker.Lists = t.lists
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
