package targets

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/idempotent"
	"github.com/torture-harness/torture/internal/linked"
	"github.com/torture-harness/torture/internal/variant"
)

// audit generates the final operations of the workload idempotency, in rounds. The first round repeats
// some requests. The others read the accounts, until no effect and no delivery is missing.
//
// Near the end of the time limit, the reads of what is still missing are marked as overdue. Before
// that, all reads must have succeeded for the recovery time, and shown nothing new. So a system that
// works off a backlog gets no overdue read.
type audit struct {
	p *Params
	progress
	news  auditEvents   // the events that books lacks
	load  batches       // of the completed attempts before the final operations
	books books         // as of the start of the round, or of a batch of the load
	round gen.Generator // nil: it has ended
	n     uint64        // number of rounds so far

	began   histories.Time // start of the first round
	overdue bool           // the reads are overdue
	polled  bool           // a read was repeated since the last time that all accounts were read
}

// An auditEvent is a client's completion.
type auditEvent struct {
	gen.Op
	key string // the idempotency key of an attempt
}

type auditEvents = linked.List[auditEvent]

func (a *audit) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	if !ev.Process.Client() {
		return a
	}
	next := *a
	next.round = gen.Tell(a.round, ctx.At(a.n), ev)
	if ev.F == idempotent.Submit {
		next.progress = a.after(ev)
	}
	if ev.Type != histories.Invoke && (ev.Final || ev.F == idempotent.Submit) {
		next.news = a.news.With(auditEvent{ev, a.keyOf(ev.Process)})
	}
	ofLoad := ev.Type != histories.Invoke && !ev.Final && ev.F == idempotent.Submit
	if ofLoad && next.load.count() { // the books take less memory than the events
		next.books, next.news = a.books.with(a.p, next.news), auditEvents{}
	}
	return &next
}

func (a *audit) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *a
	op, rest, at := gen.Ask(a.round, ctx.At(a.n))
	next.round = rest
	if op != nil || rest != nil || !ctx.AllFree() {
		return op, &next, at
	}
	next.books, next.news, next.n = a.books.with(a.p, a.news), auditEvents{}, a.n+1
	switch {
	case len(next.books.tallies) == 0 || len(next.books.nodes(a.p)) == 0:
		return nil, nil, 0
	case a.n == 0:
		next.began, next.round = ctx.Time, gen.TimeLimit(a.p.Recovery/2, next.spread(next.lastRepeats()))
	case a.n == 1:
		next.round = next.spread(next.reads())
	default:
		if next.round = next.rereads(ctx.Time); next.round == nil {
			return nil, nil, 0
		}
	}
	return next.Op(ctx)
}

// lastRepeats returns attempts of the requests that the last faults have interrupted, of the latest
// ones, and of some from the whole run.
func (a *audit) lastRepeats() (ops []gen.Op) {
	const latest, samples = 8, 16
	var requests []int
	for _, r := range a.waiting {
		requests = append(requests, r.request)
	}
	for i := range latest {
		requests = append(requests, max(0, a.books.lastRequest-i))
	}
	for i := range samples {
		requests = append(requests, a.books.lastRequest*i/samples)
	}
	nodes := a.books.nodes(a.p)
	for i, n := range requests {
		if repeatable(n) && !slices.Contains(requests[:i], n) {
			op := a.p.attemptOf(n)
			op.Node = nodes[i%len(nodes)]
			op.Ext = map[string]json.RawMessage{idempotent.LastRepeat: json.RawMessage("true")}
			ops = append(ops, op)
		}
	}
	return ops
}

