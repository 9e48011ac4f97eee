package kafka

import (
	"context"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/histories"
)

// judgeCycles reports cycles of dependencies between committed calls.
func (a *analysis) judgeCycles(ctx context.Context) {
	txns := make([]cycles.Txn, len(a.calls))
	for n, c := range a.calls {
		begin := int(c.begin)
		txns[n] = cycles.Txn{Begin: c.begin, End: c.op, Process: a.h.Process(begin), Group: int32(a.h.KeyID(begin) + 1),
			Committed: c.verb == transact && c.committed(), OK: c.verb == transact && c.outcome == histories.OK,
			Timed: a.h.Type(begin) == histories.Invoke}
	}
	var b graph.Builder
	b.Reset(len(txns))
	for i, it := range a.items {
		if send := a.messages[it.message].send; !it.send && send != none && txns[it.call].Committed && txns[a.items[send].call].Committed {
			b.Add(a.items[send].call, it.call, cycles.WR, int32(i))
		}
	}
	var successive [][2]int32 // the sends of each edge WW
	if a.WWDeps {
		successive = a.successiveSends()
	}
	for n, sends := range successive {
		b.Add(a.items[sends[0]].call, a.items[sends[1]].call, cycles.WW, int32(n))
	}
	for _, c := range cycles.Find(ctx, &b, txns, cycles.Options{Level: cycles.RealtimeLevel}).Cycles {
		a.reportCycle(c, successive)
	}
}

// successiveSends returns the pairs of committed sends that follow each other in a log. A
// duplicated message counts at its lowest offset, and a contested offset not at all.
func (a *analysis) successiveSends() (pairs [][2]int32) {
	for _, k := range a.keys {
		before := int32(none)
		for s := k.log.from; s < k.log.to; s++ {
			n := a.items[a.slots[s].item].message
			if sender := a.sender(n); sender == nil || !sender.committed() || a.messages[n].slot != s || a.slots[s].contested {
				continue
			}
			if before != none {
				pairs = append(pairs, [2]int32{before, a.messages[n].send})
			}
			before = a.messages[n].send
		}
	}
	return pairs
}

func (a *analysis) reportCycle(c cycles.Cycle, successive [][2]int32) {
	var w witness
	for _, e := range c.Steps {
		w.calls = append(w.calls, e.From)
		a.addProof(&w, e.From)
		switch e.Label {
		case cycles.WR:
			a.add(&w, e.Why)
		case cycles.WW:
			for _, send := range successive[e.Why] {
				a.add(&w, a.messages[a.items[send].message].first)
			}
		}
	}
	a.note(c.Kind(), w, func() (anomaly checker.Anomaly) {
		var names []string
		for _, e := range c.Steps {
			names = append(names, fmt.Sprintf("op %d", a.calls[e.From].op))
			anomaly.Steps = append(anomaly.Steps, a.explain(e, successive))
		}
		anomaly.Why = fmt.Sprintf("%s must precede %s, which must precede %s", names[0], strings.Join(names[1:], ", which must precede "), names[0])
		return anomaly
	})
}

// explain returns the sentence for a dependency.
func (a *analysis) explain(e graph.Edge, successive [][2]int32) string {
	from, to := a.calls[e.From].op, a.calls[e.To].op
	switch e.Label {
	case cycles.WR:
		it := a.items[e.Why]
		return fmt.Sprintf("op %d sent %.80s to key %s, and op %d polled it", from, a.messages[it.message].value, a.keys[it.key].name, to)
	case cycles.WW:
		x, y := a.messages[a.items[successive[e.Why][0]].message], a.messages[a.items[successive[e.Why][1]].message]
		return fmt.Sprintf("op %d sent %.80s to offset %d of key %s, before op %d sent %.80s to offset %d",
			from, x.value, a.items[x.first].offset, a.keys[x.key].name, to, y.value, a.items[y.first].offset)
	case cycles.Process:
		return fmt.Sprintf("process %v ran op %d before op %d", a.h.Process(int(from)), from, to)
	}
	return fmt.Sprintf("op %d completed before op %d began", from, to)
}
