package ownwork

import (
	"context"
	"errors"
	"fmt"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Supplied returns tr, or a copy for one run if its system has a generator. The copy's Place starts
// and ends the generator with the world. Its workload has operations from then on.
func Supplied(tr *run.Trial) *run.Trial {
	if realsystem.GeneratorOf(tr.System) == nil {
		return tr
	}
	supplied := *tr
	supplied.Place.Launch = func(ctx context.Context, supplied *run.Trial, setting run.Setting) (run.World, error) {
		p, err := start("generator", *tr.System.Generator, store.Dir(setting.Dir))
		if err != nil {
			return nil, err
		}
		s := newSupply(&generator{program: p, ctx: ctx, patience: helloPatience}, *tr.System, tr.Manifest.Clients)
		m := tr.Manifest
		first, err := s.hello(helloRequest{Seed: m.Seed, FirstKey: m.FirstKey, Clients: m.Clients, Nodes: s.system.Serving()})
		if err != nil {
			return nil, err
		}
		supplied.Workload = s.workload(tr.Workload, first)
		w, err := tr.Place.Launch(ctx, supplied, setting)
		if err != nil {
			p.Stop()
			return nil, err
		}
		return &world{w, s}, nil
	}
	return &supplied
}

// A supply offers the answers of a generator program as a gen.Generator. The loop may ask that for
// the same operation several times, so the supply keeps each answer until its operation begins.
type supply struct {
	*generator
	system  system.System
	threads []thread
	err     error // the first one of the program

	pastFinal bool // the program has supplied its final operations; it need not supply canaries
	retired   bool // it has ended or failed since then

	responsive map[string]bool // by node: it has answered its latest final operation
	unanswered map[string]int  // by node: how many of the program's final operations it has not answered
}

// A thread is the place of one client.
type thread struct {
	process histories.Process
	pending *operation // the program's answer for process; nil: none
	idle    bool       // the program has answered null since the last completion
}

func newSupply(g *generator, s system.System, clients int) *supply {
	threads := make([]thread, clients)
	for i := range threads {
		threads[i].process = histories.Process(i)
	}
	return &supply{generator: g, system: s, threads: threads, responsive: map[string]bool{}, unanswered: map[string]int{}}
}

// workload returns w with the program's operations. first is its answer to hello.
func (s *supply) workload(w targets.Workload, first histories.Op) targets.Workload {
	w.Ops = func(targets.Params) gen.Generator { return s }
	w.Final = func(_ targets.Params, node string) []targets.FinalOp {
		if !slices.Contains(s.system.Serving(), node) {
			return nil
		}
		return []targets.FinalOp{refusable(first)}
	}
	w.CatchUp = func(p targets.Params) gen.Generator { return &finals{supply: s, params: p} }
	w.LastWrites = nil
	return w
}

func refusable(op histories.Op) targets.FinalOp {
	return targets.FinalOp{Op: op, Refusal: string(system.NotLeader)}
}

// Op returns an operation of the program for a free process. The supply ends when the program has none
// for any process, and no operation is in progress.
func (s *supply) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if s.retired {
		return nil, nil, 0
	}
	some, ok := ctx.SomeFree()
	if !ok {
		return nil, s, 0
	}
	// An answer that the loop has not used comes first, so that operations begin in the program's order.
	first := slices.IndexFunc(s.threads, func(t thread) bool { return t.pending != nil })
	if first < 0 {
		first = int(some)
	}
	for i := 0; i < len(s.threads) && s.err == nil; i++ {
		t := &s.threads[(first+i)%len(s.threads)]
		free := ctx.FillFor(gen.Op{}, t.process)
		if free == nil || t.idle {
			continue
		}
		if t.pending == nil {
			t.pending, s.err = s.next(t.process, free.Node, s.readOnly(free.Node))
		}
		if t.idle = t.pending == nil; !t.idle && s.err == nil {
			return ctx.FillFor(t.pending.op(), t.process), s, 0
		}
	}
	switch {
	case s.err != nil && s.pastFinal:
		s.err, s.retired = nil, true
		return nil, nil, 0
	case s.err != nil:
		return nil, s, ctx.Time + 1 // the world returns the error
	case ctx.AllFree():
		return nil, nil, 0
	}
	return nil, s, 0
}

// Update does nothing, since the world reports each event to the supply.
func (s *supply) Update(gen.Context, gen.Op) gen.Generator { return s }

func (s *supply) String() string { return s.command }

func (s *supply) readOnly(node string) bool {
	n, _ := s.system.Node(node)
	return n.ReadOnly
}

// happened notes an invocation or a completion of a client.
func (s *supply) happened(op histories.Op) {
	t := &s.threads[int(op.Process)%len(s.threads)]
	switch {
	case op.Type == histories.Invoke:
		t.pending = nil
	case op.Final:
		if s.responsive[op.Node] = refusable(op).AnsweredBy(op); s.responsive[op.Node] && s.unanswered[op.Node] > 0 {
			s.unanswered[op.Node]--
		}
	default:
		s.note(op)
		for i := range s.threads {
			s.threads[i].idle = false
		}
	}
	if op.Type == histories.Info {
		t.process += histories.Process(len(s.threads)) // as in gen.Context.Renew
	}
}

// finals is the generator of the program's final operations. Each node that has answered the first
// final operation gets them in their order.
type finals struct {
	*supply
	params targets.Params
	asked  bool
	ops    gen.Generator
}

func (f *finals) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if !f.asked {
		var ops []operation
		if ops, f.err = f.final(); f.err == nil {
			f.ops, f.pastFinal = f.phase(ops), true
		}
		f.asked = true
	}
	if f.err != nil {
		return nil, f, ctx.Time + 1 // the world returns the error
	}
	return gen.Ask(f.ops, ctx)
}

func (f *finals) Update(gen.Context, gen.Op) gen.Generator { return f }

func (f *finals) phase(ops []operation) gen.Generator {
	at := func(_ targets.Params, node string) (all []targets.FinalOp) {
		for _, o := range ops {
			if f.responsive[node] && (o.ReadOnly || !f.readOnly(node)) {
				all = append(all, refusable(o.op()))
			}
		}
		f.unanswered[node] = len(all)
		return all
	}
	return targets.Workload{Final: at}.FinalPhase(f.params)
}

// unfinished returns an error if the final phase was too short for a node that kept answering. The
// judge would miss operations without a reason in the history.
func (s *supply) unfinished() error {
	for _, node := range s.system.Serving() {
		if n := s.unanswered[node]; n > 0 && s.responsive[node] {
			return fmt.Errorf("the time for final operations ended while node %s had %d of the generator's left. Supply fewer, or raise --timeout", node, n)
		}
	}
	return nil
}

// world is a run.World that reports the events of clients to a supply, and fails with it.
type world struct {
	run.World
	supply *supply
}

func (w *world) Invoke(op histories.Op) {
	if op.Process.Client() {
		w.supply.happened(op)
	}
	w.World.Invoke(op)
}

func (w *world) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	if w.supply.err != nil {
		return histories.Op{}, false, w.supply.err
	}
	op, ok, err := w.World.Wait(ctx, until)
	if ok && op.Process.Client() {
		w.supply.happened(op)
	}
	return op, ok, err
}

func (w *world) BeginFinalSamples() bool {
	sampler, ok := w.World.(replica.Sampler)
	return ok && sampler.BeginFinalSamples()
}

func (w *world) Close() error {
	w.supply.Stop()
	if w.supply.ctx.Err() != nil {
		return w.World.Close()
	}
	return errors.Join(w.World.Close(), w.supply.unfinished())
}
