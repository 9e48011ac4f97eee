package partition

import (
	"github.com/torture-harness/torture/internal/checker/fact"
)

// lostByMove reports, beside final keys that are wrong about key k, that the key has changed its
// owner since op: the change there, an insertion or a deletion, did not reach the new owner. Only
// final keys prove that, as a scan can be wrong for other reasons. They are known since op end.
func (p *check) lostByMove(k int32, op, end int) {
	at, ok := parsePosition(p.h.Ext(op, "at"))
	if !ok {
		return
	}
	before, after := -1, -1 // indices of the ownerships at op and at the end of the scan
	for i, c := range p.ownerships {
		if c.known && c.has(at) {
			if c.from < op && op < c.to {
				before = i
			}
			if c.from < end && end < c.to {
				after = i
			}
		}
	}
	if before < 0 || after < 0 || p.ownerships[before].node == p.ownerships[after].node {
		return
	}
	a, b := p.ownerships[before], p.ownerships[after]
	p.With(fact.Nodes.Are(p.nodes.Names[b.node], p.nodes.Names[a.node])).
		Addf("lost-at-handover", []int{op, b.from, end}, "op %d: %s served key %s without the change of op %d, which %s had made. %[2]s owns the key since op %[6]d",
			end, p.nodes.Names[b.node], p.keys.Name(k), op, p.nodes.Names[a.node], b.from)
}
