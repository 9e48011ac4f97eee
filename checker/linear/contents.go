package linear

import (
	"fmt"
	"slices"
	"sort"

	"github.com/torture-harness/torture/internal/base/plural"
)

// contents are the calls on a queue or stack with distinct elements, matched by element.
type contents struct {
	container
	part    []span[ObjectCall]
	stays   []stay // in the order in which their puts began
	empties []int  // takes that found no element
	unknown []int  // takes of unknown outcome, in the order in which they began
	// missing are the stays whose element no take returned, in the order in which their puts ended.
	missing []int32
}

// stay is the time of one element in a container. The element is surely inside from putEnd to
// takeBegin. That interval is the core of the stay.
type stay struct {
	element            string
	put, take          int // indices of the calls, or noCall
	putBegin, putEnd   int // negative for an initial element
	takeBegin, takeEnd int // never if there is no take
}

// returned reports whether a take of known outcome returned the element.
func (s *stay) returned() bool { return s.takeEnd != never }

// hasCore reports whether the put ended before the take began.
func (s *stay) hasCore() bool { return s.putEnd < s.takeBegin }

// match pairs puts with takes. It reports an element that is taken twice, or before it is
// put. fits is false if an element is put twice, or is null, the answer for "empty".
//
// A put of unknown outcome whose element no take returned is left out: that can only help.
func (c *contents) match(init []string) (d decision, fits bool) {
	for i, e := range init {
		c.stays = append(c.stays, stay{e, noCall, noCall, i - len(init), i - len(init), never, never})
	}
	for i := range c.part {
		if s := &c.part[i]; s.call.f == c.put {
			c.stays = append(c.stays, stay{s.call.arg, i, noCall, s.begin, s.end, never, never})
		}
	}
	byElement := make(map[string]*stay, len(c.stays))
	for i := range c.stays {
		byElement[c.stays[i].element] = &c.stays[i]
	}
	if len(byElement) < len(c.stays) || byElement["null"] != nil {
		return d, false
	}
	for i := range c.part {
		switch s := &c.part[i]; {
		case s.call.f == c.put:
		case s.open():
			c.unknown = append(c.unknown, i)
		case s.call.result == "null":
			c.empties = append(c.empties, i)
		default:
			v := byElement[s.call.result]
			switch {
			case v == nil:
				return d, false
			case s.end < v.putBegin:
				return violation(fmt.Sprintf("%s %s %s before op %d began to %s it", caller(*s), c.took, v.element, c.op(v.put), c.put), i, v.put), true
			case v.take != noCall:
				return violation(fmt.Sprintf("%s %s %s, and so did %s, but it was %s only once", caller(*s), c.took, v.element, caller(c.part[v.take]), c.given), i, v.take, v.put), true
			}
			v.take, v.takeBegin, v.takeEnd = i, s.begin, s.end
		}
	}
	c.stays = slices.DeleteFunc(c.stays, func(s stay) bool { return s.putEnd == never && !s.returned() })
	c.missing = sortedBy(len(c.stays), func(i int) (int, bool) { return c.stays[i].putEnd, !c.stays[i].returned() })
	c.assign(c.missing)
	return d, true
}

// assign lets the takes of unknown outcome remove the given elements, the earliest take the
// first element. The elements left over stay for ever.
//
// The order of c.missing is the best for a queue: an older element must leave no later than a
// younger one. It also minimises the union of the cores.
func (c *contents) assign(missing []int32) {
	for k, i := range missing {
		s := &c.stays[i]
		s.take, s.takeBegin = noCall, never
		if k < len(c.unknown) {
			s.take, s.takeBegin = c.unknown[k], c.part[c.unknown[k]].begin
		}
	}
}

// op returns the index that identifies a call in reports.
func (c *contents) op(call int) int { return c.part[call].op() }

// cores returns the stays that have a core, in the order in which the cores begin.
func (c *contents) cores() []int32 {
	return sortedBy(len(c.stays), func(i int) (int, bool) { return c.stays[i].putEnd, c.stays[i].hasCore() })
}

// period is an open interval of time.
type period struct{ from, to int }

// occupied is a union of cores: disjoint periods in which a container is surely not empty.
type occupied []period

