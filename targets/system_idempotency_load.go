package targets

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// The mix of the workload idempotency. Most operations are new requests, since a fault must meet one
// of them between two of its steps.
const (
	retryShare   = 0.5  // of all operations, while retries are due
	successShare = 0.07 // of the other operations: repeats of the latest success
	pendingShare = 0.04 // repeats of the latest request, which may be anywhere on its way
	oldShare     = 0.06 // repeats of any earlier request
	burstShare   = 0.15 // of new requests and retries: two or three clients send them at the same instant

	elsewhereShare = 0.5 // of the attempts that directly follow one of their request: they avoid its node
)

// repeatable reports whether the request with the number n may get further attempts. The others are sent
// only once, even after an unknown outcome, since a repeat may complete what an interrupted attempt has left half done.
// Every eighth request is not repeatable.
func repeatable(n int) bool { return n%8 != 7 }

// submissions is the endless generator of the workload idempotency.
type submissions struct {
	p *Params
	progress
	n     uint64 // operations so far
	fresh int    // number of the next new request
	last  int    // request of the latest operation
	node  string // its node
	twins int    // number of further attempts of that request that begin at once
}

func (g *submissions) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(g.n)
	r, next := ctx.At(0).Rand(), *g
	next.n++
	if next.twins > 0 {
		next.twins--
	} else {
		next.choose(r, ctx.Time)
	}
	attempt := g.p.attemptOf(next.last)
	if next.twins > 0 {
		attempt.Ext = map[string]json.RawMessage{gen.Burst: json.RawMessage("true")}
	}
	op := ctx.Fill(attempt)
	if op == nil {
		return nil, g, 0
	}
	// Each client has its own node, so an attempt at another node needs another client.
	const draws = 4
	avoidsNode := next.last == g.last && r.Float64() < elsewhereShare
	for i := uint64(1); avoidsNode && op.Node == g.node && i <= draws; i++ {
		op = ctx.At(i).Fill(attempt)
	}
	next.node = op.Node
	return op, &next, 0
}

// choose sets the request of the next operation, and the number of its twins.
func (g *submissions) choose(r *rand.Rand, now histories.Time) {
	if n, due := g.dueRetry(now); due && r.Float64() < retryShare {
		g.last, g.twins = n, drawTwins(r)
		return
	}
	earlier := -1
	switch x := r.Float64(); {
	case g.fresh == 0:
	case x < successShare:
		earlier = g.succeeded
	case x < successShare+pendingShare:
		earlier = g.fresh - 1
	case x < successShare+pendingShare+oldShare:
		earlier = r.IntN(g.fresh)
	}
	if earlier >= 0 && repeatable(earlier) {
		g.last = earlier
		return
	}
	g.last = g.fresh
	g.fresh++
	if repeatable(g.last) {
		g.twins = drawTwins(r)
	}
}

func drawTwins(r *rand.Rand) int {
	switch x := r.Float64(); {
	case x < burstShare/4:
		return 2
	case x < burstShare:
		return 1
	}
	return 0
}

func (g *submissions) Update(_ gen.Context, ev gen.Op) gen.Generator {
	if ev.F != idempotent.Submit || !ev.Process.Client() {
		return g
	}
	next := *g
	next.progress = g.after(ev)
	return &next
}

const (
	// waitingMax limits the interrupted requests that await a retry, and separately the other ones. The oldest
	// ones stay, since those were in flight when a fault began. Later ones may never have arrived.
	waitingMax = 128
	// The first retry is immediate. The pause then doubles, so that triesMax attempts outlast most faults.
	// A request whose attempts have all failed gets the longest pause at once. A service may store a refusal,
	// such as a declined card, and quick retries of those would crowd out new requests.
	retryPauseMin, retryPauseMax = 50 * time.Millisecond, 4 * time.Second
	triesMax                     = 16

	inFlight = histories.Time(math.MaxInt64)
)

// progress follows the attempts of all clients. Its slices are never modified.
type progress struct {
	open      []openAttempt
	waiting   []retry // the requests that await a retry, the oldest first
	succeeded int     // the request of the latest success
}

type openAttempt struct {
	process histories.Process
	key     string
}

type retry struct {
	request, tries int
	due            histories.Time // or inFlight
	interrupted    bool           // an attempt has had an unknown outcome
}

// pause returns the time from the end of an unsuccessful retry to the next one.
func (r retry) pause() time.Duration {
	if !r.interrupted {
		return retryPauseMax
	}
	return min(retryPauseMin<<(r.tries-1), retryPauseMax)
}

// keyOf returns the idempotency key of the attempt that the process has in flight, or "".
func (p progress) keyOf(process histories.Process) string {
	i := slices.IndexFunc(p.open, func(a openAttempt) bool { return a.process == process })
	if i < 0 {
		return ""
	}
	return p.open[i].key
}

// after returns p after the invocation or the completion of an attempt.
// The error key-in-use starts no retries, but does not end those that another outcome has started.
func (p progress) after(ev gen.Op) progress {
	key := p.keyOf(ev.Process)
	if ev.Type == histories.Invoke {
		key = idempotent.KeyOf(ev.Value)
		p.open = append(slices.Clip(p.open), openAttempt{ev.Process, key})
	} else {
		p.open = slices.DeleteFunc(slices.Clone(p.open), func(a openAttempt) bool { return a.process == ev.Process })
	}
	n, numbered := requestNumber(key)
	if !numbered {
		return p
	}
	if ev.Type == histories.OK {
		p.succeeded = n
	}
	interrupted := ev.Type == histories.Info
	i := slices.IndexFunc(p.waiting, func(r retry) bool { return r.request == n })
	if i < 0 {
		// Some services refuse every repeat as key-in-use. Retries of those would crowd out the interrupted requests.
		needsRetry := interrupted || ev.Type == histories.Fail && ev.Error != idempotent.KeyInUse
		if needsRetry && repeatable(n) && p.countWaiting(interrupted) < waitingMax {
			p.waiting = append(slices.Clip(p.waiting), retry{n, 1, ev.Time, interrupted})
		}
		return p
	}
	p.waiting = slices.Clone(p.waiting)
	switch r := &p.waiting[i]; {
	case ev.Type == histories.Invoke:
		r.due = inFlight
	case ev.Type == histories.OK, r.tries+1 >= triesMax:
		p.waiting = slices.Delete(p.waiting, i, i+1)
	default:
		r.interrupted = r.interrupted || interrupted
		r.due = ev.Time.Add(r.pause())
		r.tries++
	}
	return p
}

// countWaiting returns the number of the requests that await a retry and were interrupted, or were not.
func (p progress) countWaiting(interrupted bool) (n int) {
	for _, r := range p.waiting {
		if r.interrupted == interrupted {
			n++
		}
	}
	return n
}

// dueRetry returns the oldest request whose pause is over.
func (p progress) dueRetry(now histories.Time) (n int, due bool) {
	i := slices.IndexFunc(p.waiting, func(r retry) bool { return r.due <= now })
	if i < 0 {
		return 0, false
	}
	return p.waiting[i].request, true
}
