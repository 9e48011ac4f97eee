package story

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/internal/record"
)

// A broadcastWrite is a write of the anomaly, in a store that broadcasts each write.
type broadcastWrite struct {
	op        int            // the client's call
	sender    string         // the node that took the call
	sent      int            // the op of the broadcast
	delivered map[string]int // by node, the op of the delivery
}

// precedes reports whether a node had delivered w before op i.
func (w broadcastWrite) precedes(node string, i int) bool {
	at, ok := w.delivered[node]
	return ok && at < i
}

// broadcastWrites returns the anomaly's writes that were broadcast. It finds the message of a write
// by its value, since a write of unknown outcome has no answer with an id.
func (s *scene) broadcastWrites() (all []broadcastWrite) {
	byID := map[string]broadcastWrite{}
	for sent, m := range records[record.Broadcast](s, s.last) {
		carried := func(i int) bool {
			return s.h.F(i) == "write" && s.node(i) == s.node(sent) && value(s.h.Value(s.begin(i))) == value(m.Value)
		}
		if k := slices.IndexFunc(s.ops, carried); k >= 0 {
			byID[m.ID] = broadcastWrite{s.ops[k], s.node(sent), sent, map[string]int{}}
			all = append(all, byID[m.ID])
		}
	}
	for i, m := range records[record.BroadcastDeliver](s, s.last) {
		if w, ok := byID[m.ID]; ok && !w.precedes(s.node(i), i) {
			w.delivered[s.node(i)] = i
		}
	}
	return all
}

// broadcastWritesLeadUp returns the calls of an anomaly of sessions, and each delivery of its writes
// at another node before a call there. It points out a delivery that has overtaken one of its
// causes, which are the writes that its sender had delivered before it sent the message.
func broadcastWritesLeadUp(s *scene) []Sentence {
	t, writes := chronicle{scene: s}, s.broadcastWrites()
	for _, w := range writes {
		for _, node := range slices.Sorted(maps.Keys(w.delivered)) {
			at := w.delivered[node]
			calledLater := slices.ContainsFunc(s.ops, func(i int) bool { return s.node(i) == node && i > at })
			if node == w.sender || !calledLater {
				continue
			}
			missing := slices.IndexFunc(writes, func(cause broadcastWrite) bool {
				return cause.precedes(w.sender, w.sent) && !cause.precedes(node, at)
			})
			if missing < 0 {
				t.add(at, "delivered %s", s.request(w.op))
				continue
			}
			t.add(at, "delivered %s too early, without its cause %s", s.request(w.op), s.request(writes[missing].op))
			t.events[len(t.events)-1].vital = true
		}
	}
	t.addAnswers()
	return t.sentence("")
}
