package kafka

import (
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// judgeUnpolled reports committed messages that no committed call polled.
//
// Such a message is lost if consumers read past it. If it was acknowledged or is not lost, it is
// unseen. A correct log has unseen messages whenever the history ends before the consumers
// catch up. So they are errors only if they are lost, or if final polls missed them.
//
// A poll without a recorded result may have returned any message, and so proves no loss. Neither
// do the final polls of a history that was cut short.
//
// A timed-out poll, or one in a transaction of unknown outcome, does not excuse a message that a rewound
// consumer has missed.
func (a *analysis) judgeUnpolled() {
	furthest, successors := a.furthest(), a.findSuccessors()
	finals, marked, attempted := a.finalPolls()
	latest := a.latestFinallyPolled()
	var pending []int32 // unseen messages that a later poll might have returned
	proven := false
	blank := slices.IndexFunc(a.calls, func(c call) bool { return c.blank && c.outcome == histories.OK })
	blind, cutShort := a.findBlindSpots(), a.h.Completeness().Incomplete()
	doubt := "" // about the first message that only an unrecorded poll saves from being an error
	for n, m := range a.messages {
		sender := a.sender(int32(n))
		if m.poll != none || sender == nil || !sender.committed() {
			continue
		}
		acknowledged := sender.outcome == histories.OK
		far, final := furthest[m.key], finals[m.key]
		var w witness
		later := int32(none) // a poll that passed the message
		overtaken := false   // only the times of the sends show that
		switch {
		case m.last != none && far != nil && a.items[m.last].offset <= a.items[far.first].offset:
			later, w = far.poll, a.witness(m.send, m.last, far.poll, far.first)
		case successors[n].inLog != none:
			later = a.messages[a.items[successors[n].inLog].message].poll
			w = a.witness(m.send, later)
		case m.last == none && !cutShort && latest[m.key] != none && a.sentAfterCommit(latest[m.key], sender):
			later, overtaken = latest[m.key], true
			w = a.witness(m.send, later)
		}
		taker := blind.taker(m, math.MaxInt32)
		if marked.poll != none && taker == none { // without a rewind, it need not return what another poll took
			final = a.later(final, marked)
		}
		missed := !cutShort && final.poll != none && a.provenBy(sender, a.calls[final.poll].op)
		tellDoubt := func() {
			if doubt == "" {
				doubt = fmt.Sprintf("%s, and no successful poll returned it; a poll of unknown outcome, such as op %d, may have", a.tell(m.send), a.calls[taker].op)
			}
		}
		switch {
		case later != none && !missed && blind.hide(m, later):
			tellDoubt()
		case later != none:
			if blind.returnedInDoubt(m) { // only the final poll proves the loss
				w.calls = append(w.calls, final.assign, final.poll)
			}
			why := func() string {
				clause := fmt.Sprintf("%s, and no successful poll returned it, although %s", a.tell(m.send), a.tell(later))
				if overtaken {
					clause += ", which was sent after the commit" + a.tellProof(sender)
				}
				return clause
			}
			a.report("lost-write", m.key, w, why)
			if acknowledged {
				proven = true
				a.report("unseen", m.key, w, why)
			}
		case cutShort:
			pending = append(pending, m.send)
		case missed:
			proven = true
			w := a.unseenWitness(m.send, successors[n])
			w.calls = append(w.calls, final.assign, final.poll)
			a.report("unseen", m.key, w, func() string {
				return fmt.Sprintf("%s, and no successful poll returned it, up to the final poll op %d", a.tell(m.send), a.calls[final.poll].op) + a.tellProof(sender)
			})
		case a.Drained && taker == none:
			proven = true
			a.reportUnseen(m.send, successors[n])
		default:
			pending = append(pending, m.send)
			if a.Drained {
				tellDoubt()
			}
		}
	}
	if len(pending) == 0 && doubt == "" {
		return
	}
	a.Skipped("whether the last messages can be polled: no final poll reached the end of their keys")
	a.judgePending(pending)
	switch {
	case blank != none:
		a.Vacuous(fmt.Sprintf(`committed messages were never polled, but the result of the poll op %d was not recorded: want ["poll",{key:[[offset,value],…]}]`, a.calls[blank].op))
	case doubt != "":
		a.Vacuous(doubt)
	case attempted:
		a.Vacuous(a.tellPending(pending) + ". No final poll reached the end of that key afterwards")
	}
	if !proven {
		a.Permit("unseen")
		for _, send := range pending {
			a.reportUnseen(send, successors[a.items[send].message])
		}
	}
}

// latestFinallyPolled returns for each key an item of a successful final poll, or none. Of all such items, its
// message's send began last.
func (a *analysis) latestFinallyPolled() []int32 {
	latest := slices.Repeat([]int32{none}, len(a.keys))
	for i, it := range a.items {
		c, sender := &a.calls[it.call], a.sender(it.message)
		if it.send || sender == nil || c.outcome != histories.OK || !a.h.Final(int(c.op)) {
			continue
		}
		if before := latest[it.key]; before == none || sender.begin > a.sender(a.items[before].message).begin {
			latest[it.key] = int32(i)
		}
	}
	return latest
}

// sentAfterCommit reports whether the message of item i was sent after a poll had proven the commit of c. It then follows
// all messages of c in its log, although a call of unknown outcome does not tell their offsets.
func (a *analysis) sentAfterCommit(i int32, c *call) bool {
	return c.proof != none && a.provenBy(c, a.sender(a.items[i].message).begin)
}

// judgePending reports a standstill if final fetches lack messages of transactions that only a poll has shown to be committed.
// That proves no loss, since such a transaction may have committed between two fetches. judgeReach covers acknowledged messages.
func (a *analysis) judgePending(pending []int32) {
	swept := map[int32]bool{} // by key
	for _, f := range a.fetches {
		c := &a.calls[f.call]
		swept[f.key] = swept[f.key] || c.outcome == histories.OK && a.h.Final(int(c.op))
	}
	torn := slices.DeleteFunc(slices.Clone(pending), func(send int32) bool {
		return a.calls[a.items[send].call].outcome == histories.OK || !swept[a.items[send].key]
	})
	if len(torn) > 0 {
		spread.TimelineOf(a.h).AtEnd(a.tellPending(torn) + ". Either it is torn, or it committed during the final polls").Report(a)
	}
}

// tellPending returns a sentence about the sends of messages that were never polled.
func (a *analysis) tellPending(sends []int32) string {
	it := a.items[sends[0]]
	return fmt.Sprintf("no successful poll returned %s. For example, %s to key %s%s",
		plural.Count(len(sends), "committed message"), a.tell(sends[0]), a.keys[it.key].name, a.tellProof(&a.calls[it.call]))
}

// successors are later sends with the same call and key as a message, whose own messages a committed call polled.
// Each field is such a send, or none.
type successors struct {
	// inCall is the last successor.
	inCall int32
	// inLog is the last successor that lacks an offset, or inCall if the message lacks one. It follows the message
	// in the log, since the sends of a call enter the log in their order. Two known offsets give the order themselves.
	inLog int32
}

// findSuccessors returns the successors of each message that has a send.
func (a *analysis) findSuccessors() []successors {
	all := make([]successors, len(a.messages))
	type lastSends struct{ call, polled, withoutOffset int32 }
	byKey := slices.Repeat([]lastSends{{none, none, none}}, len(a.keys))
	for i, it := range slices.Backward(a.items) {
		if !it.send {
			continue
		}
		m, last := &a.messages[it.message], &byKey[it.key]
		if last.call != it.call {
			*last = lastSends{it.call, none, none}
		}
		all[it.message] = successors{inCall: last.polled, inLog: last.withoutOffset}
		if m.last == none {
			all[it.message].inLog = last.polled
		}
		if m.poll != none {
			last.polled = max(last.polled, int32(i))
			if m.last == none {
				last.withoutOffset = max(last.withoutOffset, int32(i))
			}
		}
	}
	return all
}

// unseenWitness returns the witness of a message that no poll has passed. If the message has a successor,
// then only their offsets show that the log has them in reverse order. Without these, the message would look lost.
func (a *analysis) unseenWitness(send int32, s successors) witness {
	w := a.witness(send)
	if s.inCall == none {
		return w
	}
	a.add(&w, a.messages[a.items[send].message].last)
	// The poll that proves the commit may bring another successor into the witness.
	for _, other := range []int32{s.inCall, a.calls[a.items[send].call].proof} {
		if other != none && a.messages[a.items[other].message].first != none {
			a.add(&w, a.messages[a.items[other].message].first)
		}
	}
	return w
}

func (a *analysis) reportUnseen(send int32, s successors) {
	a.report("unseen", a.items[send].key, a.unseenWitness(send, s), func() string {
		return a.tell(send) + ", and no successful poll returned it" + a.tellProof(&a.calls[a.items[send].call])
	})
}

// provenBy reports whether the commit of c was known at the op end. A transaction of unknown
// outcome may commit late, so a poll that ended before the proof need not have its messages.
func (a *analysis) provenBy(c *call, end int32) bool {
	return c.proof == none || a.calls[a.items[c.proof].call].op <= end
}

// tellProof returns a sentence about why c counts as committed, after a full stop. It returns ""
// if c succeeded.
func (a *analysis) tellProof(c *call) string {
	if c.proof == none {
		return ""
	}
	it := a.items[c.proof]
	return fmt.Sprintf(". The transaction committed, since its message %.80s of key %s was polled by op %d", a.messages[it.message].value, a.keys[it.key].name, a.calls[it.call].op)
}

// later returns the final poll that ended later.
func (a *analysis) later(x, y finalPoll) finalPoll {
	if x.poll != none && a.calls[x.poll].op > a.calls[y.poll].op {
		return x
	}
	return y
}

// furthest returns for each key the last message in its log that a committed call polled,
// or nil. A duplicated message counts at its lowest offset.
func (a *analysis) furthest() []*message {
	furthest := make([]*message, len(a.keys))
	for n := range a.messages {
		m := &a.messages[n]
		if far := furthest[m.key]; m.poll != none && m.slot != none && (far == nil || m.slot > far.slot) {
			furthest[m.key] = m
		}
	}
	return furthest
}

// finalPoll is a successful poll that was meant to read a key to its end, with the call that
// gave the key to the consumer. Both are the poll if it is marked as final.
type finalPoll struct{ assign, poll int32 }

// finalPolls returns the last final poll of each rewound key, and the last one that is marked as final.
// Their poll is none if there is none. attempted reports whether the history has a final phase at all.
//
// The final phase begins after the last acknowledged send. Its polls are marked as final, or
// follow an assign that seeks to the beginning, as in Jepsen and Maelstrom. Of these, only
// the consumer's last one counts, and only for the keys of which it returned nothing: in the
// others, the consumer was still catching up.
func (a *analysis) finalPolls() (finals []finalPoll, marked finalPoll, attempted bool) {
	quiet := int32(none)
	for _, it := range a.items {
		if c := &a.calls[it.call]; it.send && c.outcome == histories.OK {
			quiet = max(quiet, c.op)
		}
	}
	marked = finalPoll{none, none}
	var rewinds []finalPoll
	current := map[int32]int{} // index in rewinds, by client
	for n, c := range a.calls {
		if c.begin <= quiet {
			continue
		}
		final := c.polls && a.h.Final(int(c.op))
		attempted = attempted || final || c.seeks
		switch {
		case c.seeks && c.outcome == histories.OK:
			current[c.client] = len(rewinds)
			rewinds = append(rewinds, finalPoll{int32(n), none})
		case c.unrecorded():
			if r, ok := current[c.client]; ok {
				rewinds[r].poll = none
			}
			delete(current, c.client)
		case c.verb != transact && c.outcome != histories.Fail:
			delete(current, c.client)
		case c.polls && c.outcome == histories.OK:
			if final && !c.fetches {
				marked = a.later(marked, finalPoll{int32(n), int32(n)})
			}
			if r, ok := current[c.client]; ok {
				rewinds[r].poll = int32(n)
			}
		}
	}
	finals = slices.Repeat([]finalPoll{{none, none}}, len(a.keys))
	var advanced number.Marks
	for _, r := range rewinds {
		if r.poll == none {
			continue
		}
		advanced.Empty(len(a.keys))
		for _, it := range a.itemsOf(&a.calls[r.poll]) {
			advanced.Set(it.key)
		}
		for _, k := range a.keysOf(&a.calls[r.assign]) {
			if !advanced.Has(k) {
				finals[k] = a.later(finals[k], r)
			}
		}
	}
	return finals, marked, attempted
}
