package canary

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/system"
)

const (
	// rateMax is the greatest number of canaries per second.
	rateMax = 100
	// reconnectEvery is the least time between two new clients of a process. Each may start a program.
	// A client is replaced after the outcome fail, unless the error is not-leader or a declared refusal.
	reconnectEvery = time.Second
	// arrearsMax is the longest delay that a probe makes up for. A longer burst would be more than the
	// load that the system has borne before the faults.
	arrearsMax = 250 * time.Millisecond
)

// Phase sends the probes of one run. The run's loop passes every event to Note, and calls Begin when
// all other phases have ended.
type Phase struct {
	account *recovery.Account
	rate    float64
	work    gen.Generator // the workload, where the main phase has left it; nil: it has ended
	told    int           // index of the latest event that work knows

	checked func(gen.Generator) gen.Generator // see Check; nil: the history has only records of the canaries

	begun       bool
	inFlight    map[histories.Process]histories.Op
	refused     map[histories.Process]bool // the client of the process may have lost its connection
	reconnected map[histories.Process]histories.Time
}

// New returns the phase for a run whose clients send rate requests per second.
func New(o recovery.Options, rate float64) *Phase {
	return &Phase{
		account: recovery.NewAccount(o), rate: rate, inFlight: map[histories.Process]histories.Op{},
		refused: map[histories.Process]bool{}, reconnected: map[histories.Process]histories.Time{},
	}
}

// Check makes the history have each canary also as a test request, so that the workload's checker judges its result.
// shape returns the canaries' workload with the restrictions that keep the history small.
func (p *Phase) Check(shape func(work gen.Generator) gen.Generator) { p.checked = shape }

// Follow returns a generator with the operations of work, for the main phase. The canaries continue
// where that generator stops, so they repeat no value that must be unique. A nil Phase returns work.
func (p *Phase) Follow(work gen.Generator) gen.Generator {
	if p == nil || work == nil {
		return work
	}
	return &followed{p, work}
}

// Use makes work the source of the canaries, for a workload that cannot simply go on. It replaces
// Follow, and does nothing for a nil Phase.
func (p *Phase) Use(work gen.Generator) {
	if p != nil {
		p.work = gen.Clients(work)
	}
}

type followed struct {
	phase *Phase
	work  gen.Generator
}

func (f *followed) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := gen.Ask(f.work, ctx)
	if op == nil && rest == nil {
		return nil, nil, 0
	}
	return op, &followed{f.phase, rest}, at
}

// Update saves the workload's state. Op must not do that, since its caller may discard the result.
func (f *followed) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	work := gen.Tell(f.work, ctx, ev)
	f.phase.work, f.phase.told = gen.Clients(work), ev.Index
	return &followed{f.phase, work}
}

func (f *followed) String() string { return gen.Describe(f.work) }

// Note takes the next event of the run, after the run's generator has got it. It returns the ops that
// the history gets for it, with consecutive indices. The invocation of a recovery read or of an unchecked canary has none.
func (p *Phase) Note(ctx gen.Context, ev histories.Op) (ops []histories.Op) {
	invoked, hidden := p.inFlight[ev.Process]
	final := ev
	final.Final = true
	switch {
	case !ev.Process.Client() || ev.Final:
	case ev.Type == histories.Invoke && (p.begun || ev.Ext[untilField] != nil):
		p.inFlight[ev.Process] = ev
		if p.begun && Reconnects(ev) {
			p.refused[ev.Process], p.reconnected[ev.Process] = false, ev.Time
		}
		if p.begun && p.checked != nil {
			return []histories.Op{catchup.AsCanary(final)}
		}
		return nil
	case hidden:
		delete(p.inFlight, ev.Process)
		fromNode := ev.Error == string(system.NotLeader) || p.account.Declares(ev.F, ev.Error)
		if p.begun && ev.Type == histories.Fail && !fromNode {
			p.refused[ev.Process] = true
		}
		if ev = recordOf(invoked, ev); p.begun && p.checked != nil {
			ops, ev.Index = append(ops, final), ev.Index+1
		}
	case ev.Index > p.told: // the operation has outlasted the main phase
		p.work = gen.Tell(p.work, ctx, ev)
	}
	p.account.Add(ev)
	return append(ops, ev)
}

