package object

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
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

// A refusal is a watch that failed with compacted.
type refusal struct {
	op    int // the completion
	after int64
}

// noteCompaction keeps k.refusals up to date with the watch c, whose answer is a.
func (k *watchedKey) noteCompaction(c histories.Span, a feedAnswer) {
	switch node := k.feed.h.Node(c.Begin); {
	case c.Outcome == histories.Fail && k.feed.h.Error(c.End) == compacted:
		k.refusals[node] = append(k.refusals[node], refusal{c.End, a.after})
	case slices.ContainsFunc(a.events, func(e event) bool { return !e.progress }):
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
