package kafka

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/refusal"
)

// measure sets the Stats. The verdict is Vacuous if no message got from a producer to a consumer.
func (a *analysis) measure() {
	sent, acknowledged, polled := 0, 0, 0
	for n, m := range a.messages {
		if sender := a.sender(int32(n)); sender != nil {
			sent++
			if sender.outcome == histories.OK {
				acknowledged++
			}
			if m.poll != none {
				polled++
			}
		}
	}
	a.Stats["keys"], a.Stats["sent"], a.Stats["acknowledged"], a.Stats["polled"] = len(a.keys), sent, acknowledged, polled
	a.Undecided(reason.Independent(a.Stats, refusal.Aborted(a.h)))
	a.stalled().Report(a)
	if polled == 0 {
		a.Vacuous("no successful poll returned a message that was sent")
	}
	a.measureUnseen()
	a.measureLag()
	a.measureRepeats()
}

// stalled returns a Finding if polls have ceased to return new messages.
// A subscriber may have no keys, so its node is not judged by itself.
func (a *analysis) stalled() spread.Finding {
	subscribes := slices.ContainsFunc(a.calls, func(c call) bool { return c.verb == subscribe })
	rest := a.calls
	reached := map[string][]int64{} // by node and key: the offset after the greatest that was polled
	return spread.Drought(a.h, !subscribes, "polls returned nothing new, although sends went on", func(s histories.Span) (part spread.Supply) {
		if len(rest) == 0 || int(rest[0].begin) != s.Begin {
			return 0
		}
		c := &rest[0]
		rest = rest[1:]
		if c.outcome != histories.OK {
			return 0
		}
		next := reached[a.h.Node(s.Begin)]
		if next == nil {
			next = make([]int64, len(a.keys))
			reached[a.h.Node(s.Begin)] = next
		}
		for _, it := range a.itemsOf(c) {
			if it.send {
				part |= spread.Puts
			} else if it.offset == none || it.offset >= next[it.key] {
				next[it.key] = max(next[it.key], it.offset+1)
				part |= spread.Gets
			}
		}
		if c.polls && !c.blank && part&spread.Gets == 0 {
			part |= spread.GetsNothing
		}
		return part
	})
}

// measureUnseen counts the messages that are acknowledged and not yet polled: at the end, and
// at the worst moment.
func (a *analysis) measureUnseen() {
	seen := slices.Repeat([]int32{math.MaxInt32}, len(a.messages)) // the first op that returned each message
	for _, it := range a.items {
		if c := &a.calls[it.call]; !it.send && c.outcome == histories.OK {
			seen[it.message] = min(seen[it.message], c.op)
		}
	}
	change, byKey, unseen := make([]int32, a.h.Len()), make([]int64, len(a.keys)), 0
	for n, m := range a.messages {
		sender := a.sender(int32(n))
		if sender == nil || sender.outcome != histories.OK || seen[n] <= sender.op {
			continue
		}
		change[sender.op]++
		if seen[n] != math.MaxInt32 {
			change[seen[n]]--
		} else {
			unseen++
			byKey[m.key]++
		}
	}
	now, peak := 0, 0
	for _, d := range change {
		now += int(d)
		peak = max(peak, now)
	}
	a.Stats["unseen"], a.Stats["unseen-peak"] = unseen, peak
	if unseen > 0 {
		a.Stats["unseen-by-key"] = a.greatest(byKey, func(n int64) any { return n })
	}
}

