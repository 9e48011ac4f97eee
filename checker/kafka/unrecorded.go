package kafka

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/torture-harness/torture/histories"
)

// unrecorded reports whether c may have consumed messages that do not count as polled: its result is
// missing, or its commit is unproven.
func (c *call) unrecorded() bool {
	return c.polls && c.outcome != histories.Fail && (c.blank || !c.committed())
}

// blindSpots knows which messages an unrecorded poll may have returned. Their absence from the other
// polls proves no loss, unless a consumer has stepped over them.
type blindSpots struct {
	*analysis
	polls    []int32         // those without a result, in the order of their invocations
	latest   [][2]int32      // for each prefix of polls: the two that ended last, or none
	returned map[int32]int32 // by the send of a message: a call with an unproven commit that returned it
	passed   [][]stride      // by key: disjoint and ascending
}

// A stride has the first and the last of some offsets, of which a consumer had to get all messages.
type stride struct{ from, to int64 }

func (a *analysis) findBlindSpots() *blindSpots {
	b := &blindSpots{analysis: a, returned: map[int32]int32{}}
	latest := [2]int32{none, none}
	for n := range int32(len(a.calls)) {
		if !a.calls[n].unrecorded() {
			continue
		}
		for _, it := range a.itemsOf(&a.calls[n]) {
			if !it.send {
				b.returned[a.messages[it.message].send] = n
			}
		}
		if !a.calls[n].blank {
			continue
		}
		if b.endOf(n) > b.endOf(latest[0]) {
			latest = [2]int32{n, latest[0]}
		} else if b.endOf(n) > b.endOf(latest[1]) {
			latest[1] = n
		}
		b.polls, b.latest = append(b.polls, n), append(b.latest, latest)
	}
	return b
}

// endOf returns the completion of the call n. It follows all ops if the call is open, and is none for none.
func (b *blindSpots) endOf(n int32) int32 {
	switch {
	case n == none:
		return none
	case b.h.Type(int(b.calls[n].op)) == histories.Invoke:
		return math.MaxInt32
	}
	return b.calls[n].op
}

// taker returns an unrecorded poll that may have returned m before an op, or none.
func (b *blindSpots) taker(m message, before int32) int32 {
	if poll, ok := b.returned[m.send]; ok {
		return poll
	}
	n := sort.Search(len(b.polls), func(i int) bool { return b.calls[b.polls[i]].begin >= before })
	if n == 0 {
		return none
	}
	sender := b.items[m.send].call
	for _, poll := range b.latest[n-1] {
		if poll != sender && b.endOf(poll) > b.calls[sender].begin {
			return poll
		}
	}
	return none
}

// returnedInDoubt reports whether a call with an unproven commit has returned m.
func (b *blindSpots) returnedInDoubt(m message) bool {
	_, ok := b.returned[m.send]
	return ok
}

// hide reports whether an unrecorded poll explains why the item later was polled, and the earlier
// message m was not.
func (b *blindSpots) hide(m message, later int32) bool {
	if b.returnedInDoubt(m) {
		return true
	}
	if b.taker(m, b.calls[b.items[later].call].op) == none {
		return false
	}
	if b.passed == nil {
		b.collectStrides()
	}
	possible := stride{0, b.items[later].offset} // offsets of m
	if m.last != none {
		possible = stride{b.items[m.last].offset, b.items[m.last].offset}
	}
	passed := b.passed[m.key]
	n := sort.Search(len(passed), func(i int) bool { return passed[i].from > possible.from })
	return n == 0 || passed[n-1].to < possible.to
}

// collectStrides sets b.passed. A stride ends at a polled message. It begins at the offset that the poll
// names, or else at the consumer's position, if that is known.
func (b *blindSpots) collectStrides() {
	b.passed = make([][]stride, len(b.keys))
	positions, subscribed := make([]map[int32]int64, b.clients), make([]bool, b.clients)
	for n := range b.calls {
		c := &b.calls[n]
		if c.outcome == histories.Fail {
			continue
		}
		if c.verb != transact {
			subscribed[c.client] = c.verb == subscribe
		}
		mayHaveMoved := c.verb != transact || c.unrecorded() || subscribed[c.client]
		if mayHaveMoved || positions[c.client] == nil {
			positions[c.client] = map[int32]int64{}
		}
		position := positions[c.client]
		if c.seeks && c.outcome == histories.OK {
			for _, k := range b.keysOf(c) {
				position[k] = 0
			}
		}
		for _, it := range b.itemsOf(c) {
			if it.send || it.offset == none || c.unrecorded() {
				continue
			}
			from, known := position[it.key]
			if f := b.fetchOf(it); f != nil {
				from = f.from
			} else if !known {
				from = it.offset
			}
			b.passed[it.key], position[it.key] = append(b.passed[it.key], stride{min(from, it.offset), it.offset}), it.offset
		}
	}
	for k := range b.passed {
		b.passed[k] = joined(b.passed[k])
	}
}

// joined returns the union of strides, ascending.
func joined(strides []stride) (union []stride) {
	slices.SortFunc(strides, func(x, y stride) int { return cmp.Compare(x.from, y.from) })
	for _, s := range strides {
		if last := len(union) - 1; last >= 0 && s.from-1 <= union[last].to {
			union[last].to = max(union[last].to, s.to)
		} else {
			union = append(union, s)
		}
	}
	return union
}
