package kafka

import (
	"fmt"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// stream holds the state of the rules for the order of either sends or polls.
type stream struct {
	// Kinds of anomalies: a step back and a step over a message, within a call and between
	// two calls of a client. An empty kind is no anomaly.
	backWithin, skipWithin, backBetween, skipBetween string

	latest   []int32           // by key: the latest item of any call so far
	position []map[int32]int32 // by client and key: the last item of a successful call
}

func (a *analysis) newStream(s stream) *stream {
	s.latest, s.position = make([]int32, len(a.keys)), make([]map[int32]int32, a.clients)
	for k := range s.latest {
		s.latest[k] = none
	}
	return &s
}

// judgeOrder compares each send and poll with the client's previous one of the same key.
func (a *analysis) judgeOrder() {
	polls := a.newStream(stream{backWithin: "int-nonmonotonic-poll", skipWithin: "int-poll-skip", backBetween: "nonmonotonic-poll", skipBetween: "poll-skip"})
	sends := a.newStream(stream{backWithin: "int-nonmonotonic-send", skipWithin: "int-send-skip", backBetween: "nonmonotonic-send"})
	var rebalanced number.Marks
	for n := range a.calls {
		c := &a.calls[n]
		rebalanced.Empty(len(a.keys))
		for _, k := range a.keysOf(c) {
			rebalanced.Set(k)
		}
		if c.verb != transact && c.outcome != histories.Fail {
			for _, s := range []*stream{polls, sends} {
				s.position[c.client] = retained(s.position[c.client], a.keysOf(c), c.seeks)
			}
		}
		if c.unrecorded() && c.blank { // it has moved the consumer by an unknown distance
			polls.position[c.client] = nil
		}
		for i := c.items.from; i < c.items.to; i++ {
			it, s := a.items[i], polls
			if it.send {
				s = sends
			}
			if f := a.fetchOf(it); f != nil && f.items.from == i {
				a.judgeStart(f)
			} else if before := s.latest[it.key]; before >= c.items.from {
				if it.send || !rebalanced.Has(it.key) {
					a.judgeStep(before, i, s.backWithin, s.skipWithin)
				}
			} else if before, ok := s.position[c.client][it.key]; ok && (!it.send || c.outcome != histories.Fail) {
				a.judgeStep(before, i, s.backBetween, s.skipBetween)
			}
			s.latest[it.key] = i
			// An abort moves the consumer back, and a send of unknown outcome may arrive late.
			if c.outcome == histories.OK {
				if s.position[c.client] == nil {
					s.position[c.client] = map[int32]int32{}
				}
				s.position[c.client][it.key] = i
			}
		}
	}
}

// retained returns the positions that a consumer keeps when it gets new keys.
//
// A consumer loses its position in a key if it rewinds, or no longer has the key. Its next poll of that
// key may then begin anywhere.
func retained[P any](positions map[int32]P, keys []int32, seeks bool) map[int32]P {
	kept := map[int32]P{}
	for _, k := range keys {
		if p, ok := positions[k]; ok && !seeks {
			kept[k] = p
		}
	}
	return kept
}

// judgeStep reports an anomaly of the kind back if item j is not after item i in the log.
// It reports one of the kind skip if the log has a message between them.
func (a *analysis) judgeStep(i, j int32, back, skip string) {
	from, to := a.slotOf(i), a.slotOf(j)
	switch {
	case from == none || to == none:
	case to <= from:
		a.report(back, a.items[i].key, a.witness(i, j, a.placed(i), a.placed(j)), func() string {
			return fmt.Sprintf("%s, and then %s", a.tell(i), a.tell(j))
		})
	case to > from+1 && skip != "":
		between := a.slots[from+1].item
		a.report(skip, a.items[i].key, a.witness(i, j, a.placed(i), a.placed(j), between), func() string {
			return fmt.Sprintf("%s, and next %s, which skips %s: %s", a.tell(i), a.tell(j), plural.Count(int(to-from-1), "message"), a.tell(between))
		})
	}
}
