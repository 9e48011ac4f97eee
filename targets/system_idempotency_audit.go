package targets

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

// An audit is the state of the final operations of the workload idempotency. It begins with the steps
// below. The later rounds read the accounts, until no effect and no delivery is missing.
type audit struct {
	progress
	books   books
	step    int // the next one
	sender  testSender
	loaded  int  // the greatest number of a request of the load
	trailed int  // the number of the first account with a trailer
	overdue bool // the reads are overdue
	polled  bool // a read has lacked something since the last time that all accounts were read
}

// The steps of an audit. Each node first gets new requests, which are then repeated like those of the load. A second
// effect of a repeat may lag like any other, but the audit cannot expect one. So more new requests, the trailers,
// follow the repeats. Their effects must arrive before the last reads.
const (
	sendNew = iota
	sendRepeats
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
func (a *audit) next(p Params, past rounds.Past) (round gen.Generator) {
	if len(a.books.served) == 0 {
		return nil
	}
	for {
		if round, a.sender = a.sender.next(p, past); round != nil {
			return round
		}
		nodes := answeringNodes(p, past.Finals)
		switch a.step++; a.step - 1 {
		case sendNew:
			a.loaded, a.sender = a.books.lastRequest, testSender{refusals: []system.NoEffect{idempotent.KeyInUse}, patience: p.Recovery / 4}
			for _, r := range a.newRequests(p, nodes, max(objects, 2*len(nodes))) {
				a.sender = a.sender.with(r, r, r) // each attempt has a new key, and a node must tell those of one account apart
			}
		case sendRepeats:
			a.sender = a.sender.with(a.repeats(p, past, append(acknowledgedTests(past.Finals), a.lastRepeats()...))...)
		case sendTrailers:
			const trailers = 3
			a.trailed = a.books.lastRequest/requestsPerAccount + 1
			a.sender = a.sender.with(a.newRequests(p, nodes, trailers)...)
		case readTrailers:
			if reads := a.reads(p, a.trailed); reads != nil {
				return p.spread(past, reads)
			}
		case readOthers:
			if reads := a.reads(p, 0); reads != nil {
				a.polled = a.reads(p, a.trailed) != nil
				return p.spread(past, reads)
			}
		default:
			return a.rereads(p, past)
		}
	}
}

// acknowledgedTests returns the numbers of the test requests that have succeeded.
func acknowledgedTests(finals []gen.Op) (requests []int) {
	for _, c := range testCalls(finals) {
		if n, _ := requestNumber(idempotent.KeyOf(c.asked.Value)); c.done.Type == histories.OK {
			requests = append(requests, n)
		}
	}
	return requests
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
		add(max(0, a.loaded-i))
	}
	for i := range samples {
		add(a.loaded * i / samples)
	}
	return requests
}

// newRequests returns n test requests that use the nodes in turn. Each has a new account, so that they reach several shards.
func (a *audit) newRequests(p Params, nodes []string, n int) []testRequest {
	first := a.books.lastRequest/requestsPerAccount + 1
	tests := atEachNode(nodes, 0, n, func(i, attempt int) gen.Op {
		return p.attemptOf((first+i)*requestsPerAccount + attempt%requestsPerAccount)
	})
	for i := range tests {
		tests[i].object = string(p.nthKey(first + i))
	}
	return tests
}

// repeats returns a test request for one more attempt of each request, at the nodes in turn. These are sent
// for half of the recovery time, or for repeatingMin.
func (a *audit) repeats(p Params, past rounds.Past, requests []int) (tests []testRequest) {
	const repeatingMin = 2 * time.Second
	for i, n := range requests {
		op, nodes := p.attemptOf(n), a.books.nodes(p, n/requestsPerAccount)
		op.Ext = map[string]json.RawMessage{idempotent.LastRepeat: json.RawMessage("true")}
		tests = append(tests, testRequest{
			op: func(int) gen.Op { return op }, node: nodes[i%len(nodes)], object: string(op.Key), until: past.Now.Add(max(p.Recovery/2, repeatingMin)),
		})
	}
	return tests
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
