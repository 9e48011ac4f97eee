package kafka

import (
	"fmt"
	"slices"
)

// prove notes the ops that an anomaly of these uses must name: their calls and the others, the
// senders, the polls that prove their commits, and a successful poll of each message.
func (o *oracle) prove(kind string, uses []use, others ...*request) {
	if needsFinal := (kind == "lost-write" || kind == "unseen") && len(uses) > 1 && o.returnedInDoubt(uses[0].record); needsFinal && others == nil {
		for _, q := range o.finalsMissing(uses[0].record) {
			o.prove(kind, uses, filter(o.earlier(q), (*request).reassigns)[0], q)
		}
		return
	}
	calls := slices.Clone(others)
	for _, u := range uses {
		calls = append(calls, u.by)
		if sender := o.sender(u.record); sender != nil {
			calls = append(calls, sender)
		}
		if polls := o.polls(func(v use) bool { return v.same(u.record) }); u.send || len(polls) > 0 && polls[0] == u {
			calls = append(calls, o.proof(u.by)...)
		}
	}
	named := slices.Clone(calls)
	for _, u := range uses {
		polls := o.polls(func(v use) bool { return v.same(u.record) })
		if len(polls) > 0 && !slices.ContainsFunc(polls, func(v use) bool { return v.by.ok() && slices.Contains(named, v.by) }) {
			calls = append(append(calls, polls[0].by), o.proof(polls[0].by)...)
		}
	}
	named = slices.Clone(calls)
	for _, q := range named {
		for _, rewind := range filter(named, func(p *request) bool { return p.seeks && slices.Contains(o.earlier(q), p) }) {
			if ends := filter(o.earlier(q), func(p *request) bool { return p.reassigns() && p.begin > rewind.begin }); len(ends) > 0 {
				calls = append(calls, ends[len(ends)-1])
			}
		}
	}
	var ops []int
	for _, q := range calls {
		ops = append(ops, max(q.begin, q.end))
	}
	slices.Sort(ops)
	o.proofs[fmt.Sprint(kind, slices.Compact(ops), fmt.Sprint(uses[0].key))] = true
}

// proof returns the chain of calls whose polls prove that q committed. It is empty if q succeeded
// or did not commit.
func (o *oracle) proof(q *request) []*request {
	if q.ok() || !o.committed(q) {
		return nil
	}
	by := o.polls(func(v use) bool { return o.sender(v.record) == q })[0].by
	return append([]*request{by}, o.proof(by)...)
}

// polls returns the committed polls that keep accepts, those with the shortest proof first.
func (o *oracle) polls(keep func(use) bool) []use {
	polls := filter(o.uses, func(u use) bool { return !u.send && o.committed(u.by) && keep(u) })
	slices.SortStableFunc(polls, func(u, v use) int { return o.rounds[u.by] - o.rounds[v.by] })
	return polls
}

// at returns the uses that show a message at an offset.
func (o *oracle) at(r record, offset int) []use {
	return filter(o.log, func(u use) bool { return u.same(r) && u.offset == offset })
}

// shown returns u if it shows its offset, and otherwise the first use with its lowest offset.
func (o *oracle) shown(u use) use {
	if slices.Contains(o.log, u) {
		return u
	}
	return o.at(u.record, o.offset(u))[0]
}

// withOffsets returns the send of an unseen message. If a later send of its call was polled, it
// also returns the uses with the offsets of the unseen message, of the last such send, and of the
// message that proves the commit.
func (o *oracle) withOffsets(send use) []use {
	later := o.polledSuccessors(send.record)
	if len(later) == 0 {
		return []use{send}
	}
	uses, others := []use{send, o.at(send.record, slices.Max(o.offsets(send.record)))[0]}, []use{later[len(later)-1]}
	if !send.by.ok() {
		others = append(others, o.polls(func(v use) bool { return o.sender(v.record) == send.by })[0])
	}
	for _, u := range others {
		if offsets := o.offsets(u.record); len(offsets) > 0 {
			uses = append(uses, o.at(u.record, offsets[0])[0])
		}
	}
	return uses
}

// proveMessages notes the proofs of the anomalies of single messages and offsets.
func (o *oracle) proveMessages() {
	for i, u := range o.uses {
		sender, own, polls := o.sender(u.record), o.offsets(u.record), o.polls(func(v use) bool { return v.same(u.record) })
		switch {
		case sender == nil && !slices.ContainsFunc(o.uses[:i], func(v use) bool { return v.same(u.record) }):
			o.prove("garbage-read", []use{u})
		case !u.send && sender == u.by:
			o.prove("precommitted-read", []use{u})
		case u.send && len(polls) > 0:
			o.prove("G1a", polls[:1])
		case u.send && o.lost(u.record) && !o.passed(u.record):
			poll := o.overtaker(u.record)
			o.prove("lost-write", []use{u, poll})
			o.prove("unseen", []use{u, poll})
		case u.send && o.lost(u.record):
			o.proveLoss(u, o.at(u.record, own[len(own)-1])[0])
		}
		if len(own) > 1 && !slices.ContainsFunc(o.uses[:i], func(v use) bool { return v.same(u.record) }) {
			o.prove("duplicate", []use{o.at(u.record, own[0])[0], o.at(u.record, own[len(own)-1])[0]})
		}
	}
	// Any use of a duplicated message will do. Of the others, it is the first.
	firsts := filter(o.log, func(u use) bool { return len(o.offsets(u.record)) > 1 || o.at(u.record, u.offset)[0] == u })
	for i, u := range firsts {
		for _, v := range firsts[:i] {
			if u.key == v.key && u.offset == v.offset && u.value != v.value {
				o.prove("inconsistent-offsets", []use{u, v})
			}
		}
	}
}

// proveLoss notes the proofs that a send is lost: last shows its highest offset, and a poll
// returned the furthest message of its key.
func (o *oracle) proveLoss(send, last use) {
	polls := o.polls(func(v use) bool { return v.key == send.key && len(o.offsets(v.record)) > 0 })
	furthest := none
	for _, v := range polls {
		furthest = max(furthest, o.offsets(v.record)[0])
	}
	for i, v := range polls {
		if o.offsets(v.record)[0] == furthest && !slices.ContainsFunc(polls[:i], func(w use) bool { return w.same(v.record) }) {
			for _, kind := range []string{"lost-write", "unseen"} {
				o.prove(kind, []use{send, last, v, o.at(v.record, furthest)[0]})
			}
		}
	}
}

// proveStep notes the proofs of a step from u to v that goes back, or skips the next message.
func (o *oracle) proveStep(u, v use, prefix, verb string) {
	from, next := o.offset(u), o.offset(v)
	if next <= from {
		o.prove(prefix+"nonmonotonic-"+verb, []use{u, v, o.shown(u), o.shown(v)})
	}
	between := filter(o.log, func(w use) bool { return w.key == u.key && from < w.offset && w.offset < next })
	for _, w := range between {
		next = min(next, w.offset)
	}
	for _, w := range between {
		if w.offset == next && o.at(w.record, next)[0] == w {
			o.prove(prefix+verb+"-skip", []use{u, v, o.shown(u), o.shown(v), w})
		}
	}
}
