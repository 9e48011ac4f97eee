package primary

import (
	"bytes"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// identifiers has the first use of each identifier, to find those that stand for two
// different things: the anomaly id-reused.
type identifiers struct {
	leaders  map[uint64]leader // the first primary of each term
	appended number.Table[int] // for each write, 1 + the first record by which a primary appended it
	acked    number.Table[int] // for each write, 1 + the first answer that acknowledged it
}

// leader is the primary of a term, and the record that first showed it.
type leader struct {
	node int32
	by   int
}

// leads notes that node n is the primary of a term, as record i shows. It reports a term
// that has another primary already.
func (p *check) leads(i int, n int32, term uint64) {
	first, known := p.ids.leaders[term]
	switch {
	case !known:
		p.ids.leaders[term] = leader{n, i}
	case first.node != n && term > 0:
		p.Addf("id-reused", []int{first.by, i}, "op %d: %s became the primary of term %d. %s had become the primary of this term in op %d",
			i, p.nodes.Names[n], term, p.nodes.Names[first.node], first.by)
	}
}

// reusedPosition reports that a primary appended the write with number op at log position
// idx, where it had put the write before in the same term. i is the record.
func (p *check) reusedPosition(i int, n int32, idx uint64, before, op int32) {
	by := p.ids.appended.Get(uint64(before)) - 1
	p.Addf("id-reused", []int{by, i}, "op %d: %s appended entry %s at log position %d. The same term had entry %s at this position (op %d)",
		i, p.nodes.Names[n], p.ops.Name(op), idx, p.ops.Name(before), by)
}

// reusedName reports that the write with number op, which record i appends, has the name
// of an earlier write with other effects.
func (p *check) reusedName(i int, n int32, op int32) {
	by := p.ids.appended.Get(uint64(op)) - 1
	if by < 0 {
		p.ids.appended.Put(uint64(op), i+1)
		return
	}
	was, now := recordreader.Again[appendRecord](p.reader, by).Does, recordreader.Again[appendRecord](p.reader, i).Does
	if !jsontext.Null(was) && !jsontext.Null(now) && !bytes.Equal(was, now) {
		meant, _ := effects(was)
		means, _ := effects(now)
		p.Addf("id-reused", []int{by, i}, "op %d: %s appended %s under the name %s, which stood for %s in op %d", i, p.nodes.Names[n], describe(means), p.ops.Name(op), describe(meant), by)
	}
}

// reusedAck reports that answer i acknowledges a write under the name of another request.
// A repeated request may get the same name again.
func (p *check) reusedAck(i int) {
	name := p.h.Ext(i, "op")
	if jsontext.Null(name) {
		return
	}
	op := uint64(p.ops.Of(name))
	by := p.ids.acked.Get(op) - 1
	if by < 0 {
		p.ids.acked.Put(op, i+1)
		return
	}
	was, now := p.request(by), p.request(i)
	if p.h.F(was) != p.h.F(now) || !bytes.Equal(p.h.Key(was), p.h.Key(now)) || !bytes.Equal(p.h.Value(was), p.h.Value(now)) {
		p.Addf("id-reused", []int{by, i}, "op %d: %s acknowledged a %s as %s. Op %d had acknowledged another write under this name",
			i, p.h.Node(i), p.h.F(i), p.ops.Name(int32(op)), by)
	}
}

// request returns the index of the invocation that answer i completes, or i if the
// history lacks it.
func (p *check) request(i int) int {
	if invoked := p.h.Pair(i); invoked >= 0 {
		return invoked
	}
	return i
}
