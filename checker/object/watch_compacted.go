package object

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// compacted is the error of a watch whose changes the node has discarded.
const compacted = "compacted"

// compactionsMax is the number of compactions in a row that may overtake the watches of a node.
const compactionsMax = 3

// A compaction is a call of compact-before that has not failed, and names a greater revision than all before it.
type compaction struct {
	op     int // the invocation
	before int64
}

func (d *feed) readCompaction(c histories.Span) error {
	before, ok := jsontext.Integer(d.h.Value(c.Begin))
	if !ok {
		return d.malformed(c.Begin, "a whole number as the revision")
	}
	if c.Outcome != histories.Fail && !d.mayHaveDiscarded(before-1, c.Begin) {
		d.compactions = append(d.compactions, compaction{c.Begin, before})
	}
	return nil
}

// mayHaveDiscarded reports whether a client had asked, before an op, to discard the change at a revision.
func (d *feed) mayHaveDiscarded(revision int64, op int) bool {
	n := sort.Search(len(d.compactions), func(i int) bool { return d.compactions[i].op >= op })
	return n > 0 && revision < d.compactions[n-1].before
}

// A watchCall is a watch with any outcome.
type watchCall struct {
	histories.Span
	after, reach int64
	hasChange    bool
}

// retained returns the watches for which no compaction explains a refusal. Once clients compact, only their
// compactions count, since they leave little for the system to discard.
//
// Otherwise the system may compact on its own, but cannot undo that. So a node still had the changes of a
// watch if it later served one from the same or an earlier revision. That watch must go back behind what
// its process had seen, since a stream that stays open may outlive a compaction.
func (d *feed) retained() (calls []histories.Span) {
	type stream struct {
		node string
		key  int
	}
	type cursor struct {
		stream
		process histories.Process
	}
	streamOf := func(w watchCall) stream { return stream{d.h.Node(w.Begin), d.h.KeyID(w.Begin)} }
	seen, goesBack := map[cursor]int64{}, make([]bool, len(d.watches))
	for i, w := range d.watches {
		if c := (cursor{streamOf(w), d.h.Process(w.Begin)}); w.hasChange {
			goesBack[i], seen[c] = w.after < seen[c], max(seen[c], w.reach)
		}
	}
	oldest := map[stream]watchCall{} // of the later watches that go back
	for i, w := range slices.Backward(d.watches) {
		later, served := oldest[streamOf(w)]
		served = served && later.after <= w.after
		clientsCompact := len(d.compactions) > 0 && d.compactions[0].op < w.Begin
		if (clientsCompact || served && w.End < later.Begin) && !d.mayHaveDiscarded(w.after+1, w.End) {
			calls = append(calls, w.Span)
		}
		if goesBack[i] && !served {
			oldest[streamOf(w)] = w
		}
	}
	return calls
}

// A refusedWatch is a watch that failed with compacted.
type refusedWatch struct {
	op    int // the completion
	after int64
}

// noteCompaction keeps k.refusals up to date with the watch c, whose answer is a.
func (k *watchedKey) noteCompaction(c histories.Span, a feedAnswer) {
	switch node := k.feed.h.Node(c.Begin); {
	case c.Outcome == histories.Fail && k.feed.h.Error(c.End) == compacted:
		k.refusals[node] = append(k.refusals[node], refusedWatch{c.End, a.after})
	case a.hasChange():
		delete(k.refusals, node)
	}
}

// refusing returns a sentence about a node that has stopped to serve watches by the excuse compacted, or "".
// One compaction explains all refusals of the revisions before it. The refusal of a later revision
// needs another one. Compactions that clients have requested do not count.
func (k *watchedKey) refusing() string {
	for _, node := range slices.Sorted(maps.Keys(k.refusals)) {
		all := k.refusals[node]
		compactions, latest := 1, all[0]
		for _, r := range all[1:] {
			s, known := k.feed.byRevision[r.after]
			writtenMeanwhile := known && s.key.writes[s.value].Begin > latest.op
			if writtenMeanwhile && !k.feed.mayHaveDiscarded(r.after+1, r.op) {
				compactions, latest = compactions+1, r
			}
		}
		if compactions > compactionsMax {
			return fmt.Sprintf("%sno watch%s returned a change from op %d on, and %d were refused as compacted, even for revisions that were written meanwhile (op %d). "+
				"Either the error is wrong, or the node must keep its changes for longer", display.Object(k.name()), spread.At(node), all[0].op, len(all), latest.op)
		}
	}
	return ""
}

// excused returns the nodes that refused a final watch of the key as compacted. Each has either refused
// all its final watches, or refused to continue the last one.
func (k *watchedKey) excused() (nodes []string) {
	for _, node := range slices.Sorted(maps.Keys(k.refusals)) {
		_, served := k.finals[node]
		if all := k.refusals[node]; !served && k.feed.h.Final(all[len(all)-1].op) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