// rereads returns the next round after all accounts were read once, or nil in the end.
func (a *audit) rereads(now histories.Time) gen.Generator {
	const pauseMax = 2 * time.Second
	reads, waited := a.reads(), (now - a.began).Duration()
	switch {
	case len(reads) == 0 && a.polled: // a duplicate may have arrived with the backlog, in an account that was complete
		a.books, a.polled = a.books.outdated(), false
		return a.spread(a.reads())
	case len(reads) == 0, a.overdue && !a.books.unanswered:
		return nil
	}
	standsStill := (now - a.books.unsettled).Duration() >= a.p.Recovery
	nearLimit := waited >= a.p.CatchUpLimit*4/5
	a.overdue = a.overdue || standsStill && nearLimit
	a.polled = a.polled || !a.books.closing
	if a.overdue {
		for i := range reads {
			reads[i].Ext = map[string]json.RawMessage{idempotent.Overdue: json.RawMessage("true")}
		}
	}
	pause := max(catchUpPause, min(waited/8, a.p.CatchUpLimit/20, pauseMax))
	return gen.Seq(gen.Sleep(pause), a.spread(reads))
}

// reads returns the reads that have not succeeded yet, or whose latest result lacks something.
func (a *audit) reads() (ops []gen.Op) {
	nodes := a.books.nodes(a.p)
	for i, t := range a.books.tallies {
		hasStrays := t.Strays() != nil
		for _, node := range nodes {
			if missing, read := t.Unlisted(node); !read || missing != nil || hasStrays {
				ops = append(ops, gen.Op{F: idempotent.Effects, Key: a.p.nthKey(i), Node: node})
			}
		}
		if missing, read := t.Undelivered(); a.p.has(variant.Downstream) && (!read || missing != nil) {
			ops = append(ops, gen.Op{F: idempotent.Downstream, Key: a.p.nthKey(i), Node: nodes[i%len(nodes)]})
		}
	}
	return ops
}

// spread returns a generator in which a few clients of each node share its operations. Each client
// stays at its own node, since it would need another process for any other.
func (a *audit) spread(ops []gen.Op) gen.Generator {
	const perNodeMax = 4
	serving := slices.DeleteFunc(slices.Clone(a.p.Nodes), func(node string) bool { return a.books.service[node] == unasked })
	perNode := max(1, min(perNodeMax, a.p.Clients/len(serving)))
	parts, given := make([][]gen.Generator, min(a.p.Clients, perNode*len(serving))), map[string]int{}
	for _, op := range ops {
		client := (slices.Index(serving, op.Node) + given[op.Node]%perNode*len(serving)) % len(parts)
		parts[client] = append(parts[client], gen.Of(op))
		given[op.Node]++
	}
	var clients []gen.Share
	for _, part := range parts {
		clients = append(clients, gen.Share{Threads: 1, Generator: gen.Seq(part...)})
	}
	return gen.Reserve(nil, clients...)
}

// books is the state of the accounts and the nodes, as the completions so far show it. It is never modified.
type books struct {
	tallies     []*idempotent.Tally // by the number of the account
	service     map[string]nodeService
	lastRequest int            // the greatest number of a request
	unsettled   histories.Time // when a read last failed, or showed something new
	unanswered  bool           // a read of the latest round has not succeeded
	closing     bool           // all accounts are being read for the last time
}

// A nodeService says how a node has responded to final reads.
type nodeService int

const (
	unasked   nodeService = iota // it takes no clients
	silent                       // it has answered none
	redirects                    // its latest answer was not-leader
	serves
)

// nodes returns the nodes to read from. During an election these are all that have answered.
func (b books) nodes(p *Params) (nodes []string) {
	for _, want := range []nodeService{serves, redirects} {
		if nodes = slices.DeleteFunc(slices.Clone(p.Nodes), func(node string) bool { return b.service[node] != want }); len(nodes) > 0 {
			break
		}
	}
	return nodes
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
func (b books) with(p *Params, news auditEvents) books {
	service := map[string]nodeService{}
	maps.Copy(service, b.service)
	b.tallies, b.service, b.unanswered = slices.Clone(b.tallies), service, false
	copied := map[int]bool{}
	for _, ev := range news.Items() {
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
			b.addRead(b.tallies[i], ev.Op)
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
func (b *books) addRead(t *idempotent.Tally, done gen.Op) {
	if done.Type != histories.OK {
		b.unanswered, b.unsettled = true, done.Time
		b.service[done.Node] = max(silent, b.service[done.Node])
		if refused(done) {
			b.service[done.Node] = redirects
		}
		return
	}
	b.service[done.Node] = serves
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
