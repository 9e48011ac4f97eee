package targets

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/idempotent"
	"github.com/torture-harness/torture/internal/outage"
	"github.com/torture-harness/torture/internal/rounds"
	"github.com/torture-harness/torture/internal/variant"
)

// An audit is the state of the final operations of the workload idempotency. Its first rounds are the steps
// below. The others read the accounts, until no effect and no delivery is missing.
type audit struct {
	progress
	books   books
	trailed int  // the number of the first account with a trailer
	overdue bool // the reads are overdue
	polled  bool // a read has lacked something since the last time that all accounts were read
}

// The first rounds of an audit. A second effect of a repeat may lag like any other, but the audit cannot
// expect one. So new requests, the trailers, follow the repeats. Their effects must arrive before the last reads.
const (
	sendRepeats = iota
	sendTrailers
	readTrailers
	readOthers
)

// An auditEvent is a client's completion.
type auditEvent struct {
	gen.Op
	key string // the idempotency key of an attempt
}

// auditOf is the Workload.CatchUp of idempotency.
func auditOf(p Params) gen.Generator {
	return rounds.Plan[audit]{
		Summarize: func(a audit, events []gen.Op) audit { return a.with(p, events) },
		Next: func(a audit, past rounds.Past) (gen.Generator, audit) {
			a = a.with(p, past.Latest)
			round := a.next(p, past)
			if round == nil && past.Rounds < readOthers { // a step without operations
				round = gen.Sleep(0)
			}
			return round, a
		},
	}.Generator()
}

// with returns a after more events of clients.
func (a audit) with(p Params, events []gen.Op) audit {
	var news []auditEvent
	for _, ev := range events {
		if ev.Type != histories.Invoke && (ev.Final || ev.F == idempotent.Submit) {
			news = append(news, auditEvent{ev, a.keyOf(ev.Process)})
		}
		if ev.F == idempotent.Submit {
			a.progress = a.after(ev)
		}
	}
	a.books = a.books.with(p, news)
	return a
}

// next returns the next round, or nil in the end.
func (a *audit) next(p Params, past rounds.Past) gen.Generator {
	if len(a.books.served) == 0 {
		return nil
	}
	switch past.Rounds {
	case sendRepeats:
		return a.attempts(p, past, a.lastRepeats())
	case sendTrailers:
		const trailersMin = 3 // some may fail; with more nodes, each gets one
		var trailers []int
		for i := range max(trailersMin, len(a.books.served)) {
			trailers = append(trailers, a.books.lastRequest+1+i)
		}
		a.trailed = trailers[0] / requestsPerAccount
		return a.attempts(p, past, trailers)
	case readTrailers:
		return p.spread(past, a.reads(p, a.trailed))
	case readOthers:
		if reads := a.reads(p, 0); reads != nil {
			a.polled = a.reads(p, a.trailed) != nil
			return p.spread(past, reads)
		}
	}
	return a.rereads(p, past)
}

// lastRepeats returns the requests that the last faults have interrupted, the latest ones, and some from the
// whole run.
func (a *audit) lastRepeats() (requests []int) {
	const latest, samples = 8, 16
	add := func(n int) {
		if repeatable(n) && !slices.Contains(requests, n) {
			requests = append(requests, n)
		}
	}
	for _, r := range a.waiting {
		add(r.request)
	}
	for i := range latest {
		add(max(0, a.books.lastRequest-i))
	}
	for i := range samples {
		add(a.books.lastRequest * i / samples)
	}
	return requests
}

// attempts returns a round with one attempt of each request, at the nodes in turn. They need not succeed.
// The round ends after half of the recovery time.
func (a *audit) attempts(p Params, past rounds.Past, requests []int) gen.Generator {
	var ops []gen.Op
	for i, n := range requests {
		op, nodes := p.attemptOf(n), a.books.nodes(p, n/requestsPerAccount)
		op.Node, op.Ext = nodes[i%len(nodes)], map[string]json.RawMessage{idempotent.LastRepeat: json.RawMessage("true")}
		ops = append(ops, op)
	}
	return gen.TimeLimit(p.Recovery/2, p.spread(past, ops))
}

// rereads returns the next round after all accounts were read once, or nil in the end.
func (a *audit) rereads(p Params, past rounds.Past) gen.Generator {
	reads := a.reads(p, 0)
	switch {
	case len(reads) == 0 && a.polled: // a duplicate may have arrived with the backlog, in an account that was complete
		a.books, a.polled = a.books.outdated(), false
		return p.spread(past, a.reads(p, 0))
	case len(reads) == 0, a.overdue && !a.books.unanswered:
		return nil
	}
	a.overdue = a.overdue || p.overdue(past, a.books.unsettled)
	a.polled = a.polled || !a.books.closing
	return gen.Seq(gen.Sleep(p.pause(past)), p.marked(past, a.overdue, p.spread(past, reads)))
}

