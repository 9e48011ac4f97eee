package kafka

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// oracle applies the definitions of the anomalies and the measures, by brute force.
type oracle struct {
	Options
	requests []*request
	uses     []use
	log      []use            // the uses that show an offset
	rounds   map[*request]int // of each committed call: the number of polls in the chain that proves it
	counts   map[string]int   // anomalies by kind
	proofs   map[string]bool  // kind, ops and key of each anomaly that may be reported
	vacuous  bool
	harmless bool // no unseen message is an error
}

// use is a record that a call sent or polled.
type use struct {
	record
	by   *request
	send bool
}

func (r record) same(other record) bool { return r.key == other.key && r.value == other.value }

func (q *request) ok() bool { return q.outcome == histories.OK }

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, x := range all {
		if keep(x) {
			kept = append(kept, x)
		}
	}
	return kept
}

func newOracle(requests []*request, opts Options) *oracle {
	o := &oracle{Options: opts, requests: requests, counts: map[string]int{}, proofs: map[string]bool{}}
	for _, q := range requests {
		if q.end == none || q.blank {
			q.forget()
		}
		for _, m := range q.mops {
			for _, r := range m.records {
				o.uses = append(o.uses, use{r, q, m.send})
			}
		}
	}
	o.commit()
	o.log = filter(o.uses, func(u use) bool { return u.offset != none && (!u.send || o.committed(u.by)) })
	o.judgeMessages()
	o.judgeUnseen()
	o.judgeConsumed()
	o.proveMessages()
	for _, q := range requests {
		for key := range 3 {
			o.judgeOrder(q, key, false, "poll")
			o.judgeOrder(q, key, true, "send")
		}
	}
	return o
}

func (o *oracle) polled(r record) bool {
	return slices.ContainsFunc(o.uses, func(u use) bool { return !u.send && o.committed(u.by) && u.same(r) })
}

func (o *oracle) sender(r record) *request {
	if i := slices.IndexFunc(o.uses, func(u use) bool { return u.send && u.same(r) }); i >= 0 {
		return o.uses[i].by
	}
	return nil
}

// commit finds the committed calls: the successful ones, and those of unknown outcome whose
// message a committed call polled.
func (o *oracle) commit() {
	o.rounds = map[*request]int{}
	for round, found := 0, filter(o.requests, (*request).ok); len(found) > 0; round++ {
		for _, q := range found {
			o.rounds[q] = round
		}
		found = filter(o.requests, func(q *request) bool {
			return q.outcome == histories.Info && !o.committed(q) && slices.ContainsFunc(o.uses, func(u use) bool { return u.by == q && u.send && o.polled(u.record) })
		})
	}
}

func (o *oracle) committed(q *request) bool {
	_, is := o.rounds[q]
	return is
}

// consumes reports whether the polls of q consume messages. If q needs a subscribe for that, it
// is in the result.
func (o *oracle) consumes(q *request) (subscribe []*request, does bool) {
	assigns := filter(o.earlier(q), (*request).reassigns)
	for _, p := range assigns {
		if p.seeks {
			return nil, false
		}
		if p.f != "assign" {
			break
		}
	}
	if q.f != "txn" {
		if len(assigns) == 0 || assigns[0].f != "subscribe" {
			return nil, false
		}
		subscribe = assigns[:1]
	}
	return subscribe, o.committed(q) && !q.final
}

func (o *oracle) judgeConsumed() {
	if !o.ExactlyOnce {
		return
	}
	consumed := filter(o.uses, func(u use) bool { _, does := o.consumes(u.by); return does && !u.send })
	o.vacuous = o.vacuous || len(consumed) == 0
	reported := map[[2]int]bool{}
	for _, u := range consumed {
		all := filter(consumed, func(v use) bool { return v.same(u.record) })
		if others := filter(all, func(v use) bool { return v.by != all[0].by }); len(others) > 0 && !reported[[2]int{u.key, u.value}] {
			reported[[2]int{u.key, u.value}] = true
			first, _ := o.consumes(u.by)
			second, _ := o.consumes(others[0].by)
			o.count("consumed-twice", true)
			o.prove("consumed-twice", []use{u, others[0]}, slices.Concat(first, second, o.proof(u.by), o.proof(others[0].by))...)
		}
	}
}

