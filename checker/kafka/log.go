package kafka

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// commit finds the messages that committed calls polled. Such a poll proves that a transaction of
// unknown outcome committed, whose own polls then count too. Successful calls come first, so a
// chain of proofs is as short as possible.
func (a *analysis) commit() {
	var round []int32
	for n, c := range a.calls {
		if c.outcome == histories.OK {
			round = append(round, int32(n))
		}
	}
	for len(round) > 0 {
		var proven []int32
		for _, n := range round {
			for i := a.calls[n].items.from; i < a.calls[n].items.to; i++ {
				it := a.items[i]
				m := &a.messages[it.message]
				if it.send || m.poll != none {
					continue
				}
				m.poll = i
				if sender := a.sender(it.message); sender != nil && sender.outcome == histories.Info && sender.proof == none {
					sender.proof, proven = i, append(proven, a.items[m.send].call)
				}
			}
		}
		slices.Sort(proven)
		round = proven
	}
}

// sender returns the call that sent the message m, or nil.
func (a *analysis) sender(m int32) *call {
	if send := a.messages[m].send; send != none {
		return &a.calls[a.items[send].call]
	}
	return nil
}

func (c *call) committed() bool { return c.outcome == histories.OK || c.proof != none }

// logged reports whether an item tells where its message is in the log. Polls do so even if
// their transaction aborts, since a consumer must see committed messages only.
func (a *analysis) logged(it item) bool {
	return it.offset != none && (!it.send || a.calls[it.call].committed())
}

// buildLogs orders the messages of each key by their offsets. It reports offsets with
// several messages, and messages with several offsets.
func (a *analysis) buildLogs() {
	type entry struct {
		offset       int64
		key, message int32
		item         int32
	}
	entries := make([]entry, 0, len(a.messages))
	for i, it := range a.items {
		if !a.logged(it) {
			continue
		}
		switch m := &a.messages[it.message]; {
		case m.first == none:
			m.first, m.last = int32(i), int32(i)
		case it.offset == a.items[m.first].offset:
			continue
		case it.offset < a.items[m.first].offset:
			m.first = int32(i)
		case it.offset > a.items[m.last].offset:
			m.last = int32(i)
		}
		entries = append(entries, entry{it.offset, it.key, it.message, int32(i)})
	}
	slices.SortFunc(entries, func(x, y entry) int {
		if x.key != y.key {
			return cmp.Compare(x.key, y.key)
		}
		return cmp.Or(cmp.Compare(x.offset, y.offset), cmp.Compare(x.message, y.message), cmp.Compare(x.item, y.item))
	})
	a.slots = make([]slot, 0, len(entries))
	for i, e := range entries {
		log := &a.keys[e.key].log
		if i == 0 || entries[i-1].key != e.key {
			log.from = int32(len(a.slots))
		}
		if i == 0 || entries[i-1].key != e.key || entries[i-1].offset != e.offset {
			a.slots = append(a.slots, slot{offset: e.offset, item: e.item})
		} else if other := entries[i-1]; other.message != e.message {
			a.slots[len(a.slots)-1].contested = true
			a.report("inconsistent-offsets", e.key, a.witness(other.item, e.item), func() string {
				return fmt.Sprintf("%s, but %s", a.tell(other.item), a.tell(e.item))
			})
		}
		log.to = int32(len(a.slots))
		if m := &a.messages[e.message]; m.slot == none {
			m.slot = log.to - 1
		}
	}
	for _, m := range a.messages {
		if m.first != m.last {
			a.report("duplicate", m.key, a.witness(m.first, m.last), func() string {
				return fmt.Sprintf("%s, and %s", a.tell(m.first), a.tell(m.last))
			})
		}
	}
}

// placed returns the item that tells the offset of item i: i itself if it is logged, and
// otherwise the first one of its message. The result is none if the offset is unknown.
func (a *analysis) placed(i int32) int32 {
	if a.logged(a.items[i]) {
		return i
	}
	return a.messages[a.items[i].message].first
}

// slotOf returns the slot of item i, or none if its offset is unknown.
func (a *analysis) slotOf(i int32) int32 {
	it := a.items[i]
	m := &a.messages[it.message]
	if m.first == m.last || !a.logged(it) {
		return m.slot
	}
	log := a.keys[it.key].log
	n, _ := slices.BinarySearchFunc(a.slots[log.from:log.to], it.offset, func(s slot, offset int64) int { return cmp.Compare(s.offset, offset) })
	return log.from + int32(n)
}

// judgePolled reports polls of messages that nobody sent, that were aborted, or that the
// polling transaction had yet to commit. A message is garbage or aborted only once.
func (a *analysis) judgePolled() {
	garbage := make([]bool, len(a.messages))
	for n, it := range a.items {
		if it.send {
			continue
		}
		i, m := int32(n), &a.messages[it.message]
		switch {
		case m.send == none:
			if !garbage[it.message] {
				garbage[it.message] = true
				a.report("garbage-read", it.key, a.witness(i), func() string { return a.tell(i) + ", which nobody sent" })
			}
		case a.items[m.send].call == it.call:
			a.report("precommitted-read", it.key, a.witness(i), func() string {
				return a.tell(i) + ", which the same transaction sent and had not committed"
			})
		case m.poll == i && a.sender(it.message).outcome == histories.Fail:
			a.report("G1a", it.key, a.witness(i), func() string {
				return fmt.Sprintf("%s, although op %d, which sent it, failed", a.tell(i), a.sender(it.message).op)
			})
		}
	}
}
