package primary

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// onHeld processes record i: the log of node n is on disk up to log position idx. The
// node must not have less on disk than before, unless a power loss took entries that it
// had not synced.
func (p *check) onHeld(i int, n int32, log *replicaLog, idx uint64) {
	if idx < log.durable && !log.uncertain {
		p.Addf("durability-lost", []int{log.durableBy, i}, "op %d: %s has the log on disk up to position %d. It had it up to %d in op %d", i, p.nodes.Names[n], idx, log.durable, log.durableBy)
	}
	if idx < log.durable || log.uncertain {
		log.cut(i, idx)
	}
	log.durable, log.durableBy, log.uncertain, log.unsynced = idx, i, false, false
}

// onAnswer judges a successful answer by the records before it.
func (p *check) onAnswer(i int) {
	if p.h.Type(i) != histories.OK {
		return
	}
	idx, by, ok := p.position(i)
	if !ok {
		return
	}
	if p.h.F(i) == "read" {
		p.dirtyRead(i, idx, by)
	}
	p.shown = records.Further(p.shown, i, idx)
	if term, ok := records.Optional(p.Findings, i, "term", p.h.Ext(i, "term")); ok && p.terms.byTerm[uint64(term)] != nil {
		r := p.terms.byTerm[uint64(term)]
		r.shown = records.Further(r.shown, i, idx)
	}
	if by == "idx" && p.h.F(i) != "read" {
		p.reusedAck(i)
		p.underReplicated(i, idx)
	}
}

// dirtyRead reports read i if its answer reflects entries that its node had not recorded
// yet. at is the log position that the answer names, and by is the name of the field with
// this position. If that field is not "at", nothing is reported: other positions do not
// show how much of the log the read reflects.
func (p *check) dirtyRead(i int, at uint64, by string) {
	n := p.nodes.Named(p.h.Node(i))
	if by != "at" || n == number.NotNode {
		return
	}
	log := p.copies[n]
	has := log.recorded()
	if log.cutBy > p.h.Pair(i) && p.h.Pair(i) >= 0 { // the node may have answered before the cut
		has = log.longest
	}
	if at > has {
		p.Addf("dirty-read", []int{i}, "op %d: %s answered from the log up to position %d, but had stored it only up to %d", i, p.h.Node(i), at, has)
		return
	}
	if p.o.Committed {
		p.uncommitted(i, log, at)
	}
}

// uncommitted reports read i, which reflects the node's log up to position at, if too few
// nodes had the entry there. A failover could lose it then.
func (p *check) uncommitted(i int, log *replicaLog, at uint64) {
	last := log.entries.Get(at)
	if last.by == 0 || log.cutBy > p.request(i) { // the node may have answered before the cut
		return
	}
	var with []string
	for n, other := range p.copies {
		if other.entries.Get(at).op == last.op && other.entries.Get(at).by > 0 || other.removed.Get(uint64(last.op)) > 0 {
			with = append(with, p.nodes.Names[n])
		}
	}
	if len(with) <= p.o.Copies {
		p.With(fact.Nodes.Are(with...)).With(fact.IDs.Are(p.ops.Name(last.op))).
			Addf("dirty-read", []int{i}, "op %d: %s served the log up to position %d, but its last entry (%s) was only on %s, where the rule requires %d nodes",
				i, p.h.Node(i), at, p.ops.Name(last.op), strings.Join(with, " and "), p.o.Copies+1)
	}
}

// underReplicated reports that answer i acknowledged the write at log position idx too
// early: not enough nodes besides the primary had recorded it as durable.
func (p *check) underReplicated(i int, idx uint64) {
	if p.o.Copies == 0 {
		return
	}
	var with []string
	op := int32(-1) // unknown
	if name := p.h.Ext(i, "op"); !jsontext.Null(name) {
		op = p.ops.Of(name)
	}
	answered := p.h.Node(i)
	for n, log := range p.copies {
		primary := p.nodes.Names[n] == answered || answered == "" && log.primary
		if !primary && log.heldAt(idx, op) {
			with = append(with, p.nodes.Names[n])
		}
	}
	if len(with) < p.o.Copies {
		who := "no node"
		if len(with) > 0 {
			who = "only " + strings.Join(with, " and ")
		}
		p.With(fact.Nodes.Are(with...)).With(fact.Copies.Is(fact.Replicas{Nodes: with, Required: p.o.Copies})).
			Addf("under-replicated", []int{i}, "op %d: log entry %d was acknowledged when %s besides the primary had it on disk, where the rule requires %d", i, idx, who, p.o.Copies)
	}
}

// heldAt reports whether the node has the write with number op on disk at log position
// idx, or had it before it cut its log. If op is -1, any write at that position counts.
func (log *replicaLog) heldAt(idx uint64, op int32) bool {
	if op < 0 {
		return min(log.durable, log.recorded()) >= idx
	}
	has := log.entries.Get(idx)
	return min(log.durable, log.recorded()) >= idx && (has.by == 0 || has.op == op) || log.removed.Get(uint64(op)) > 0
}

// reportCopies notes in the result whether the checker counts the nodes that have an
// acknowledged write on disk. It does so if Options.Copies is set.
func (p *check) reportCopies() {
	if p.o.Copies == 0 {
		p.Skipped("how many replicas store each acknowledged write: this configuration promises no minimum number of copies")
	} else {
		p.Looked(fmt.Sprintf("how many replicas store each acknowledged write: at least %d besides the primary", p.o.Copies))
	}
}