// offsets returns the sorted offsets of a message.
func (o *oracle) offsets(r record) (offsets []int) {
	for _, u := range o.log {
		if u.same(r) {
			offsets = append(offsets, u.offset)
		}
	}
	slices.Sort(offsets)
	return slices.Compact(offsets)
}

func (o *oracle) offset(u use) int {
	if slices.Contains(o.log, u) {
		return u.offset
	}
	return append(o.offsets(u.record), none)[0]
}

func (o *oracle) count(kind string, found bool) {
	if found {
		o.counts[kind]++
	}
}

// overtaken reports whether r was never polled, although a later message was.
func (o *oracle) overtaken(r record) bool {
	return !o.polled(r) && (o.passed(r) || len(o.successorsInLog(r)) > 0 || len(o.sentAfterCommit(r)) > 0)
}

// passed reports whether the offsets show that a polled message follows r.
func (o *oracle) passed(r record) bool {
	own := o.offsets(r)
	return len(own) > 0 && slices.ContainsFunc(o.log, func(u use) bool {
		return u.key == r.key && o.polled(u.record) && o.offsets(u.record)[0] >= own[len(own)-1]
	})
}

// polledSuccessors returns the sends to the key of r that follow it in its call, and were polled.
func (o *oracle) polledSuccessors(r record) []use {
	sends := filter(o.uses, func(u use) bool { return u.send && u.by == o.sender(r) && u.key == r.key })
	at := slices.IndexFunc(sends, func(u use) bool { return u.same(r) })
	return filter(sends[at+1:], func(u use) bool { return o.polled(u.record) })
}

// successorsInLog returns the polled successors of r, except those that offsets put in order with r.
func (o *oracle) successorsInLog(r record) []use {
	return filter(o.polledSuccessors(r), func(u use) bool { return len(o.offsets(r)) == 0 || len(o.offsets(u.record)) == 0 })
}

// sentAfterCommit returns the final polls of messages that follow r, although r has no offset. They have
// the key of r, and their sends began after a poll had proven that the sender of r committed.
func (o *oracle) sentAfterCommit(r record) []use {
	proof := o.proof(o.sender(r))
	return filter(o.uses, func(u use) bool {
		sender := o.sender(u.record)
		return len(proof) > 0 && len(o.offsets(r)) == 0 && !u.send && u.by.final && u.by.ok() && u.key == r.key && sender != nil && sender.begin > proof[0].end
	})
}

func (o *oracle) judgeMessages() {
	for i, u := range o.log {
		before := filter(o.log[:i], func(v use) bool { return v.key == u.key && v.offset == u.offset })
		o.count("inconsistent-offsets", len(before) > 0 && !slices.ContainsFunc(before, func(v use) bool { return v.same(u.record) }))
	}
	for i, u := range o.uses {
		sender := o.sender(u.record)
		o.count("precommitted-read", !u.send && sender == u.by)
		if !slices.ContainsFunc(o.uses[:i], func(v use) bool { return v.same(u.record) }) {
			o.count("duplicate", len(o.offsets(u.record)) > 1)
			o.count("garbage-read", sender == nil)
			o.count("G1a", sender != nil && sender.outcome == histories.Fail && o.polled(u.record))
			o.count("lost-write", sender != nil && o.committed(sender) && o.lost(u.record))
		}
	}
}

// unseen returns the acknowledged messages that no successful call had polled up to an op.
func (o *oracle) unseen(op int) []use {
	return filter(o.uses, func(u use) bool {
		return u.send && u.by.ok() && u.by.end <= op && !slices.ContainsFunc(o.uses, func(v use) bool {
			return !v.send && v.by.ok() && v.by.end <= op && v.same(u.record)
		})
	})
}

// earlier returns the calls of q's process before q, the latest first.
func (o *oracle) earlier(q *request) []*request {
	earlier := filter(o.requests, func(p *request) bool { return p.process == q.process && p.begin < q.begin })
	slices.Reverse(earlier)
	return earlier
}

func (q *request) polls() bool {
	return q.ok() && slices.ContainsFunc(q.mops, func(m micro) bool { return !m.send })
}

