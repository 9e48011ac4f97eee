package explore

import (
	"iter"
	"slices"
)

// The network only grows. A message that was sent may arrive at any later time, any number
// of times, or never. So loss, delay, reordering, duplication and partitions need no events
// of their own. Hawblitzel et al. model it the same way in "IronFleet", SOSP 2015.

// An inbox is a set of messages to one node. Equal sets are the same inbox.
type inbox struct {
	id       uint32
	to       int
	messages []uint32 // ids, ascending
	summary  uint64   // has bit id%64 of each message, to refute inclusion quickly
}

// includes reports whether b has all messages of other.
func (b *inbox) includes(other *inbox) bool {
	if other.summary&^b.summary != 0 || len(other.messages) > len(b.messages) {
		return false
	}
	rest := b.messages
	for _, id := range other.messages {
		for len(rest) > 0 && rest[0] < id {
			rest = rest[1:]
		}
		if len(rest) == 0 || rest[0] != id {
			return false
		}
	}
	return true
}

func (s *search) messageID(m message) uint32 {
	s.scratch = append(append(s.scratch[:0], byte(m.from), byte(m.to)), m.body...)
	id, known := s.messageIDs[string(s.scratch)]
	if !known {
		id = uint32(len(s.messages))
		s.messages, s.messageIDs[string(s.scratch)] = append(s.messages, &m), id
	}
	return id
}

// inboxOf returns the inbox of node to with the messages ids. It keeps the slice.
func (s *search) inboxOf(to int, ids []uint32) *inbox {
	slices.Sort(ids)
	ids = slices.Compact(ids)
	s.scratch = append(s.scratch[:0], byte(to))
	summary := uint64(0)
	for _, id := range ids {
		s.scratch, summary = numbers(s.scratch, int(id)), summary|1<<(id%64)
	}
	b := s.inboxByKey[string(s.scratch)]
	if b == nil {
		b = &inbox{uint32(len(s.inboxes)), to, ids, summary}
		s.inboxes, s.inboxByKey[string(s.scratch)] = append(s.inboxes, b), b
	}
	return b
}

// bundle returns the messages as one inbox for each receiver.
func (s *search) bundle(sends []message) []*inbox {
	var ids [NodesMax][]uint32
	for _, m := range sends {
		ids[m.to] = append(ids[m.to], s.messageID(m))
	}
	return s.bundleIDs(&ids)
}

func (s *search) bundleIDs(ids *[NodesMax][]uint32) (all []*inbox) {
	for to := range s.ids {
		if len(ids[to]) > 0 {
			all = append(all, s.inboxOf(to, ids[to]))
		}
	}
	return all
}

// send adds messages to the network of t, and returns the nodes whose inboxes have grown.
func (s *search) send(t *state, sends []*inbox) (grown nodeSet) {
	for _, more := range sends {
		had := s.inboxes[t.inboxes[more.to]]
		if had.includes(more) {
			continue
		}
		key := pair(had.id, more.id)
		union, known := s.unions[key]
		if !known {
			union = s.inboxOf(more.to, slices.Concat(had.messages, more.messages)).id
			s.unions[key] = union
		}
		t.inboxes[more.to], grown = union, grown|1<<more.to
	}
	return grown
}

// sent reports whether the network of t has all these messages.
func (s *search) sent(t *state, sends []*inbox) bool {
	return !slices.ContainsFunc(sends, func(b *inbox) bool { return !s.inboxes[t.inboxes[b.to]].includes(b) })
}

func pair(a, b uint32) uint64 { return uint64(a)<<32 | uint64(b) }

// A site is a machine with an inbox. It has the outcomes of all messages, and of the timers
// of a node without a clock.
type site struct {
	moves  []*outcome // outcomes that are events of the search
	echoes []*inbox   // messages that the node sends in pure steps
}

func (s *search) site(t *state, n int) *site {
	key := pair(t.machines[n], t.inboxes[n])
	if known := s.sites[key]; known != nil {
		return known
	}
	at, m := &site{}, s.machines[t.machines[n]]
	var echoes [NodesMax][]uint32
	s.moves = s.moves[:0]
	for in := range s.inputs(m, s.inboxes[t.inboxes[n]]) {
		for _, o := range s.outcomes(m, in) {
			if !o.pure || s.without&echoing != 0 {
				s.moves = append(s.moves, o)
				continue
			}
			for _, b := range o.sends {
				echoes[b.to] = append(echoes[b.to], b.messages...)
			}
		}
	}
	at.moves, at.echoes = slices.Clone(s.moves), s.bundleIDs(&echoes)
	s.sites[key] = at
	return at
}

// inputs yields the messages and timers that m can handle next. The timers of a node with a
// clock are left out, since time must pass for them.
func (s *search) inputs(m *machine, b *inbox) iter.Seq[input] {
	return func(yield func(input) bool) {
		if !m.up {
			return
		}
		for _, id := range b.messages {
			if !yield(input{receive, id}) {
				return
			}
		}
		if s.timed[m.node] {
			return
		}
		// Without a clock, due is a timer's duration. Any time may have passed between two steps,
		// so a timer must only wait for those that were set earlier and are not longer.
		for i, t := range m.timers {
			waits := slices.ContainsFunc(m.timers[:i], func(earlier alarm) bool { return earlier.due <= t.due })
			if !waits && !yield(input{timer, uint32(i)}) {
				return
			}
		}
	}
}

// echoesMax limits the rounds of echo, for nodes that answer each other for ever.
const echoesMax = 200

// echo adds to the network of t all messages that nodes can send without changing, such as
// answers to heartbeats. That loses no history, since these messages need not arrive. changed
// has the nodes whose machine or inbox is new.
func (s *search) echo(t *state, changed nodeSet) {
	for round := 0; changed != 0; round++ {
		if round == echoesMax {
			s.gap("nodes send new messages for ever without changing, and only the first were tried")
			return
		}
		for n := range s.ids {
			if changed&(1<<n) != 0 {
				changed = changed&^(1<<n) | s.send(t, s.site(t, n).echoes)
			}
		}
	}
}
