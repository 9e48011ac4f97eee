package txn

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// tellCycle explains a cycle. tell returns the sentence for an edge, and may add the steps that
// lead to it.
func (p *proof) tellCycle(cycle []graph.Edge, tell func(graph.Edge) string) {
	// An inferred edge comes first, so that its premises do not interrupt the cycle. Otherwise the
	// contradiction is plainest if a read that missed a write comes last.
	first := slices.IndexFunc(cycle, func(e graph.Edge) bool { return e.Why < 0 })
	if first < 0 && cycle[len(cycle)-1].Label != cycles.RW {
		first = slices.IndexFunc(cycle, func(e graph.Edge) bool { return e.Label == cycles.RW }) + 1
	}
	cycle = slices.Concat(cycle[max(first, 0):], cycle[:max(first, 0)])
	p.cycle = cycle
	var names, sentences []string
	var dependencies []fact.Dependency
	last := len(cycle) - 1
	for i, e := range cycle {
		sentence := tell(e)
		if names, sentences = append(names, p.txn(e.From)), append(sentences, sentence); i == last {
			sentence = "however, " + sentence + ": a contradiction"
		}
		p.step(sentence)
		dependencies = append(dependencies, p.asFact(e))
	}
	p.facts.Add(fact.Cycle.Is(dependencies))
	switch {
	case p.tellStale(cycle):
	case len(names) == 2:
		p.sayf("%s; but %s", sentences[0], sentences[1])
	case len(names) > 8:
		p.sayf("%d transactions form a cycle, from %s to %s: each must precede the next, and the last the first", len(names), names[0], names[last])
	default:
		p.sayf("%s form a cycle: each must precede the next, and the last the first", plural.List(names, "and"))
	}
}

// asFact returns the edge whose sentence was told last.
func (p *proof) asFact(e graph.Edge) fact.Dependency {
	d := fact.Dependency{Op: int(p.txns[e.From].End), Type: labelNames[e.Label]}
	if e.Label < cycles.Process {
		d.Key, d.Write = fact.Text(p.keys[p.mops[p.write].key]), p.appended(p.write)
	}
	return d
}

// tellStale explains a read of a list that lacks an element known before it began, and reports
// whether the cycle is such a one.
func (p *proof) tellStale(cycle []graph.Edge) bool {
	n := len(cycle)
	missed, before := cycle[n-1], cycle[n-2]
	if !p.lists || missed.Label != cycles.RW || before.Label < cycles.Process {
		return false
	}
	read, write := p.missedAppend(missed)
	verb := "appended"
	if n > 2 {
		seen := cycle[0]
		shows := func(m int32) bool { return p.mops[m].is(isOrdered) && p.mops[m].pos >= p.mops[write].pos }
		if n > 3 || seen.Label != cycles.WR || seen.Why != missed.Why || !slices.ContainsFunc(p.mopsOf(seen.To, seen.Why), shows) {
			return false
		}
		verb = "read"
	}
	p.facts.Add(fact.Missing.Is(p.appended(write)))
	p.sayf("%s did not read %s, although %s had %s it before %[1]s began", p.op(read), p.value(write), p.txn(before.From), verb)
	return true
}

// dependency returns the sentence for an edge that the history shows.
func (p *proof) dependency(e graph.Edge) string {
	switch {
	case e.Label == cycles.Process:
		return fmt.Sprintf("process %s ran %s before %s", p.txns[e.From].Process, p.txn(e.From), p.txn(e.To))
	case e.Label == cycles.Realtime:
		gap := ""
		if d := (p.h.Time(int(p.txns[e.To].Begin)) - p.h.Time(int(p.txns[e.From].End))).Duration(); d >= time.Microsecond {
			gap = d.Round(time.Microsecond).String() + " "
		}
		return fmt.Sprintf("%s completed %sbefore %s began", p.txn(e.From), gap, p.txn(e.To))
	case e.Label == cycles.WR:
		reads := p.mopsOf(e.To, e.Why)
		read := reads[slices.IndexFunc(reads, func(m int32) bool { return p.writerOf(m) == e.From })]
		write := p.mops[read].link
		p.write = write
		return fmt.Sprintf("%s %s %s to %s before %s read it", p.op(write), p.wrote(), p.value(write), p.key(write), p.op(read))
	case !p.lists:
		return p.registerDependency(e)
	case e.Label == cycles.RW:
		return p.missed(p.missedAppend(e))
	}
	earlier := p.firstAppend(e.From, e.Why, 0)
	later := p.firstAppend(e.To, e.Why, p.mops[earlier].pos)
	p.write = later
	shows := "them in this order"
	if p.mops[later].pos == unobserved {
		shows = p.value(earlier) + " without " + p.value(later)
	}
	return fmt.Sprintf("%s appended %s to %s before %s appended %s, since %s read %s",
		p.op(earlier), p.value(earlier), p.key(earlier), p.op(later), p.value(later), p.op(p.witness(earlier, later)), shows)
}

