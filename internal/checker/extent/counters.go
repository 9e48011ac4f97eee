package extent

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A counter has the least value that its adds allow, and each node's last final read.
type counter struct {
	least int64
	last  []histories.Span
}

// readCounters returns the least sum that the counters of h lack in the end. The history does not show which
// adds are missing, so the edges of the damage are the first and the last acknowledged one.
func readCounters(h histories.History) Damage {
	counters := make([]counter, len(h.Keys())+1)
	d := Damage{Shape: OneNode, Unit: Amount, From: histories.Never}
	for c := range h.Spans() {
		k := &counters[1+h.KeyID(c.Begin)]
		n, _ := jsontext.Integer(h.Value(c.Begin))
		switch f := h.F(c.Begin); {
		case f == "add" && c.Outcome == histories.OK:
			k.least, k.last = k.least+n, nil
			d.Of, d.From, d.To = d.Of+int(max(n, 0)), min(d.From, c.End), max(d.To, c.End)
		case f == "add" && c.Outcome == histories.Info:
			k.least += min(n, 0)
		case f == "read" && c.Outcome == histories.OK && h.Final(c.Begin):
			k.last = append(slices.DeleteFunc(k.last, func(old histories.Span) bool { return h.Node(old.Begin) == h.Node(c.Begin) }), c)
		}
	}
	var behind []string
	for _, k := range counters {
		most, short := int64(0), 0
		for _, read := range k.last {
			if n, ok := jsontext.Integer(h.Value(read.End)); (ok || h.Value(read.End) == nil) && n < k.least && !catchup.Provisional(h, read.Begin) {
				most, short, behind = max(most, k.least-n), short+1, append(behind, h.Node(read.Begin))
			}
		}
		if d.Missing += int(most); short > 0 && short == len(k.last) {
			d.Shape = Gaps
		}
	}
	if d.Missing == 0 || d.Of < d.Missing {
		return Damage{}
	}
	if d.Shape == OneNode && len(slices.Compact(behind)) == 1 {
		d.Node = behind[0]
	}
	return d
}
