package linear

import (
	"fmt"
	"iter"
	"slices"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// decideRegister decides in n log n time whether the reads, writes and cas on a register are
// linearizable, if no value was written twice. The initial value counts as written.
//
// A cas replaces the value that it expects, so calls form chains: a write, the reads of
// its value, the cas that replaces it, the reads of the new value, and so on. No call of
// another chain can take effect between those of a chain. Within a chain, no call may end
// before a call of an earlier link begins.
//
// Let f be the first end and s the last begin of a chain's calls. If f < s, the chain's
// values are current from f to s: a forward zone. Otherwise they are current at some
// moment between s and f: a backward zone. The chains can be put in order if and only if
// no two forward zones overlap and no backward zone lies inside a forward one.
//
// This is the algorithm of Gibbons and Korach ("Testing shared memories", SIAM Journal on
// Computing 26(4), 1997), extended in two ways. Their clusters have one value, chains
// have several. And calls of unknown outcome count only if a call of known outcome
// depends on them.
//
// Two kinds of calls are left out: a cas that failed because it found another value, and the
// reads and writes of a value that was written twice. An order of all calls stays legal without
// them, so a violation among the others is proven. If there is none, fits is false.
func decideRegister(part []span[RegisterCall], initial string) (d decision, fits bool) {
	c := chainer{part: part, x: indexRegister(part, initial)}
	applies, complete := true, true
	for i := range part {
		s := &part[i]
		if _, finds := s.call.finds(); finds && !s.open() && c.x.writers[c.x.found[i]] == 0 {
			c.unwritten(int32(i))
			return decision{found: c.found}, true
		}
		if c.leftOut(i) {
			complete = false
			applies = applies && s.call.kind != registerCAS
		}
	}
	if applies && c.depend() && c.link() && c.walk() && c.order() && complete {
		return decision{order: c.linearization()}, true
	}
	if c.found == nil {
		c.mismatches()
	}
	return decision{found: c.found}, c.found != nil
}

const origin = -1 // index of the imaginary write that created the initial value

// chainer is the state of decideRegister. Its int32 numbers are indices of calls in
// the field part, or the constant origin, which stands for the creation of the initial
// value. An update is a write or a cas.
type chainer struct {
	part    []span[RegisterCall]
	x       registerIndex
	proof   []int32  // for an update that certainly took effect: 1 + a call that proves it; otherwise 0
	updates int      // number of updates that certainly took effect
	first   []int32  // for each update: first reader of its value; update i is at index i+1
	more    []int32  // for each reader: next reader of the same value
	next    []int32  // for each update: the cas that replaced its value; update i is at index i+1
	zones   []zone   // zone of each chain
	sorted  []uint64 // indices of zones in the low half, sorted by their begins in the high half
	found   *witness // proof that the calls are not linearizable, or nil
}

// zone is the time in which the values of a chain were current. A chain is a write, the
// cas that build on its value, and the reads of their values.
type zone struct {
	f, s int   // first end and last begin among the chain's calls
	head int32 // write with which the chain begins, or origin
	fOp  int32 // call that ended first; origin if the chain begins with the initial value
	sOp  int32 // call that began last
}

// forward reports whether the values were current from the first end to the last begin.
// Otherwise they were current at a moment between.
func (z zone) forward() bool { return z.f < z.s }

// leftOut reports whether call i is a failed cas, or finds or writes a value that was written twice.
func (c *chainer) leftOut(i int) bool {
	switch c.part[i].call.kind {
	case registerMismatch:
		return true
	case registerRead:
		return c.x.writers[c.x.found[i]] > 1
	case registerWrite:
		return c.x.writers[c.x.wrote[i]] > 1
	}
	return c.x.writers[c.x.found[i]] > 1 || c.x.writers[c.x.wrote[i]] > 1
}

// source returns the update that created the value which call i found, or origin.
func (c *chainer) source(i int32) int32 { return c.x.writer[c.x.found[i]] }

// depend finds the updates that certainly took effect. These are the successful ones, and
// those of unknown outcome whose value a successful read returned. If a cas certainly
// took effect, so did the update whose value it expected. The result is false if such a cas
// expected a value that nobody wrote: a violation.
func (c *chainer) depend() bool {
	c.proof = make([]int32, len(c.part))
	for i := range c.part {
		if c.part[i].open() || c.leftOut(i) {
			continue
		}
		u, by := int32(i), int32(i)
		if c.part[i].call.kind == registerRead {
			u = c.source(u)
		}
		for u != origin && c.proof[u] == 0 {
			c.proof[u] = by + 1
			if c.updates++; c.part[u].call.kind != registerCAS {
				break
			}
			if c.x.writers[c.x.found[u]] == 0 {
				return c.unwritten(u)
			}
			u, by = c.source(u), u
		}
	}
	return true
}

// link finds the reads of each update's value, and the cas that replaced the value. It
// returns false if two cas replaced the same value: a violation.
func (c *chainer) link() bool {
	n := len(c.part)
	all := slices.Repeat([]int32{origin}, 3*n+2)
	c.first, c.next, c.more = all[:n+1], all[n+1:2*n+2], all[2*n+2:]
	for i := int32(n - 1); i >= 0; i-- {
		if c.part[i].call.kind == registerRead && !c.leftOut(int(i)) {
			from := c.source(i)
			c.more[i], c.first[from+1] = c.first[from+1], i
		}
	}
	for i := range int32(n) {
		if c.proof[i] == 0 || c.part[i].call.kind != registerCAS {
			continue
		}
		from := c.source(i)
		if other := c.next[from+1]; other != origin {
			old := c.part[i].call.old
			c.fail(fmt.Sprintf("%s and %s, but only one of them can have found %s", c.describe(other), c.describe(i), old), from, other, i)
			c.found.facts.Add(fact.Contested.Is(fact.Text(old)))
			return false
		}
		c.next[from+1] = i
	}
	return true
}

// links returns the updates of the chain that begins with head, in their order.
func (c *chainer) links(head int32) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for u := head; yield(u) && c.next[u+1] != origin; {
			u = c.next[u+1]
		}
	}
}