// firstAppend returns a transaction's first element of a list after the position pos.
func (t *table) firstAppend(txn, key, pos int32) int32 {
	first := int32(none)
	for _, m := range t.mopsOf(txn, key) {
		if w := &t.mops[m]; w.is(isWrite) && w.pos > pos && (first == none || w.pos < t.mops[first].pos) {
			first = m
		}
	}
	return first
}

// missedAppend returns the read and the append of an anti-dependency.
func (t *table) missedAppend(e graph.Edge) (read, write int32) {
	read = none
	for _, m := range t.mopsOf(e.From, e.Why) {
		if r := &t.mops[m]; r.is(isVersioned) && (read == none || r.pos < t.mops[read].pos) {
			read = m
		}
	}
	return read, t.firstAppend(e.To, e.Why, t.mops[read].pos)
}

// missed returns the sentence for a read of a version before that of a write.
func (p *proof) missed(read, write int32) string {
	p.write = write
	if p.lists {
		return fmt.Sprintf("%s read %s without %s, so before %s appended that", p.op(read), p.key(read), p.value(write), p.op(write))
	}
	if p.mops[read].link == initial {
		return fmt.Sprintf("%s read the initial value of %s, so before %s wrote %s", p.op(read), p.key(read), p.op(write), p.value(write))
	}
	return fmt.Sprintf("%s read %s from %s before %s wrote %s", p.op(read), p.value(read), p.key(read), p.op(write), p.value(write))
}

// overwritten returns the sentence for a write that precedes a read of another value.
func (p *proof) overwritten(write, read int32) string {
	source := p.mops[read].link
	p.write = source
	return fmt.Sprintf("%s wrote %s to %s before %s wrote %s, since %[1]s precedes %[6]s, which read %[5]s",
		p.op(write), p.value(write), p.key(write), p.op(source), p.value(source), p.op(read))
}

// registerDependency returns the sentence for an edge of WW or RW from a known order of values.
func (p *proof) registerDependency(e graph.Edge) string {
	later := p.lastWrite(e.To, e.Why)
	p.write = later
	for _, m := range p.mopsOf(e.From, e.Why) {
		if e.Label == cycles.WW && !p.mops[m].is(isLast) || e.Label == cycles.RW && !p.mops[m].is(isVersioned) {
			continue
		}
		if p.mops[m].link == initial {
			return p.missed(m, later)
		}
		for _, o := range p.after(p.version(m)) {
			switch {
			case o.later != later:
			case e.Label == cycles.RW:
				return p.missed(m, later) + ", since " + p.reason(o)
			default:
				return fmt.Sprintf("%s wrote %s to %s before %s wrote %s, since %s", p.op(m), p.value(m), p.key(m), p.op(later), p.value(later), p.reason(o))
			}
		}
	}
	panic(fmt.Sprintf("no order of values explains the edge %+v", e))
}

// reason returns why one value of a register precedes another.
func (p *proof) reason(o order) string {
	did := func(m int32) string {
		if p.mops[m].is(isWrite) {
			return "wrote " + p.value(m)
		}
		return "read " + p.value(m)
	}
	var s string
	switch o.source {
	case readThenWrote:
		return fmt.Sprintf("%s %s and then %s", p.op(o.a), did(o.a), did(o.b))
	case wfrKeys:
		s = fmt.Sprintf("%s %s and then %s", p.op(o.a), did(o.a), did(o.b))
	case sequentialKeys:
		s = fmt.Sprintf("process %s %s in %s, and later %s in %s", p.txnOf(o.a).Process, did(o.a), p.op(o.a), did(o.b), p.op(o.b))
	case linearizableKeys:
		s = fmt.Sprintf("%s %s and completed before %s began, which %s", p.op(o.a), did(o.a), p.op(o.b), did(o.b))
	default:
		s = fmt.Sprintf("the database ordered %s, which %s, before %s, which %s", p.op(o.a), did(o.a), p.op(o.b), did(o.b))
	}
	return s + " (" + o.source.String() + ")"
}

// cyclicVersions explains orders of a register's values that form a cycle.
func (p *proof) cyclicVersions(cycle []order) {
	if o := cycle[0]; o.later == initial {
		p.sayf("the initial value came back: %s", p.reason(o))
		return
	}
	var values []string
	for _, o := range cycle {
		values = append(values, p.value(o.earlier))
		p.step(fmt.Sprintf("%s precedes %s, since %s", p.value(o.earlier), p.value(o.later), p.reason(o)))
	}
	p.sayf("the values %s fit no order: each must precede the next, and the last the first", bracket(values))
}