// reads returns the reads that have not succeeded yet, or whose latest result lacks something. It leaves out the
// accounts before first.
func (a *audit) reads(p Params, first int) (ops []gen.Op) {
	for i := first; i < len(a.books.tallies); i++ {
		t, nodes := a.books.tallies[i], a.books.nodes(p, i)
		hasStrays := t.Strays() != nil
		for _, node := range nodes {
			if missing, read := t.Unlisted(node); !read || missing != nil || hasStrays {
				ops = append(ops, gen.Op{F: idempotent.Effects, Key: p.nthKey(i), Node: node})
			}
		}
		if missing, read := t.Undelivered(); p.has(variant.Downstream) && (!read || missing != nil) {
			ops = append(ops, gen.Op{F: idempotent.Downstream, Key: p.nthKey(i), Node: nodes[i%len(nodes)]})
		}
	}
	return ops
}

// books is the state of the accounts and the nodes, as the completions so far show it. It is never modified.
type books struct {
	tallies     []*idempotent.Tally // by the number of the account
	served      map[string]bool     // by node that has answered a final read: one has succeeded
	refused     map[accountAt]bool  // the latest answer was not-leader
	lastRequest int                 // the greatest number of a request
	unsettled   histories.Time      // when a read last failed, or showed something new
	unanswered  bool                // a read of the latest round has not succeeded
	closing     bool                // all accounts are being read for the last time
}

// An accountAt is an account, by its number, at a node.
type accountAt struct {
	account int
	node    string
}

// nodes returns the nodes to read an account from: those that have served a read, unless they leave this account
// to another node. If none remains, as during an election or for another shard, it returns all that have answered.
func (b books) nodes(p Params, account int) []string {
	var answering, serving []string
	for _, node := range p.Nodes {
		served, answered := b.served[node]
		if answered {
			answering = append(answering, node)
		}
		if served && !b.refused[accountAt{account, node}] {
			serving = append(serving, node)
		}
	}
	if serving == nil {
		return answering
	}
	return serving
}

// outdated returns b such that all accounts need new reads.
func (b books) outdated() books {
	b.tallies, b.closing = slices.Clone(b.tallies), true
	for i, t := range b.tallies {
		b.tallies[i] = t.Clone()
		b.tallies[i].Outdate()
	}
	return b
}

// with returns b after more events.
func (b books) with(p Params, news []auditEvent) books {
	b.tallies, b.served, b.refused, b.unanswered = slices.Clone(b.tallies), copyOf(b.served), copyOf(b.refused), false
	copied := map[int]bool{}
	for _, ev := range news {
		number, _ := strconv.Atoi(strings.Trim(string(ev.Key), `"k`))
		i := number - p.FirstKey
		for len(b.tallies) <= i {
			b.tallies = append(b.tallies, idempotent.NewTally())
		}
		if !copied[i] {
			b.tallies[i], copied[i] = b.tallies[i].Clone(), true
		}
		if ev.F == idempotent.Submit {
			b.addAttempt(b.tallies[i], ev)
		} else {
			b.addRead(i, ev.Op)
		}
	}
	return b
}

func (b *books) addAttempt(t *idempotent.Tally, done auditEvent) {
	if n, numbered := requestNumber(done.key); numbered {
		b.lastRequest = max(b.lastRequest, n)
	}
	t.Outdate()
	if id, err := idempotent.IDOf(done.Value); done.Type == histories.OK && err == nil {
		t.Acknowledge(idempotent.Effect{Key: done.key, ID: id})
	}
}

// addRead adds a final read. It ignores a result of the wrong shape, which the checker reports.
func (b *books) addRead(account int, done gen.Op) {
	t, succeeded := b.tallies[account], done.Type == histories.OK
	// A node that had crashed for good before its first answer gets no further operation.
	if _, answered := b.served[done.Node]; succeeded || refused(done) && (answered || done.Error != outage.EndedByItself) {
		b.served[done.Node], b.refused[accountAt{account, done.Node}] = b.served[done.Node] || succeeded, !succeeded
	}
	if !succeeded {
		b.unanswered, b.unsettled = true, done.Time
		return
	}
	grew := false
	if done.F == idempotent.Effects {
		effects, _ := idempotent.ParseEffects(done.Value)
		grew = t.List(done.Node, effects)
	} else {
		ids, _ := idempotent.ParseDeliveries(done.Value)
		grew = t.Deliver(ids)
	}
	if grew {
		b.unsettled = done.Time
	}
}