// union returns the union of the given cores.
func (c *contents) union(cores []int32) (all occupied) {
	for _, i := range cores {
		if s, n := &c.stays[i], len(all); n > 0 && s.putEnd < all[n-1].to {
			all[n-1].to = max(all[n-1].to, s.takeBegin)
		} else {
			all = append(all, period{s.putEnd, s.takeBegin})
		}
	}
	return all
}

// around returns the period that contains t, or else the period from t to t.
func (o occupied) around(t int) period {
	if i := sort.Search(len(o), func(i int) bool { return o[i].to > t }); i < len(o) && o[i].from < t {
		return o[i]
	}
	return period{t, t}
}

// vacancies returns for each of c.empties the first time at which the container may be empty.
// If there is no such time for one of them, it returns the violation.
func (c *contents) vacancies(cores []int32) (times []int, d decision) {
	busy := c.union(cores)
	for _, i := range c.empties {
		s := &c.part[i]
		t := busy.around(s.begin).to
		if t > s.end {
			return nil, c.notEmpty(i, c.cover(cores, period{s.begin, s.end}))
		}
		times = append(times, t)
	}
	return times, d
}

// cover returns as few of the cores as possible whose union contains p, in order. The union
// of all of them must contain p.
func (c *contents) cover(cores []int32, p period) (chain []*stay) {
	for k, t := 0, p.from; len(chain) == 0 || t < p.to; t = chain[len(chain)-1].takeBegin {
		best := &c.stays[cores[k]]
		for ; k < len(cores) && c.stays[cores[k]].putEnd <= t; k++ {
			if s := &c.stays[cores[k]]; s.takeBegin > best.takeBegin {
				best = s
			}
		}
		chain = append(chain, best)
	}
	return chain
}

// notEmpty returns the violation that a take found no element, although the chain of cores
// covers it.
func (c *contents) notEmpty(empty int, chain []*stay) decision {
	why := fmt.Sprintf("%s found the %s empty, but ", caller(c.part[empty]), c.noun)
	calls := append([]int{empty}, c.initialTakes()...)
	var steps []string
	for _, s := range chain {
		leaves, more := c.leaves(s, c.part[empty].end)
		calls = append(append(calls, s.put, s.take), more...)
		steps = append(steps, c.entered(s)+", and "+leaves)
	}
	if len(chain) == 1 {
		return violation(why+steps[0], calls...)
	}
	d := violation(fmt.Sprintf("%sat every moment of that call one of %d elements was surely in it", why, len(chain)), calls...)
	d.found.steps = steps
	return d
}

// initialTakes returns the takes of the first initial elements. Without them, the calls of a
// proof would miss those elements.
func (c *contents) initialTakes() (takes []int) {
	for _, s := range c.stays {
		if s.put == noCall && len(takes) < proofCallsMax {
			takes = append(takes, s.take)
		}
	}
	return takes
}

// entered returns a clause about the put of an element: "op 3 had enqueued 7".
func (c *contents) entered(s *stay) string {
	if s.put == noCall {
		return fmt.Sprintf("the %s initially held %s", c.noun, s.element)
	}
	return fmt.Sprintf("op %d had %s %s", c.op(s.put), c.given, s.element)
}

// leaves returns a clause about the late or missing take of an element. Takes of unknown
// outcome that began before the deadline may have removed older elements only. If those are
// few, more has their calls.
func (c *contents) leaves(s *stay, deadline int) (clause string, more []int) {
	if s.returned() {
		return fmt.Sprintf("the %s of %s, op %d, began only later", c.take, s.element, c.op(s.take)), nil
	}
	clause = fmt.Sprintf("no %s returned %s", c.take, s.element)
	older := sort.Search(len(c.missing), func(k int) bool { return c.stays[c.missing[k]].putEnd >= s.putEnd })
	early := min(older, c.unknownBefore(deadline))
	if early == 0 {
		return clause, nil
	}
	if 2*early <= proofCallsMax {
		for _, i := range c.missing[:early] {
			more = append(more, c.stays[i].put, c.stays[i].take)
		}
	}
	return fmt.Sprintf("%s; %s of unknown outcome began in time, but as many older elements are missing too", clause, plural.Count(early, c.take)), more
}

// unknownBefore returns the number of takes of unknown outcome that began at t or earlier.
func (c *contents) unknownBefore(t int) int {
	return sort.Search(len(c.unknown), func(k int) bool { return c.part[c.unknown[k]].begin > t })
}
