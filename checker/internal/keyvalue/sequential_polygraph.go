package keyvalue

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/checker/internal/polygraph"
	"github.com/torture-harness/torture/internal/base/plural"
)

// polygraph returns sequential consistency as the serializability of transactions with one call
// each, in the order of their sessions. A transaction has the number of its access.op. Reads
// with several possible sources are left out, and so are writes that may not have happened.
func (c *check) polygraph(calls []access) polygraph.Problem {
	p := polygraph.Problem{Level: polygraph.Serializable, Txns: len(c.ops), Known: new(graph.Graph), Hint: c.likelyTimes(), Budget: c.searchBudget()}
	var sessions graph.Builder
	sessions.Reset(len(c.ops))
	for _, a := range calls {
		o := &c.ops[a.op]
		v := &c.values[o.value]
		observed := v.source() == a.op && v.reader != none
		if o.unsure && !observed {
			continue
		}
		if prev := c.prevCall(a); prev != none {
			sessions.Add(prev, a.op, cycles.Process, none)
		}
		switch source := c.ops[c.firstHalf(a.op)].source; {
		case source >= 0:
			p.Reads = append(p.Reads, polygraph.Read{Txn: a.op, Key: o.key, Writer: source})
		case source == fromInitial:
			p.Reads = append(p.Reads, polygraph.Read{Txn: a.op, Key: o.key, Writer: polygraph.Initial})
		}
		if o.write {
			p.Writes = append(p.Writes, polygraph.Write{Txn: a.op, Key: o.key})
		}
	}
	sessions.Build(p.Known)
	return p
}

// likelyTimes returns for each operation the index in the history by which it has probably taken
// effect. That is its completion, unless a read returned its value earlier. A write of unknown
// outcome has only its readers to go by.
func (t *table) likelyTimes() []int32 {
	times := make([]int32, len(t.ops))
	for i, o := range t.ops {
		times[i] = o.end
		if o.unsure {
			times[i] = int32(t.h.Len())
		}
	}
	for _, o := range t.ops {
		if o.source >= 0 {
			times[o.source] = min(times[o.source], o.end)
		}
	}
	return times
}

// refuteWriteOrders explains a refutation by the package polygraph.
func (p *proof) refuteWriteOrders(r polygraph.Result) {
	var reads []int32
	for _, i := range r.Core {
		read := p.firstHalf(i)
		source := p.ops[read].source
		if _, inCore := slices.BinarySearch(r.Core, source); inCore || source == fromInitial {
			reads = append(reads, read)
		}
	}
	p.casAsWrite = true // for those whose read the refutation does not use
	p.needs(slices.Concat(r.Core, reads)...)
	p.sayNoOrder(reads)
	if r.Proof == nil {
		p.stepf("each order of the writes among these %s leads to a cycle, in too many cases to list", plural.Count(len(r.Core), "call"))
		return
	}
	p.refute(r.Proof)
	p.hops = nil // they are no chain from cause to effect without the other dependencies
}

// sayNoOrder sets the headline for reads that no order explains. It names the last ones.
func (p *proof) sayNoOrder(reads []int32) {
	const most = 4
	var phrases []string
	for _, read := range reads[max(0, len(reads)-most):] {
		phrases = append(phrases, p.event(read))
	}
	list := plural.List(phrases, "and")
	if len(reads) > most {
		list += ", together with " + plural.Count(len(reads)-most, "earlier read")
	}
	p.sayf("no single order of all calls explains that %s", list)
}

// refute adds the sentences of a cycle, or those of both orders of two writes.
func (p *proof) refute(r *polygraph.Proof) {
	if len(r.Cases) == 0 {
		p.dependencies(r.Cycle)
		p.concludef("so %s would precede itself", p.op(r.Cycle[0].From))
		return
	}
	wrong, rest := r.Cases[0], r.Cases[1]
	if n := len(rest.Proof.Cycle); n > 0 && n < len(wrong.Proof.Cycle) {
		wrong, rest = rest, wrong
	}
	if !p.deriveOpposite(wrong) {
		p.concludef("suppose that %s precedes %s", p.theWrite(wrong.Earlier), p.theWrite(wrong.Later))
		p.refute(wrong.Proof)
		p.concludef("so instead %s precedes %s", p.theWrite(wrong.Later), p.theWrite(wrong.Earlier))
	}
	p.refute(rest.Proof)
}

// deriveOpposite tells a case with a single cycle as a direct argument for the other order, and
// reports whether it could. Without the assumed edge, the cycle is a path from the supposedly
// later write to the earlier one, or to a read of it.
func (p *proof) deriveOpposite(wrong polygraph.Case) bool {
	cycle := wrong.Proof.Cycle
	at := slices.IndexFunc(cycle, func(s polygraph.Step) bool {
		overwrites := s.Label == cycles.WW && s.From == wrong.Earlier || s.Label == cycles.RW && s.Writer == wrong.Earlier
		return !s.Known && s.To == wrong.Later && overwrites
	})
	if at < 0 {
		return false
	}
	p.dependencies(slices.Concat(cycle[at+1:], cycle[:at]))
	reason := ""
	if cycle[at].Label == cycles.RW {
		reason = ", which " + p.op(cycle[at].From) + " still found"
	}
	p.concludef("so %s precedes %s%s", p.theWrite(wrong.Later), p.theWrite(wrong.Earlier), reason)
	return true
}

// concludef adds a sentence, even if an earlier case has it.
func (p *proof) concludef(format string, args ...any) {
	p.steps = append(p.steps, fmt.Sprintf(format, args...))
}

// dependencies adds a sentence for each edge of a path, even if an earlier case has it.
func (p *proof) dependencies(path []polygraph.Step) {
	told := p.steps
	p.steps = nil
	for _, step := range path {
		p.dependency(step)
	}
	p.steps = slices.Concat(told, p.steps)
}

// theWrite returns a write as a noun: "the write of x = 1 (op 3)".
func (p *proof) theWrite(i int32) string { return "the write of " + p.written(i) }

// dependency adds the sentence for one edge of a cycle.
func (p *proof) dependency(s polygraph.Step) {
	switch {
	case s.Known:
		p.hop(s.From, s.To)
	case s.Label == cycles.WR:
		p.hop(s.From, p.firstHalf(s.To))
	case s.Label == cycles.WW:
		p.stepf("by the order above, %s precedes %s", p.theWrite(s.From), p.theWrite(s.To))
		p.draw(s.From, s.To, "overwritten by")
	default:
		p.antiDependency(p.firstHalf(s.From), s.To)
	}
}

// antiDependency adds the sentence for a read that precedes a write, since it returned an older value.
func (p *proof) antiDependency(read, write int32) {
	switch source := p.ops[read].source; source {
	case fromInitial:
		p.stepf("%s, the initial value, so it read before %s", p.event(read), p.event(write))
	case p.ops[p.firstHalf(write)].source:
		p.stepf("%s, so it read before %s in place of that value", p.event(read), p.event(write))
	default:
		p.stepf("%s, so by the order above it read before %s", p.event(read), p.event(write))
	}
	p.draw(read, write, "read before")
}
