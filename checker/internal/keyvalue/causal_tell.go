package keyvalue

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/base/plural"
)

// tellCausalCycle explains a chain from a read to its own source.
func (p *proof) tellCausalCycle(path []int32) {
	read, write := path[0], path[len(path)-1]
	p.about(read)
	p.chain(path)
	p.stepf("however, %s returned the value of %s: an effect precedes its cause", p.op(read), p.op(write))
	p.draw(write, read, "read by")
	if len(path) == 2 {
		p.sayf("%s, but wrote that value itself only later (%s)", p.event(read), p.op(write))
		return
	}
	p.sayf("%s, but the write of that value (%s) depends on this very read", p.event(read), p.op(write))
}

// tellStaleRead explains a read that has missed a write in its causal past.
func (p *proof) tellStaleRead(read int32) {
	path, at := p.stalePath(read)
	missed, seen := path[at], path[len(path)-2]
	p.about(read)
	p.chain(path[:at+1])
	old := "the initial value"
	if at > 0 {
		p.stepf("so the write of %s replaced that of %s", p.written(missed), p.written(path[0]))
		p.draw(path[0], read, "read by")
		old = "an overwritten value"
	}
	p.chain(path[at:])
	p.stepf("so the write of %s precedes %s, which must not return %s any more", p.written(missed), p.op(read), p.valueName(read))
	switch {
	case seen == missed:
		p.sayf("%s, %s, although it had itself written %s", p.event(read), old, p.written(missed))
	case p.ops[seen].source == missed:
		p.sayf("%s, %s, although it had already %s, which is newer", p.event(read), old, p.did(seen))
	default:
		p.sayf("%s, %s, although it had already %s, which depends on the write of %s", p.event(read), old, p.did(seen), p.written(missed))
	}
}

// tellDisagreement explains a cycle of conflicts.
func (p *proof) tellDisagreement(cycle []precedence) {
	var reads []int32
	for i, reason := range cycle {
		older, newer := reason.older(), cycle[(i+1)%len(cycle)].older()
		p.chain(reason.path)
		end := ""
		if i == len(cycle)-1 {
			end = ": a contradiction"
		}
		if !reason.conflict {
			p.stepf("so the write of %s is older than that of %s%s", p.written(older), p.written(newer), end)
			continue
		}
		reads = append(reads, reason.last())
		p.stepf("so the write of %s is older than that of %s, which %s returned instead%s", p.written(older), p.written(newer), p.op(reason.last()), end)
		p.draw(newer, reason.last(), "read by")
		p.draw(older, newer, "older than")
	}
	p.about(reads[0])
	if len(cycle) == 2 && len(reads) == 2 {
		p.sayOpposite(reads[0], reads[1])
		return
	}
	p.sayf("no single order of concurrent writes explains the reads of %s", p.several(reads))
}

// sayOpposite sets the headline for two reads that order two writes in opposite ways.
func (p *proof) sayOpposite(a, b int32) {
	first, second := min(p.ops[a].source, p.ops[b].source), max(p.ops[a].source, p.ops[b].source)
	subject := fmt.Sprintf("%s and %s disagree on the order of two concurrent writes: both", p.who(a), p.who(b))
	if p.ops[a].session == p.ops[b].session {
		subject = p.who(a) + " saw two concurrent writes in both orders: it"
	}
	p.sayf("%s knew of %s and %s, but %s read %s and %s read %s",
		subject, p.written(first), p.written(second), p.op(a), p.valueName(a), p.op(b), p.valueName(b))
}

// written returns the key and value of an operation, with its name: "x = 1 (op 3)".
func (p *proof) written(i int32) string { return fmt.Sprintf("%s (%s)", p.assignment(i), p.op(i)) }

// several returns a list of operations, of which it names the first four.
func (p *proof) several(ops []int32) string {
	const named = 4
	var names []string
	for _, i := range slices.Sorted(slices.Values(ops))[:min(len(ops), named)] {
		names = append(names, p.written(i))
	}
	if len(ops) > named {
		names = append(names, fmt.Sprintf("%d more", len(ops)-named))
	}
	return plural.List(names, "and")
}
