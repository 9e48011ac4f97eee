package canary

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

const (
	// rateMax is the greatest number of canaries per second.
	rateMax = 100
	// reconnectEvery is the least time between two new clients of a process. Each may start a program.
	reconnectEvery = time.Second
)

// Phase is the last phase of one run. The run's loop passes every event to Note, and calls Begin when
// all other phases have ended.
type Phase struct {
	account *account
	rate    float64
	work    gen.Generator // the workload, where the main phase has left it; nil: it has ended
	told    int           // index of the latest event that work knows

	begun       bool
	inFlight    map[histories.Process]histories.Op
	refused     map[histories.Process]bool // the client of the process may have lost its connection
	reconnected map[histories.Process]histories.Time
	done        bool // the completed canaries decide the verdict
}

// New returns the phase for a run whose clients send rate requests per second.
func New(o Options, rate float64) *Phase {
	return &Phase{
		account: newAccount(o), rate: min(rate, rateMax), inFlight: map[histories.Process]histories.Op{},
		refused: map[histories.Process]bool{}, reconnected: map[histories.Process]histories.Time{},
	}
}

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

// Note takes the next event of the run, after the run's generator has got it. It returns the op that
// the history gets for it. For the invocation of a canary or a recovery read there is none, and recorded is false.
func (p *Phase) Note(ctx gen.Context, ev histories.Op) (op histories.Op, recorded bool) {
	switch {
	case !ev.Process.Client() || ev.Final:
	case p.isRead(ev):
		return p.noteRead(ev)
	case !p.begun:
		if ev.Index > p.told { // the operation has outlasted the main phase
			p.work = gen.Tell(p.work, ctx, ev)
		}
	case ev.Type == histories.Invoke:
		p.inFlight[ev.Process] = ev
		if Reconnects(ev) {
			p.refused[ev.Process], p.reconnected[ev.Process] = false, ev.Time
		}
		return op, false
	default:
		fromNode := ev.Error == string(system.NotLeader) || slices.Contains(p.account.Answers, ev.Error)
		if ev.Type == histories.Fail && !fromNode {
			p.refused[ev.Process] = true
		}
		op = recordOf(p.inFlight[ev.Process], ev)
		delete(p.inFlight, ev.Process)
		p.account.add(op)
		p.done = p.account.recovered() || p.account.expired()
		return op, true
	}
	p.account.add(ev)
	return ev, true
}

// Healed reports whether all faults have ended, and no node has failed or has damaged data.
func (p *Phase) Healed(ctx gen.Context) bool {
	impaired := func(node histories.Player) bool { return node.Failed || node.Damaged }
	return !p.account.faulty && !slices.ContainsFunc(ctx.Roles(), impaired)
}

// Begin returns the generator of the canaries. It returns nil if they have been sent already, or if
// they could prove nothing: a fault has not ended, a node has failed or has damaged data, or a final
// operation was refused for the whole time.
func (p *Phase) Begin(ctx gen.Context) gen.Generator {
	pointless := !p.Healed(ctx) || slices.ContainsFunc(p.account.finals, p.account.refusedByAll)
	if p.begun || p.work == nil || pointless {
		return nil
	}
	p.begun = true
	gap := time.Duration(float64(time.Second) / p.rate)
	limit := p.account.Patience * 5 / 4 // see account.expired
	limit += max(0, p.account.recoveryEnd-ctx.Time).Duration()
	if p.account.collapsed() { // the canaries only show whether the pause has helped
		limit = afterCollapse
	}
	return gen.TimeLimit(limit, &sending{p, gen.Delay(gap, p.work)})
}

// sending is the generator of the canaries.
type sending struct {
	phase *Phase
	work  gen.Generator
}

func (s *sending) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	p := s.phase
	switch {
	case p.done && len(p.inFlight) == 0:
		return nil, nil, 0
	case p.done: // a canary in flight may yet fail
		return nil, s, 0
	}
	op, rest, at := gen.Ask(s.work, ctx)
	if op != nil && p.refused[op.Process] && ctx.Time >= p.reconnected[op.Process].Add(reconnectEvery) {
		marked := *op
		marked.Ext = map[string]json.RawMessage{reconnectField: json.RawMessage("true")}
		maps.Copy(marked.Ext, op.Ext)
		op = &marked
	}
	if rest == nil {
		return op, nil, 0
	}
	return op, &sending{p, rest}, at
}

func (s *sending) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	return &sending{s.phase, gen.Tell(s.work, ctx, ev)}
}
