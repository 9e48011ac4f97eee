package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

// A node's record of sent messages covers at most sentMax of them. It is due with the
// first message after sentEvery.
const (
	sentMax   = 100
	sentEvery = time.Second
)

// longMax is the size in bytes up to which a message counts as one. Longer messages
// count as several.
const longMax = 1024

// longMax returns the size up to which a message of m counts as one. A guest gets more, since
// it has a lower limit on messages, and many guests gossip their whole state.
func (m *machine) longMax() int {
	if m.guest != nil {
		return 16 * longMax
	}
	return longMax
}

// A budget limits the number of messages in one second of virtual time. It ends runs in
// which each message causes several others, or ever longer ones: such runs would never
// finish. The checkers find slower message storms.
type budget struct {
	max    int            // number of messages that nodes may send in one second
	second histories.Time // the second for which the other fields count
	sent   histories.Sent // messages in that second, and their bytes
	spent  int            // number of messages in that second; a long one counts as several
	kinds  map[string]int // messages by sender and type, once half of max is spent; the largest number shows the cause of a storm
}

// charge counts a message that m sends, which takes costs from the budget. If the budget is exhausted, it stops the world.
func (w *World) charge(m *machine, body []byte, costs int) {
	m.sent.Messages++
	if m.sent.Bytes += len(body); m.sent.Messages == sentMax || w.now >= m.recorded.Add(sentEvery) {
		w.record(m.process, histories.SentRecord, m.sent)
		m.sent, m.recorded = histories.Sent{}, w.now
	}
	b := &w.budget
	if s := w.now / 1e9; s != b.second || b.kinds == nil {
		*b = budget{max: b.max, second: s, kinds: map[string]int{}}
	}
	b.sent.Messages++
	b.sent.Bytes += len(body)
	if b.spent += costs; b.spent < b.max/2 {
		return
	}
	// To find the name of a message is expensive: only do it when the limit is near.
	b.kinds[string(m.id)+"'s "+w.cfg.Messages.Name(body)] += costs
	if b.spent > b.max {
		worst := slices.MaxFunc(slices.Sorted(maps.Keys(b.kinds)), func(x, y string) int { return b.kinds[x] - b.kinds[y] })
		w.end(m, histories.StormRecord, histories.Storm{Sent: b.sent, Most: worst})
	}
}

// timersMax is the number of timers of one node that may fire in one second of virtual
// time. More are a livelock: the node sets a timer without delay each time it fires,
// and time stands still.
const timersMax = 20_000

// chargeTimer counts a timer that fires at m. If there are more than timersMax in one
// second, it stops the world.
func (w *World) chargeTimer(m *machine, name string) {
	if s := w.now / 1e9; s != m.second {
		m.second, m.rings = s, 0
	}
	if m.rings++; m.rings > timersMax {
		w.end(m, histories.LivelockRecord, histories.Livelock{Handler: "Timer " + name, Times: m.rings})
	}
}

// end stops the world. It records the reason, with m as the node that caused it.
func (w *World) end(m *machine, why string, value any) {
	if !w.over {
		w.over = true
		w.emit(histories.Op{Process: histories.World, Type: histories.Info, F: why, Node: string(m.id), Value: histories.Encode(value)})
	}
}
