package targets

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
)

const (
	// A round has at least roundChangesMin changes. After roundChangesMany they become rare, since a
	// long compaction would leave time for few rounds.
	roundChangesMin, roundChangesMany = 3, 12
	changeGap, rareChangeGap          = 15 * time.Millisecond, 100 * time.Millisecond
	// The writers wait for another client's change or compaction for at most these times.
	changeTurn, compactionTurn = 200 * time.Millisecond, 1500 * time.Millisecond
	// A round ends without the watches that are still owed after roundChangesMany changes. Every other
	// round has up to roundChangesMax, which outlast a restart.
	roundChangesMax = 50
	// Of each roundForms rounds, one ends in any change, and one lets the writers go on during its compaction.
	roundForms, anyEnding, busyEnding = 6, 2, 5
)

// A compactionRound is the time between two requests compact-before. In a round, the writers take
// turns. So the compaction at its end names the system's latest change, which is usually a delete.
// No later change then keeps the system's revision, in case of a crash.
//
// After a compaction, one writer at each working node owes a watch from the oldest retained change. It
// owes another one after its node has failed. The next compaction waits for these watches, since it would
// discard their evidence.
type compactionRound struct {
	number   int
	changes  int  // acknowledged ones
	deleting bool // the last answered update was a delete
	key      int  // of the latest acknowledged change
	oldest   int  // key of the oldest retained change

	holder   histories.Process // has the turn
	nextTurn histories.Time
}

// endOfRound returns the delete or the compaction that ends the round, if it is due.
func (w *variedWatchLoad) endOfRound() (op gen.Op, due bool) {
	c := w.round
	owed := slices.ContainsFunc(w.clients, func(c watchClient) bool { return c.owesWatch })
	limit := []int{roundChangesMany, roundChangesMax}[c.number%2]
	switch {
	case c.changes < roundChangesMin, owed && c.changes < limit:
		return op, false
	case w.p.has(variant.Deletes) && !c.deleting && c.number%roundForms != anyEnding:
		return gen.Op{F: "delete", Key: w.p.nthKey(c.key)}, true
	}
	return gen.Op{F: compactBefore, Value: histories.Encode(w.keys[allKeys].greatest)}, true
}

// drawKey returns the key of a change. After a compaction, the round spares a key whose latest change is older than
// all retained ones. If that key has a value, the final reads show whether it has survived the compaction.
func (c compactionRound) drawKey(r *rand.Rand) int {
	if c.number == 0 {
		return r.IntN(watchedKeys)
	}
	spared := c.oldest + 1
	return (spared + 1 + r.IntN(watchedKeys-1)) % watchedKeys
}

// watchOfOldest returns a watch whose first event must be the oldest retained change.
func (w *variedWatchLoad) watchOfOldest() gen.Op {
	if w.p.has(variant.PrefixWatches) {
		return w.watch(allKeys, w.retained-1)
	}
	return w.watch(w.round.oldest, w.retained-1)
}

// advanceRound accounts for an event of a client. It modifies w and w.clients.
func (w *variedWatchLoad) advanceRound(ev gen.Op) {
	c := &w.round
	if ev.Type != histories.Invoke {
		w.noteOwedWatches(ev)
	}
	switch {
	case gen.ReadOnly(ev):
	case ev.Type == histories.Invoke && ev.F == compactBefore:
		if c.number%roundForms != busyEnding {
			c.holder, c.nextTurn = ev.Process, ev.Time.Add(compactionTurn)
		}
		c.number, c.changes, c.oldest = c.number+1, 0, c.key
		for i, client := range w.clients {
			w.clients[i].witness, w.clients[i].owesWatch = w.isFirstWriter(i) && !client.failing, false
		}
	case ev.Type == histories.Invoke:
		c.holder, c.nextTurn = ev.Process, ev.Time.Add(changeTurn)
	default:
		if ev.Type == histories.OK && ev.F != compactBefore {
			c.changes, c.key = c.changes+1, w.indexOf(ev.Key)
		}
		if !refused(ev) {
			c.deleting = ev.F == "delete"
		}
		if ev.Process == c.holder {
			c.nextTurn = ev.Time.Add(c.gapAfter(ev))
		}
	}
}

// gapAfter returns the time between a completion and the next turn.
func (c compactionRound) gapAfter(done gen.Op) time.Duration {
	switch {
	case done.Type != histories.OK:
		return 0
	case done.F == compactBefore, c.changes >= roundChangesMany: // other nodes may still compact
		return rareChangeGap
	}
	return changeGap
}

// isFirstWriter reports whether a client is the first writer at its node.
func (w *variedWatchLoad) isFirstWriter(client int) bool { return client/len(w.cursors) == 1 }

// noteOwedWatches accounts for a completion.
func (w *variedWatchLoad) noteOwedWatches(done gen.Op) {
	i := w.clientOf(done.Process)
	client, failed := &w.clients[i], !served(done) && !refused(done)
	if failed || !gen.ReadOnly(done) { // a node that is cut off may still answer watches
		client.failing = failed
	}
	switch {
	case !w.compacts:
	case done.F == compactBefore && done.Type != histories.Fail:
		for i, c := range w.clients {
			w.clients[i].owesWatch = c.witness
		}
	case failed:
		client.owesWatch = client.owesWatch || client.witness && w.round.changes < roundChangesMany // a later crash is not inside the compaction
	case done.F == "watch" && w.asked[i].After == w.retained-1:
		isEmpty := done.Type == histories.OK && !bytes.Contains(done.Value, []byte(`"revision"`))
		client.owesWatch = client.owesWatch && isEmpty
	}
}
