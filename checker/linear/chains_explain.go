package linear

import (
	"fmt"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// fail records in c.found why the calls are not linearizable: a sentence, and the calls
// that prove it. If the outcome of a call is unknown, fail adds other calls that prove
// its effect. The result is always false, so that callers can return it.
func (c *chainer) fail(why string, spans ...int32) bool {
	w := &witness{why: why}
	has := map[int32]bool{origin: true}
	for _, i := range spans {
		for !has[i] {
			has[i], w.spans = true, append(w.spans, int(i))
			if c.part[i].open() {
				i = c.proof[i] - 1
			}
		}
	}
	c.found = w
	return false
}

// unwritten records that call i found a value that nobody wrote. The result is always false.
func (c *chainer) unwritten(i int32) bool {
	why := c.describe(i) + ", which nobody wrote"
	v, _ := c.part[i].call.finds()
	if c.part[i].call.kind == registerCAS {
		why = c.describe(i) + ", but nobody wrote " + v
	}
	c.fail(why, i)
	c.found.missing = v
	c.found.facts.Add(fact.Unwritten.Is(fact.Text(v)))
	return false
}

// cycle reports a cycle of cas: each expects the value of another one, so none can be the
// first.
func (c *chainer) cycle() bool {
	reached := make([]bool, len(c.part))
	for head := int32(origin); head < int32(len(c.part)); head++ {
		if head == origin || c.part[head].call.kind == registerWrite {
			for u := head; ; u = c.next[u+1] {
				if u != origin {
					reached[u] = true
				}
				if c.next[u+1] == origin {
					break
				}
			}
		}
	}
	for i := range c.part {
		if c.proof[i] == 0 || reached[i] {
			continue
		}
		ring := []int32{int32(i)}
		for u := c.next[i+1]; u != origin && u != int32(i); u = c.next[u+1] {
			ring = append(ring, u)
		}
		return c.fail(fmt.Sprintf("%s, but %s exists only as a result of that: none of the %d cas in this cycle can come first",
			c.describe(int32(i)), c.part[i].call.old, len(ring)), ring...)
	}
	return true
}

// linksMax is the number of links of a chain up to which a proof uses its first and last call.
const linksMax = 4

// narrow returns the zone of a long chain by calls that are close to each other: the last that
// ends by the op with index before, and the first that begins at after or later.
func (c *chainer) narrow(z zone, before, after int) zone {
	links, near := 0, z
	consider := func(i int32) {
		s := &c.part[i]
		if s.end <= before && s.end > near.f {
			near.f, near.fOp = s.end, i
		}
		if s.begin >= after && s.begin < near.s {
			near.s, near.sOp = s.begin, i
		}
	}
	for u := range c.links(z.head) {
		if links++; u != origin {
			consider(u)
		}
		for r := c.first[u+1]; r != origin; r = c.more[r] {
			consider(r)
		}
	}
	if links <= linksMax {
		return z
	}
	return near
}

// conflict reports two chains of which neither can come first. a is forward; b is inside it, or
// overlaps it.
func (c *chainer) conflict(a, b zone) {
	if !b.forward() {
		c.explain(c.narrow(a, b.s-1, b.f+1), b)
		return
	}
	both := max(a.f, b.f)
	if a, b = c.narrow(a, both, both+1), c.narrow(b, both, both+1); b.s > a.s { // tell first of the chain that lasts longer
		a, b = b, a
	}
	c.explain(c.simplest(a, b))
}

// simplest chooses the two chains of calls that prove a violation most simply. a and b
// are chains of which neither can come first. If possible, the second result is a single
// call, which happened between two calls of the first chain. Such a proof reads as "op 5
// read 1, but op 3 wrote 2 after op 1 ended and before op 5 began". If there are several
// such proofs, simplest returns the one that ends first.
func (c *chainer) simplest(a, b zone) (outer, inner zone) {
	outer, inner = a, b
	if !b.forward() {
		return a, b
	}
	for _, pair := range [][2]zone{{a, b}, {b, a}} {
		for _, i := range []int32{pair[1].fOp, pair[1].sOp} {
			around := pair[0]
			if i != origin && c.part[i].begin > around.f && c.part[i].end < around.s && (inner.forward() || around.s < outer.s) {
				outer, inner = around, zone{head: pair[1].head, fOp: i, sOp: i}
			}
		}
	}
	return outer, inner
}

// explain reports two chains of calls of which neither can come first. a and b are the
// times in which their values were current. The reason is that the value of the first
// chain was current both before and after that of the second.
func (c *chainer) explain(a, b zone) {
	spans := []int32{c.lastSource(a), b.head, a.fOp, b.fOp, b.sOp, a.sOp}
	if b.head == origin {
		spans = []int32{c.lastSource(a), a.fOp, b.fOp, b.sOp, a.sOp}
	}
	last := c.describe(a.sOp)
	if call := c.part[a.sOp].call; call.kind == registerCAS {
		last += ", so it found " + call.old
	}
	if from := c.lastSource(a); from != origin && from != a.sOp {
		last += fmt.Sprintf(", written by %s", c.name(from))
	} else if from == origin {
		last += ", the initial value"
	}
	var why string
	switch {
	case !b.forward() && a.fOp == origin:
		why = fmt.Sprintf("%s, but %s before it began", last, c.describe(b.fOp))
	case !b.forward() && b.fOp == b.sOp:
		why = fmt.Sprintf("%s, but %s after %s ended and before %s began", last, c.describe(b.fOp), c.name(a.fOp), c.name(a.sOp))
	case !b.forward():
		why = fmt.Sprintf("%s, but that value had been replaced: %s after %s ended, and %s before %s began",
			last, c.describe(b.sOp), c.name(a.fOp), c.describe(b.fOp), c.name(a.sOp))
	default:
		why = fmt.Sprintf("%s, so its value was current from %s to %s at least; but %s, whose value was current from %s to %s at least: neither value can come first",
			last, c.nameOrBeginning(a.fOp), c.name(a.sOp), c.describe(b.sOp), c.nameOrBeginning(b.fOp), c.name(b.sOp))
	}
	c.fail(why, spans...)
}

// lastSource looks at the call of a chain that began last. If it is a read or cas,
// lastSource returns the write or cas that created the value read or expected. For the
// initial value, that is the constant origin. If the call is a write, lastSource returns
// the call itself.
func (c *chainer) lastSource(z zone) int32 {
	if c.part[z.sOp].call.kind == registerWrite {
		return z.sOp
	}
	return c.source(z.sOp)
}

// name returns the name of a call in sentences: "op 7".
func (c *chainer) name(i int32) string { return fmt.Sprintf("op %d", c.part[i].op()) }

// nameOrBeginning returns the name of a call in sentences: "op 7". For the constant
// origin, which stands for the creation of the initial value, it returns "the beginning".
func (c *chainer) nameOrBeginning(i int32) string {
	if i == origin {
		return "the beginning"
	}
	return c.name(i)
}

// describe returns a text for a call: "op 7 (process 3) read 5".
func (c *chainer) describe(i int32) string {
	s := c.part[i]
	verb := "wrote " + s.call.val
	switch s.call.kind {
	case registerRead:
		verb = "read " + s.call.val
	case registerCAS:
		verb = "replaced " + s.call.old + " with " + s.call.val
	}
	if s.open() {
		verb += fmt.Sprintf(" (never acknowledged, but op %d shows it)", c.part[c.proof[i]-1].op())
	}
	return fmt.Sprintf("op %d (process %s) %s", s.op(), s.process, verb)
}