// reassigns reports whether q may have replaced the consumer's keys.
func (q *request) reassigns() bool { return q.mops == nil && q.outcome != histories.Fail }

// late reports whether q began after the last acknowledged send.
func (o *oracle) late(q *request) bool {
	return !slices.ContainsFunc(o.uses, func(u use) bool { return u.send && u.by.ok() && u.by.end > q.begin })
}

// finalsMissing returns the final polls that had to return r.
func (o *oracle) finalsMissing(r record) []*request {
	return filter(o.requests, func(q *request) bool {
		assigns := filter(o.earlier(q), (*request).reassigns)
		return q.polls() && o.late(q) && (o.sender(r).ok() || o.proof(o.sender(r))[0].end <= q.end) && (q.final && !o.mayEverBeTaken(r) ||
			len(assigns) > 0 && assigns[0].seeks && assigns[0].ok() && o.late(assigns[0]) && slices.Contains(assigns[0].keys, r.key) &&
				len(o.of(q, r.key, false))+len(o.of(q, r.key, true)) == 0 && !slices.ContainsFunc(o.requests, func(p *request) bool {
				return (p.polls() && p.begin > q.begin || o.unrecorded(p) && p.begin > assigns[0].begin) && p.process == q.process && filter(o.earlier(p), (*request).reassigns)[0] == assigns[0]
			}))
	})
}

func (o *oracle) judgeUnseen() {
	unseen := filter(o.uses, func(u use) bool {
		return u.send && o.committed(u.by) && !o.polled(u.record) && (u.by.ok() && o.lost(u.record) || !o.overtaken(u.record))
	})
	doubtful := slices.ContainsFunc(o.uses, func(u use) bool { return u.send && o.committed(u.by) && o.overtaken(u.record) && !o.lost(u.record) })
	errors := filter(unseen, func(u use) bool {
		finals := o.finalsMissing(u.record)
		if o.lost(u.record) {
			return true
		}
		for _, q := range finals {
			if q.final {
				o.prove("unseen", o.withOffsets(u), q)
			}
			if assigns := filter(o.earlier(q), (*request).reassigns); len(assigns) > 0 {
				o.prove("unseen", o.withOffsets(u), assigns[0], q)
			}
		}
		if len(finals) == 0 {
			o.prove("unseen", o.withOffsets(u), u.by) // with a further call, prove demands no final poll
		}
		proven := o.Drained && !o.mayEverBeTaken(u.record) || len(finals) > 0
		doubtful = doubtful || !proven && o.Drained
		return proven
	})
	attempted := slices.ContainsFunc(o.requests, func(q *request) bool {
		return o.late(q) && (q.seeks || q.final && slices.ContainsFunc(q.mops, func(m micro) bool { return !m.send }))
	})
	o.vacuous = doubtful || attempted && len(errors) < len(unseen) || !slices.ContainsFunc(o.uses, func(u use) bool { return u.send && o.polled(u.record) })
	if o.harmless = len(errors) == 0; !o.harmless {
		unseen = errors
	}
	for range unseen {
		o.count("unseen", true)
	}
}

func (o *oracle) of(q *request, key int, send bool) []use {
	return filter(o.uses, func(u use) bool { return u.by == q && u.key == key && u.send == send })
}

func (o *oracle) judgeOrder(q *request, key int, send bool, verb string) {
	step := func(u, v use, prefix string) {
		from, to := o.offset(u), o.offset(v)
		if from != none && to != none {
			o.proveStep(u, v, prefix, verb)
			o.count(prefix+"nonmonotonic-"+verb, to <= from)
			o.count(prefix+verb+"-skip", (!send || prefix != "") &&
				slices.ContainsFunc(o.log, func(w use) bool { return w.key == key && from < w.offset && w.offset < to }))
		}
	}
	own := o.of(q, key, send)
	for i := 1; i < len(own) && (send || q.end == none || !slices.Contains(q.keys, key)); i++ {
		step(own[i-1], own[i], "int-")
	}
	if len(own) == 0 || send && q.outcome == histories.Fail {
		return
	}
	for _, p := range o.earlier(q) {
		if p.reassigns() && (p.seeks || !slices.Contains(p.keys, key)) || !send && p.blank && o.unrecorded(p) {
			return
		}
		if before := o.of(p, key, send); p.ok() && len(before) > 0 {
			step(before[len(before)-1], own[0], "")
			return
		}
	}
}

