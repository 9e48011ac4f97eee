package story

import (
	"fmt"
	"iter"
	"slices"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/record"
)

// messages yields the id of the message in each broadcast and delivery, up to op until.
func (s *scene) messages(until int) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for i, r := range s.records(until, record.Broadcast{}, record.BroadcastDeliver{}) {
			var id string
			switch r := r.(type) {
			case record.Broadcast:
				id = r.ID
			case record.BroadcastDeliver:
				id = r.ID
			}
			if !yield(i, id) {
				return
			}
		}
	}
}

func messageName(s *scene, id string) string {
	for _, m := range records[record.Broadcast](s, s.h.Len()-1) {
		if m.ID == id && !null(m.Value) {
			return "“broadcast " + value(m.Value) + "”"
		}
	}
	return "message " + clip(id, 40)
}

// overtaken returns the broadcasts of the message that was delivered too early, and of the one that
// had to come first.
func (s *scene) overtaken() (early, due int, ok bool) {
	m, ok := fact.Overtaken.In(s.Facts)
	if !ok || !s.is(s.last, record.BroadcastDeliver{}) {
		return 0, 0, false
	}
	id, sent := s.field(s.last, "id"), map[string][]int{}
	for i, r := range records[record.Broadcast](s, s.last) {
		if r.ID == id {
			before := sent[m.Sender]
			if n := m.Number; n >= 1 && n <= len(before) {
				return i, before[n-1], !s.delivered(s.field(before[n-1], "id"))
			}
		}
		sent[s.node(i)] = append(sent[s.node(i)], i)
	}
	return 0, 0, false
}

// delivered reports whether the node of the anomaly's last op had delivered a message by then.
func (s *scene) delivered(id string) bool {
	for i, m := range records[record.BroadcastDeliver](s, s.last) {
		if m.ID == id && s.node(i) == s.node(s.last) {
			return true
		}
	}
	return false
}

func broadcastViolation(s *scene) string {
	name := func(i int) string { return s.name(s.field(i, "id")) }
	if early, due, ok := s.overtaken(); ok {
		verb := "delivered"
		if s.node(due) == s.node(early) {
			verb = "sent"
		}
		return fmt.Sprintf("%s delivered %s %s without having delivered %s, which %s had %s before it sent %[2]s",
			s.actor(s.last), name(early), s.at(s.last), name(due), s.actor(early), verb)
	}
	first := s.ops[0]
	if s.Kind == "early-ack" && s.onlyClients() && !s.delivered(s.field(s.last, "id")) {
		return s.call(s.last) + ", before it had stored the message in its own log (delivered it)"
	}
	if len(s.ops) == 2 && (s.Kind == "id-reused" || s.Kind == "order-gap") && s.is(first, record.BroadcastDeliver{}) && s.is(s.last, record.BroadcastDeliver{}) {
		odd, other := s.last, first
		if r := s.roleAt(s.node(odd), odd); r.leads() && r.op < first && !s.roleAt(s.node(first), first).leads() {
			odd, other = other, odd // the sequencer sets the order
		}
		return fmt.Sprintf("%s delivered %s %s, at the place in the sequence where %s delivered %s %s",
			s.actor(odd), name(odd), s.at(odd), s.actor(other), name(other), s.at(other)) + s.outOfTurn(odd, other)
	}
	return ""
}

// outOfTurn returns a clause about what the node of the delivery odd went ahead without, or "".
func (s *scene) outOfTurn(odd, other int) string {
	n, id := s.node(odd), s.field(odd, "id")
	r := s.roleAt(n, odd)
	own, elsewhere, had := false, false, false
	for i, message := range s.messages(odd - 1) {
		if s.is(i, record.Broadcast{}) {
			own = own || message == id && s.node(i) == n
			continue
		}
		elsewhere = elsewhere || message == id
		had = had || message == s.field(other, "id") && s.node(i) == n
	}
	switch {
	case r.leads() && r.op > other && !had:
		return "; " + n + " had taken over after that delivery, and gave the place away again"
	case !r.leads() && own && !elsewhere:
		return "; it was " + n + "'s own message, which no sequencer had delivered yet"
	case !r.leads() && elsewhere && !had && other < odd:
		return "; " + n + " had skipped that message"
	}
	return ""
}

func broadcastLeadUp(s *scene) []Sentence {
	t, ids, skipped := chronicle{scene: s}, s.ids("id"), ""
	if _, due, ok := s.overtaken(); ok {
		skipped = s.field(due, "id")
		ids = append(ids, skipped)
	}
	ordered, sent := slices.ContainsFunc(s.roles, role.leads), map[string]int{}
	if !ordered {
		ids = append(ids, s.sentBeforeCrash(ids)...)
	}
	for i, id := range s.messages(s.end()) {
		if s.is(i, record.Broadcast{}) {
			sent[s.node(i)]++
		}
		switch {
		case !slices.Contains(ids, id):
		case s.is(i, record.Broadcast{}) && skipped != "": // the checker's reason counts messages
			t.add(i, "sent %s (its message %d, id %s)", s.name(id), sent[s.node(i)], id)
		case s.is(i, record.Broadcast{}):
			t.add(i, "sent %s (id %s)", s.name(id), id)
		case s.involves(i) || s.unending || ordered:
			t.add(i, "delivered %s", s.name(id))
		}
	}
	t.addAnswers()
	t.addLeaders()
	if s.Kind == "early-ack" {
		skipped = s.field(s.last, "id")
	}
	return t.sentence("", s.fate(skipped))
}

// sentBeforeCrash returns, for each of the messages, the last one that its sender had sent before
// an earlier crash. A restart may have reset the numbers of messages.
func (s *scene) sentBeforeCrash(ids []string) (all []string) {
	latest, before := map[string]string{}, map[string]string{}
	for i, r := range s.records(s.last, record.Broadcast{}, crashRecord{}) {
		n := s.node(i)
		if m, sent := r.(record.Broadcast); !sent {
			before[n] = latest[n]
		} else if latest[n] = m.ID; slices.Contains(ids, m.ID) {
			all = appendSome(all, before[n])
		}
	}
	return all
}

// fate returns a remark about what became of a message that the anomaly's last node lacked.
func (s *scene) fate(id string) string {
	if id == "" {
		return ""
	}
	var others []string
	n, end := s.node(s.last), s.h.Len()-1
	for i, m := range records[record.BroadcastDeliver](s, end) {
		if m.ID == id && s.node(i) == n {
			return fmt.Sprintf("%s delivered %s only afterwards, %s", n, s.name(id), s.at(i))
		} else if m.ID == id {
			others = append(others, s.node(i))
		}
	}
	who := "no node"
	if len(others) > 0 {
		who = "only " + list(sorted(others))
	}
	return fmt.Sprintf("when the history ends %s, %s had delivered %s", s.at(end), who, s.name(id))
}