// walk follows every chain: a write, the reads of its value, the cas that replaces it,
// and so on. For each it computes the time in which its values were current. It returns
// false if a chain contradicts the order of time, or if some cas build on each other in a
// cycle.
func (c *chainer) walk() bool {
	visited := 0
	c.zones = make([]zone, 0, c.updates+1)
	for head := int32(origin); head < int32(len(c.part)); head++ {
		if head != origin && (c.proof[head] == 0 || c.part[head].call.kind != registerWrite) {
			continue
		}
		z := zone{head: head, f: never, s: -1, fOp: origin, sOp: origin}
		if head == origin {
			z.f = -1
		}
		for u := range c.links(head) {
			if u != origin {
				if visited++; !c.add(&z, u, z.s, z.sOp) {
					return false
				}
			}
			latest, latestOp := z.s, z.sOp
			for r := c.first[u+1]; r != origin; r = c.more[r] {
				if !c.add(&z, r, latest, latestOp) {
					return false
				}
			}
		}
		c.zones = append(c.zones, z)
	}
	return visited == c.updates || c.cycle()
}

// add adds call i to the zone z, the time in which the values of a chain were current. Of
// the chain's calls that must come before i, latestOp began last, at the op with index
// latest. If i ended before that, the calls contradict the order of time, and add returns
// false.
func (c *chainer) add(z *zone, i int32, latest int, latestOp int32) bool {
	s := &c.part[i]
	if s.end < latest {
		return c.fail(fmt.Sprintf("%s, but ended before %s began, which must come first", c.describe(i), c.name(latestOp)), latestOp, i)
	}
	if s.end < z.f {
		z.f, z.fOp = s.end, i
	}
	if s.begin > z.s {
		z.s, z.sOp = s.begin, i
	}
	return true
}

// order looks for two chains of which neither can come first, and returns false if it finds
// some. If there are several such pairs, it reports an early one.
func (c *chainer) order() bool {
	c.sorted = make([]uint64, len(c.zones))
	for i, z := range c.zones {
		c.sorted[i] = uint64(min(z.f, z.s)+1)<<32 | uint64(i)
	}
	slices.Sort(c.sorted)
	best := never
	var a, b zone
	until := zone{f: -1, s: -1} // the forward zone so far that ends last
	for _, i := range c.sorted {
		z := c.zones[uint32(i)]
		if last := max(z.s, until.s); z.f < until.s && last < best {
			best, a, b = last, until, z
		}
		if z.forward() && z.s > until.s {
			until = z
		}
	}
	if best != never {
		c.conflict(a, b)
	}
	return best == never
}

// linearization returns the calls of all chains, in the order in which their zones begin.
func (c *chainer) linearization() []int32 {
	order := make([]int32, 0, len(c.part))
	for _, i := range c.sorted {
		for u := range c.links(c.zones[uint32(i)].head) {
			if u != origin {
				order = append(order, u)
			}
			for r := c.first[u+1]; r != origin; r = c.more[r] {
				order = append(order, r)
			}
		}
	}
	return order
}