// permits reports whether a kind of anomaly leaves the history valid.
func (o *oracle) permits(kind string) bool {
	subscribes := slices.ContainsFunc(o.requests, func(q *request) bool { return q.f == "subscribe" && q.reassigns() })
	switch kind {
	case "poll-skip", "nonmonotonic-poll":
		return o.SubVia == "subscribe" || o.SubVia == "" && subscribes
	case "unseen":
		return o.harmless
	}
	return kind == "int-send-skip" || strings.HasPrefix(kind, "G0") || strings.HasPrefix(kind, "G1c") && o.WWDeps
}

// Dependencies between two calls, as bits.
const (
	ww = 1 << iota
	wr
	process
	realtime
)

// dependencies returns the dependencies from each call to each other.
func (o *oracle) dependencies() [][]int {
	calls := filter(o.requests, func(q *request) bool { return q.mops != nil && o.committed(q) })
	place := map[use]int{} // the offsets of sends, unless another message has them too
	for _, u := range o.uses {
		if own := o.offsets(u.record); u.send && len(own) > 0 &&
			!slices.ContainsFunc(o.log, func(v use) bool { return v.key == u.key && v.offset == own[0] && v.value != u.value }) {
			place[u] = own[0]
		}
	}
	edges := make([][]int, len(calls))
	for i, p := range calls {
		edges[i] = make([]int, len(calls))
		for j, q := range calls {
			if p.ok() && p.end < q.begin {
				edges[i][j] |= realtime
				if p.process == q.process {
					edges[i][j] |= process
				}
			}
		}
	}
	for _, u := range o.uses {
		for _, v := range o.uses {
			i, j := slices.Index(calls, u.by), slices.Index(calls, v.by)
			if !u.send || i < 0 || j < 0 || i == j {
				continue
			}
			if !v.send && v.same(u.record) {
				edges[i][j] |= wr
			}
			if from, ok := place[u]; o.WWDeps && ok && u.key == v.key && from < place[v] {
				edges[i][j] |= ww
			}
		}
	}
	return edges
}

// cyclic reports whether the edges with these dependencies have a cycle.
func cyclic(edges [][]int, dependencies int) bool {
	reach := make([]uint64, len(edges))
	for range edges {
		for i := range edges {
			for j, e := range edges[i] {
				if e&dependencies != 0 {
					reach[i] |= 1<<j | reach[j]
				}
			}
		}
	}
	for i := range reach {
		if reach[i]>>i&1 != 0 {
			return true
		}
	}
	return false
}

// lag returns the worst lag of a key, in ops.
func (o *oracle) lag(key int) (worst int) {
	for _, q := range filter(o.requests, (*request).polls) {
		position, has := none, false
		for _, p := range append([]*request{q}, o.earlier(q)...) {
			if p.reassigns() {
				listed := slices.Contains(p.keys, key)
				if has = has || listed && p.f == "assign"; p.seeks || !listed {
					break
				}
			}
			for _, u := range o.of(p, key, false) {
				if p.ok() && o.offset(u) != none {
					position, has = max(position, o.offset(u)), true
				}
			}
		}
		for _, u := range o.log {
			if has && u.key == key && u.offset > position {
				worst = max(worst, q.begin-u.by.end)
			}
		}
	}
	return worst
}

// repeats returns how often a subscriber polled a message again.
func (o *oracle) repeats() (n int) {
	consumed := filter(o.uses, func(u use) bool {
		assigns := filter(o.earlier(u.by), func(p *request) bool { return p.mops == nil && p.ok() })
		return !u.send && u.by.ok() && len(assigns) > 0 && assigns[0].f == "subscribe"
	})
	for i, u := range consumed {
		if slices.ContainsFunc(consumed[:i], func(v use) bool { return v.by.process == u.by.process && v.same(u.record) }) {
			n++
		}
	}
	return n
}
