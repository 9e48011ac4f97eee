package primary

import (
	"math"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// termLog is the entries that a primary appended in one term, on top of the log that it found.
// Terms form a tree: after a failover, the new primary continues the old one's log from the
// last entry that it had received.
type termLog struct {
	term      uint64
	first     uint64 // the lowest position of its entries
	entries   []logEntry
	parent    *termLog // the term whose entry precedes first; nil: not known
	children  []*termLog
	calls     []histories.Span   // the operations that were answered from this log
	recorded  []records.Progress // the last position in the log, after each op that raised it
	shown     []records.Progress // the last position of the log that an answer named, after each op that raised it
	surviving uint64             // the last term's log has its entries up to this position
}

// termLogs are the logs of all terms in a history, in the order of their first entries.
type termLogs struct {
	all         []*termLog
	byTerm      map[uint64]*termLog
	byOp        number.Table[*termLog] // for each write, the term in which it was appended
	hasEffects  bool                   // some append records have the field does
	overwritten bool                   // a primary put two writes at one position in one term
}

// addToTerm notes that a primary appended the write with number op at the log position and
// in the term of v, which is record i. ok is false if the record's list of effects is
// malformed.
func (p *check) addToTerm(i int, n int32, v *appendRecord, op int32, log *replicaLog) (ok bool) {
	idx, term, all := uint64(v.Idx), v.Term, &p.terms
	r := all.byTerm[term]
	if r == nil {
		r = &termLog{term: term, first: idx}
		if before := log.entries.Get(idx - 1); before.by > 0 {
			if r.parent = all.byOp.Get(uint64(before.op)); r.parent != nil {
				r.parent.children = append(r.parent.children, r)
			}
		}
		if all.byTerm == nil {
			all.byTerm = map[uint64]*termLog{}
		}
		all.byTerm[term], all.all = r, append(all.all, r)
	}
	r.first = min(r.first, idx)
	r.recorded = records.Further(r.recorded, i, idx)
	for _, other := range p.orders.Get(idx) {
		if other == op || all.byOp.Get(uint64(other)) != r {
			continue
		}
		all.overwritten = true
		if log.entries.Get(idx).op == other && log.entries.Get(idx).by > 0 || term > 0 && !p.o.Unsynced {
			p.reusedPosition(i, n, idx, other, op)
		}
	}
	all.byOp.Put(uint64(op), r)
	if jsontext.Null(v.Does) {
		return true
	}
	e := logEntry{by: i + 1, idx: idx, op: op}
	e.does, ok = effects(v.Does)
	all.hasEffects, r.entries = true, append(r.entries, e)
	return ok
}

// findSurviving computes which part of each term's log is also in the log of the last
// term. Failovers removed the rest.
func (t *termLogs) findSurviving() {
	var last *termLog
	for _, one := range t.all {
		if last == nil || one.term >= last.term {
			last = one
		}
	}
	for kept := uint64(math.MaxUint64); last != nil; last = last.parent {
		last.surviving = kept
		kept = min(kept, last.first-1)
	}
}

// answeredIn returns the term from whose log call c was answered, or nil if it is unknown.
func (p *check) answeredIn(c histories.Span) *termLog {
	if len(p.terms.all) == 1 {
		return p.terms.all[0]
	}
	if c.Outcome != histories.OK {
		return p.refusedIn(c)
	}
	term, ok := records.Optional(p.Findings, c.End, "term", p.h.Ext(c.End, "term"))
	if ok && term == 0 { // the log was empty, as it is at the start of each term
		return p.terms.all[0]
	}
	return p.terms.byTerm[uint64(term)]
}

// refusedIn returns the term in which a primary refused call c, or nil if it is unknown. An
// error names no term, so the node must have been the primary of one term from the request
// to the answer.
func (p *check) refusedIn(c histories.Span) *termLog {
	n := p.nodes.Named(p.h.Node(c.Begin))
	if c.Outcome != histories.Fail || n == number.NotNode {
		return nil
	}
	if role := p.copies[n].roleAt(c.Begin); role.primary && role == p.copies[n].roleAt(c.End) {
		return p.terms.byTerm[role.term]
	}
	return nil
}

// writeSurvives reports whether the last term's log still has the write that a client's
// answer names. The answer is the op with index end. The result is also true if it names
// no write, as after a read of a key that was never written.
func (p *check) writeSurvives(end int) bool {
	name := p.h.Ext(end, "op")
	if len(p.terms.all) < 2 || jsontext.Null(name) {
		return true
	}
	op := uint64(p.ops.Of(name))
	r := p.terms.byOp.Get(op)
	return r != nil && p.positions.Get(op)-1 <= r.surviving
}

// prefixSurvives reports whether the last term's log still has all entries that a
// client's answer reflects. The answer is the op with index end.
func (p *check) prefixSurvives(end int) bool {
	if len(p.terms.all) < 2 {
		return true
	}
	idx, _, _ := p.position(end)
	term, _ := jsontext.Integer(p.h.Ext(end, "term"))
	r := p.terms.byTerm[uint64(term)]
	return idx == 0 || r != nil && idx <= r.surviving
}

// prefixLost reports whether the last term's log lacks some of the entries that a
// client's answer reflects. The answer is the op with index end. If it does not name its
// term, the result is false.
func (p *check) prefixLost(end int) bool {
	return !jsontext.Null(p.h.Ext(end, "term")) && !p.prefixSurvives(end)
}
