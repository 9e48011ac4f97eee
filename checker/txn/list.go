package txn

import (
	"bytes"
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// listScan has what the reads of one list show. An element is the number of its append, or a
// number below initial if nobody appended it.
type listScan struct {
	longest int32   // the read that defines the order
	order   []int32 // its elements
	ends    []int32 // where each ends in its text
	// before and after have, for each length of a read, the last append that it shows and the
	// first that it lacks. They skip failed appends, garbage and repetitions.
	before, after []int32
	first         []int32 // for each position from 1, the first read that reaches it

	strays  map[int32][]int32 // elements of the reads that are no prefix of order
	garbage map[string]int32
	told    map[int32]bool // elements that were reported as garbage or failed
	doubled map[int32]bool // elements that were reported as duplicates
	own     []int32
}

// analyseList infers the order of a list's elements from its longest read.
func (k *keyScan) analyseList(all []int32) {
	l := &k.list
	l.strays, l.garbage, l.told, l.doubled = emptied(l.strays), emptied(l.garbage), emptied(l.told), emptied(l.doubled)
	k.findOrder()
	k.placeReads()
	k.placeAppends()
	for _, r := range k.reads {
		if elements, stray := k.elements(r); stray {
			k.checkStray(r, elements)
		}
	}
	k.eachTxn(all, k.checkListTxn)
	k.checkFinalReads()
	if len(l.doubled) > 0 {
		k.checkAppliedTwice()
	}
}

// eachElement calls f with each element of a list without brackets, and where it ends.
func eachElement(list []byte, f func(text []byte, end int)) {
	for i := 0; i < len(list); {
		end := jsontext.SkipDigits(list, i)
		if end < len(list) && list[end] != ',' {
			end, _ = jsontext.SkipValue(list, i, 0) // a history has only valid JSON
			end = max(end, i+1)
		}
		f(list[i:end], end)
		i = end + 1
	}
}

// isPrefix reports whether the elements of list a are the first ones of b.
func isPrefix(a, b []byte) bool {
	return len(a) == 0 || bytes.HasPrefix(b, a) && (len(a) == len(b) || b[len(a)] == ',')
}

func (k *keyScan) element(text []byte) int32 {
	if w := k.index.find(k.values, text); w != none {
		return w
	}
	e, ok := k.list.garbage[string(text)]
	if !ok {
		e = initial - 1 - int32(len(k.list.garbage))
		k.list.garbage[string(text)] = e
	}
	return e
}

// findOrder finds the read with most elements, the first of those that are equally long.
func (k *keyScan) findOrder() {
	l := &k.list
	choose := func(length func(list []byte) int) {
		most := -1
		for _, r := range k.reads {
			if n := length(k.values[r]); n > most || n == most && k.compareReads(r, l.longest) < 0 {
				most, l.longest = n, r
			}
		}
	}
	choose(func(list []byte) int { return len(list) })
	if slices.ContainsFunc(k.reads, func(r int32) bool { return !isPrefix(k.values[r], k.values[l.longest]) }) {
		choose(func(list []byte) (n int) {
			eachElement(list, func([]byte, int) { n++ })
			return n
		})
	}
	l.order, l.ends = l.order[:0], append(l.ends[:0], 0)
	eachElement(k.values[l.longest], func(text []byte, end int) {
		l.order, l.ends = append(l.order, k.element(text)), append(l.ends, int32(end))
	})
}

// placeReads finds the length of each read. Only reads that are no prefix are parsed.
func (k *keyScan) placeReads() {
	l := &k.list
	l.first = filled(l.first, len(l.order)+2, none)
	earlier := func(at *int32, r int32) {
		if r != none && (*at == none || k.compareReads(r, *at) < 0) {
			*at = r
		}
	}
	for _, r := range k.reads {
		if !isPrefix(k.values[r], k.values[l.longest]) {
			eachElement(k.values[r], func(text []byte, _ int) { l.strays[r] = append(l.strays[r], k.element(text)) })
			k.mops[r].pos = int32(len(l.strays[r]))
			continue
		}
		n, _ := slices.BinarySearch(l.ends, int32(len(k.values[r])))
		k.mops[r].pos, k.mops[r].flags = int32(n), isOrdered
		earlier(&l.first[n], r)
	}
	for n := len(l.order) - 1; n > 0; n-- {
		earlier(&l.first[n], l.first[n+1])
	}
}

// filled returns a slice of n copies of v, in the memory of s if that suffices.
func filled(s []int32, n int, v int32) []int32 {
	s = slices.Grow(s[:0], n)[:n]
	for i := range s {
		s[i] = v
	}
	return s
}

// placeAppends gives each append in the order its position and its successor.
func (k *keyScan) placeAppends() {
	l := &k.list
	l.before, l.after = filled(l.before, len(l.order)+1, initial), filled(l.after, len(l.order)+1, none)
	failed := int32(none) // first failed append since the last successful one
	for i, e := range l.order {
		read := l.first[i+1]
		l.before[i+1] = l.before[i]
		if k.checkElement(read, i, e, e >= 0 && k.mops[e].pos != unobserved); e < 0 || k.mops[e].pos != unobserved {
			continue
		}
		k.mops[e].pos = int32(i + 1)
		switch k.outcome(e) {
		case histories.Fail:
			if failed == none {
				failed = e
			}
			continue
		case histories.OK:
			if dirty := failed; dirty != none {
				k.found("dirty-update", func(p *proof) {
					p.sayf("%s appended %s after %s, whose append failed (%s), as %s shows", p.op(e), p.value(e), p.value(dirty), p.op(dirty), p.op(read))
				}, e, dirty, read)
			}
			failed = none
		}
		if last := l.before[i]; last >= 0 {
			k.mops[last].next = e
		}
		l.before[i+1], l.after[i] = e, e
	}
	for n := len(l.order) - 1; n >= 0; n-- {
		if l.after[n] == none {
			l.after[n] = l.after[n+1]
		}
	}
}

// checkElement checks element e at index i of a read. again means that the read had it before.
func (k *keyScan) checkElement(read int32, i int, e int32, again bool) {
	l := &k.list
	if e >= 0 {
		k.observe(e, read)
	}
	switch {
	case again && !l.doubled[e]:
		l.doubled[e] = true
		k.found("duplicate-elements", func(p *proof) { p.sayf("%s read %s twice", p.op(read), p.value(e)) }, read)
	case e >= 0 && k.outcome(e) != histories.Fail, l.told[e]:
	case e >= 0:
		l.told[e] = true
		k.found("G1a", func(p *proof) {
			p.facts.Add(fact.Revived.Is(p.appended(e)))
			p.sayf("%s read %s, but its append failed (%s)", p.op(read), p.value(e), p.op(e))
		}, e, read)
	default:
		l.told[e] = true
		k.found("garbage-read", func(p *proof) {
			p.sayf("%s read %s, which nobody appended", p.op(read), p.element(read, i))
		}, read)
	}
}

// checkStray checks a read that is no prefix of the longest.
func (k *keyScan) checkStray(read int32, elements []int32) {
	l := &k.list
	i, longest := number.Diverge(elements, l.order), l.longest
	a, b := elements[i], l.order[i]
	k.found("incompatible-order", func(p *proof) {
		p.sayf("%s read %s at position %d, but %s read %s there", p.op(read), p.element(read, i), i+1, p.op(longest), p.element(longest, i))
		p.needs(a, b)
	}, read, longest)
	seen := make(map[int32]bool, len(elements)-i)
	for j := i; j < len(elements); j++ {
		e := elements[j]
		k.checkElement(read, j, e, e >= 0 && (seen[e] || int(k.mops[e].pos) <= i))
		seen[e] = true
	}
	for _, e := range elements[:i] {
		if e >= 0 {
			k.observe(e, read)
		}
	}
}

// elements returns the elements of a read. stray reports whether they contradict the order.
func (k *keyScan) elements(read int32) (elements []int32, stray bool) {
	if !k.mops[read].is(isOrdered) {
		return k.list.strays[read], true
	}
	return k.list.order[:k.mops[read].pos], false
}

// shows reports whether a read has the element of an append.
func (k *keyScan) shows(read, write int32) bool {
	if elements, stray := k.elements(read); stray {
		return slices.Contains(elements, write)
	}
	return k.mops[write].pos <= k.mops[read].pos
}
