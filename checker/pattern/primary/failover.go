package primary

import (
	"fmt"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// splitBrain reports a write that a primary acknowledged, although a primary of a later
// term had acknowledged another write before this one began. It relies only on the order
// of clients' operations. In containers, the order of records from different nodes is
// unknown.
func (p *check) splitBrain() {
	var latest []records.Progress // the latest term in which a write was acknowledged, after each op that raised it
	for i := range p.h.Len() {
		if r := p.acknowledged(i); r != nil {
			latest = records.Further(latest, i, r.term)
		}
	}
	writes, longest := 0, histories.Time(0)
	for c := range p.h.Spans() {
		r := p.acknowledged(c.End)
		if r == nil || records.Before(latest, c.Begin) <= r.term {
			continue
		}
		by := records.Passed(latest, r.term)
		writes, longest = writes+1, max(longest, p.h.Time(c.End)-p.h.Time(by))
		p.Addf("split-brain", []int{by, c.End}, "op %d: %s acknowledged a write in term %d. Before the write began, %s had acknowledged one in term %d (op %d)",
			c.End, p.h.Node(c.End), r.term, p.h.Node(by), p.acknowledged(by).term, by)
	}
	if writes > 0 {
		p.Stats["split-brain"] = map[string]int64{"writes": int64(writes), "ms": longest.Duration().Milliseconds()}
	}
}

// acknowledged returns the term in which a primary appended the write that op i
// acknowledges. It returns nil if op i acknowledges no write, or if no record has the write.
func (p *check) acknowledged(i int) *termLog {
	if i == histories.Never || !p.h.Process(i).Client() || p.h.Type(i) != histories.OK || p.h.F(i) == "read" || jsontext.Null(p.h.Ext(i, "op")) {
		return nil
	}
	return p.terms.byOp.Get(uint64(p.ops.Of(p.h.Ext(i, "op"))))
}

// fate describes how the write with number op was lost: a node had it, or no node
// recorded it. ops are the records by which nodes put the write into their logs or cut it
// out. failover reports whether a failover explains the loss, and Options.MayLose permits
// that. Then a later term was announced, and each node that had the write is down or has
// cut it from its log.
func (p *check) fate(op int32) (fate string, ops []int, failover bool) {
	r := p.terms.byOp.Get(uint64(op))
	failover = p.o.MayLose && r != nil && r.term < records.Before(p.announced, p.h.Len())
	fate = "no node recorded it"
	for n, log := range p.copies {
		by, cut := log.held.Get(uint64(op))-1, log.removed.Get(uint64(op))-1
		if by < 0 {
			continue
		}
		ops = append(ops, by)
		fate = fmt.Sprintf("%s had it in op %d", p.nodes.Names[n], by)
		switch {
		case cut >= 0:
			ops = append(ops, cut)
			fate += fmt.Sprintf(" and cut it from its log in op %d", cut)
			failover = failover && !p.ownCuts[cut]
		case !log.down:
			failover = false
		}
	}
	return fate, ops, failover
}

// losses counts the acknowledged writes that failovers have removed from the log.
type losses struct {
	Writes int `json:"writes"`
	Bytes  int `json:"bytes"` // total size of the lost values, as JSON
	// Window is the longest time, in ms, from the acknowledgement of a lost write to the
	// announcement of a later term.
	Window int64 `json:"ms"`
}

// add counts a lost write, given by its number op. A client had got the acknowledgement
// in the answer with index end.
func (l *losses) add(p *check, end int, op int32) {
	l.Writes, l.Bytes = l.Writes+1, l.Bytes+len(p.h.Value(end))
	next := records.Passed(p.announced, p.terms.byOp.Get(uint64(op)).term)
	l.Window = max(l.Window, (p.h.Time(next) - p.h.Time(end)).Duration().Milliseconds())
}