// greatest returns the CasesMax greatest positive numbers by the names of their keys.
func (a *analysis) greatest(byKey []int64, show func(int64) any) map[string]any {
	var keys []int
	for k, n := range byKey {
		if n > 0 {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(x, y int) int { return cmp.Or(cmp.Compare(byKey[y], byKey[x]), cmp.Compare(x, y)) })
	named := map[string]any{}
	for _, k := range keys[:min(len(keys), checker.CasesMax)] {
		named[a.keys[k].name] = show(byKey[k])
	}
	return named
}

// cursor is where a consumer is in a key.
type cursor struct {
	next  int32 // the slot after the highest one that it polled
	since int32 // the call that moved it there
}

// measureLag finds the worst real-time lag of each key. The lag of a successful poll is the
// time from when a message beyond the consumer's position was known to exist to the
// invocation of the poll.
//
// The lag grows while a cursor rests. So only the last poll before each move is measured,
// and a poll costs nothing for the keys that it does not return.
func (a *analysis) measureLag() {
	known := a.knownSince()
	worst := make([]int64, len(a.keys))
	cursors, lastPoll := make([]map[int32]cursor, a.clients), slices.Repeat([]int32{none}, a.clients)
	settle := func(client, k int32, at cursor) {
		if poll := lastPoll[client]; poll >= at.since && at.next < a.keys[k].log.to {
			worst[k] = max(worst[k], int64(a.h.Time(int(a.calls[poll].begin))-known[at.next]))
		}
	}
	for n := range a.calls {
		c := &a.calls[n]
		if cursors[c.client] == nil {
			cursors[c.client] = map[int32]cursor{}
		}
		own := cursors[c.client]
		switch {
		case c.verb != transact && c.outcome != histories.Fail:
			for k, at := range own {
				settle(c.client, k, at)
			}
			own = retained(own, a.keysOf(c), c.seeks)
			cursors[c.client] = own
			for _, k := range a.keysOf(c) {
				if _, kept := own[k]; !kept && c.verb == assign { // a subscriber may not get the key
					own[k] = cursor{a.keys[k].log.from, int32(n)}
				}
			}
		case c.polls && c.outcome == histories.OK:
			for i := c.items.from; i < c.items.to; i++ {
				if it, s := a.items[i], a.slotOf(i); !it.send && s != none {
					at, ok := own[it.key]
					if ok {
						settle(c.client, it.key, at)
					}
					own[it.key] = cursor{max(at.next, s+1), int32(n)}
				}
			}
			lastPoll[c.client] = int32(n)
		}
	}
	for client, own := range cursors {
		for k, at := range own {
			settle(int32(client), k, at)
		}
	}
	show := func(lag int64) any { return time.Duration(lag).String() }
	lag := slices.Max(append(worst, 0))
	a.Stats["worst-lag"] = show(lag)
	if lag > 0 {
		a.Stats["worst-lag-by-key"] = a.greatest(worst, show)
	}
}

// knownSince returns for each slot the time of the first completion that showed a message in
// it, or in a later slot of the same key.
func (a *analysis) knownSince() []histories.Time {
	known := slices.Repeat([]histories.Time{math.MaxInt64}, len(a.slots))
	for i, it := range a.items {
		if a.logged(it) {
			s := a.slotOf(int32(i))
			known[s] = min(known[s], a.h.Time(int(a.calls[it.call].op)))
		}
	}
	for _, k := range a.keys {
		for s := k.log.to - 2; s >= k.log.from; s-- {
			known[s] = min(known[s], known[s+1])
		}
	}
	return known
}

// measureRepeats counts how often a subscriber's successful polls returned a message that
// they had returned before. Exactly-once processing makes that 0.
func (a *analysis) measureRepeats() {
	subscribed := make([]bool, a.clients)
	var consumed []uint64 // client and message
	for _, c := range a.calls {
		switch {
		case c.outcome != histories.OK:
		case c.verb != transact:
			subscribed[c.client] = c.verb == subscribe
		case subscribed[c.client]:
			for _, it := range a.itemsOf(&c) {
				if !it.send {
					consumed = append(consumed, uint64(c.client)<<32|uint64(it.message))
				}
			}
		}
	}
	if len(consumed) > 0 {
		slices.Sort(consumed)
		a.Stats["consumed-again"] = len(consumed) - len(slices.Compact(consumed))
	}
}