// Withhold keeps Note from passing the completion ev to the workload, which has been told of another one.
func (p *Phase) Withhold(ev histories.Op) { p.told = ev.Index }

// Faulty reports whether the end of some fault has not been verified.
func (p *Phase) Faulty() bool { return p.account.Faulty() }

// Healed reports whether all faults have ended, and no node has failed or has damaged data.
func (p *Phase) Healed(ctx gen.Context) bool {
	impaired := func(node histories.Player) bool { return node.Failed || node.Damaged }
	return !p.account.Faulty() && !slices.ContainsFunc(ctx.Roles(), impaired)
}

// Serves reports whether the system has healed, and no final operation was refused for the whole time.
func (p *Phase) Serves(ctx gen.Context) bool { return p.Healed(ctx) && !p.account.FinalUnserved() }

// Begin returns the generator of the canaries. It returns nil if they have been sent already, or if
// they could prove nothing, since Serves is false. A system without Options.Patience gets none.
func (p *Phase) Begin(ctx gen.Context) gen.Generator {
	if p.begun || p.work == nil || p.account.Patience == 0 || !p.Serves(ctx) {
		return nil
	}
	if p.begun = true; p.checked != nil {
		p.work = p.checked(p.work)
	}
	limit := p.account.Recovery + 2*p.account.Patience // for a workload that has no request; see recovery.Probe.Until
	if p.account.Aftermath.Collapsed() {               // the canaries only show whether the pause has helped
		limit = afterCollapse
	}
	return gen.TimeLimit(limit, &probing{phase: p, work: p.work, rate: min(p.rate, rateMax), next: ctx.Time})
}

// probing is the generator of a probe: of the canaries once the phase has begun, and before that of the aftermath.
type probing struct {
	phase *Phase
	work  gen.Generator  // nil: it has no more operations
	rate  float64        // requests per second
	next  histories.Time // of the next request
}

func (g *probing) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	probe, end := g.phase.account.Aftermath, histories.Time(0)
	if g.phase.begun {
		probe = g.phase.account.Canaries
	}
	decided := probe.Decided() // it may move the end, which must be the same if Op is called again
	if probe != nil {
		end = probe.Until()
	}
	nodeFailed := slices.ContainsFunc(ctx.Roles(), func(n histories.Player) bool { return n.Failed && !n.Damaged })
	switch {
	case g.work == nil, nodeFailed, probe != nil && ctx.Time >= end, decided && ctx.AllFree():
		return nil, nil, 0
	case decided: // a request in flight may yet change that
		return nil, g, 0
	}
	op, next, at := g.request(ctx)
	if op == nil && next.work == nil {
		return nil, nil, 0
	}
	return op, next, gen.Sooner(at, end)
}

// request returns the request that is due, or else the time to ask again.
func (g *probing) request(ctx gen.Context) (*gen.Op, *probing, histories.Time) {
	if ctx.Time < g.next {
		return nil, g, g.next
	}
	next, p := *g, g.phase
	op, rest, at := gen.Ask(g.work, ctx)
	if next.work = rest; op == nil {
		return nil, &next, at
	}
	if p.account.Canaries.Limited() {
		next.rate = min(g.rate, recovery.LimitedRate)
	}
	next.next = max(g.next, ctx.Time.Add(-arrearsMax)).Add(time.Duration(float64(time.Second) / next.rate))
	switch {
	case !p.begun:
		op = marked(*op, histories.Aftermath)
	case p.refused[op.Process] && ctx.Time >= p.reconnected[op.Process].Add(reconnectEvery):
		op = marked(*op, catchup.Reconnect)
	}
	return op, &next, 0
}

func (g *probing) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *g
	next.work = gen.Tell(g.work, ctx, ev)
	return &next
}
