package object

import (
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
)

// compacted is the error of a watch whose changes the node has discarded.
const compacted = "compacted"

// compactionsMax is the number of compactions in a row that may overtake the watches of a node.
const compactionsMax = 3

// A refusal is a watch that failed with compacted.
type refusal struct {
	op    int // the completion
	after int64
}

// noteCompaction keeps d.refusals up to date with the watch c, whose answer is a.
func (d *feed) noteCompaction(c histories.Span, a feedAnswer) {
	switch node := d.h.Node(c.Begin); {
	case c.Outcome == histories.Fail && d.h.Error(c.End) == compacted:
		d.refusals[node] = append(d.refusals[node], refusal{c.End, a.after})
	case slices.ContainsFunc(a.events, func(e event) bool { return !e.progress }):
		delete(d.refusals, node)
	}
}

// refusing returns a sentence about a node that has stopped to serve watches by the excuse compacted, or "".
// One compaction explains all refusals of the revisions before it. The refusal of a later revision
// needs another one.
func (d *feed) refusing() string {
	for _, node := range slices.Sorted(maps.Keys(d.refusals)) {
		all := d.refusals[node]
		compactions, latest := 1, all[0]
		for _, r := range all[1:] {
			if s, known := d.byRevision[r.after]; known && d.writes[s.value].Begin > latest.op {
				compactions, latest = compactions+1, r
			}
		}
		if compactions > compactionsMax {
			return fmt.Sprintf("%sno watch%s returned a change from op %d on, and %d were refused as compacted, even for revisions that were written meanwhile (op %d). "+
				"Either the error is wrong, or the node must keep its changes for longer", display.Object(d.Key), spread.At(node), all[0].op, len(all), latest.op)
		}
	}
	return ""
}

// excused returns the nodes that refused all final watches of the key, some of them as compacted.
func (d *feed) excused() (nodes []string) {
	for _, node := range slices.Sorted(maps.Keys(d.refusals)) {
		_, served := d.finals[node]
		if all := d.refusals[node]; !served && d.h.Final(all[len(all)-1].op) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
