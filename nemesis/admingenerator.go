package nemesis

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// adminRetryAfter is the pause between a failed administrative request and the next
// attempt, at another node.
const adminRetryAfter = 200 * time.Millisecond

// adminGenerator runs another generator, which injects and cures faults. It adds the
// administrative operations that Membership and Maintenance faults need. These follow
// from the injections and cures, so a recorded schedule can leave them out.
type adminGenerator struct {
	rest     gen.Generator // the wrapped generator; nil after its end
	cluster  Cluster
	injected []Fault          // all Membership and Maintenance faults so far
	pending  []pendingRequest // requests that no node has accepted yet, at most one of them in flight; copied before a change
}

// pendingRequest is an administrative operation that a fault needs and that no node
// has accepted yet.
type pendingRequest struct {
	fault  string // ID of the fault
	kind   Kind
	f      string
	value  json.RawMessage
	victim string         // the node that the fault strikes
	due    histories.Time // time of the next attempt
	tries  int            // failed attempts
	sent   bool           // an attempt is in flight
}

// Administered returns a generator that runs g and adds an administrator. The
// administrator asks nodes of c for the operations that g's Membership and Maintenance
// faults need, until a node accepts them. If c has no administrative operations,
// Administered returns g itself.
func Administered(g gen.Generator, c Cluster) gen.Generator {
	if len(c.Admin) == 0 || g == nil {
		return g
	}
	return &adminGenerator{rest: g, cluster: c}
}

func (a *adminGenerator) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	due := histories.Time(0)
	if i := a.first(); i >= 0 {
		if due = a.pending[i].due; due <= ctx.Time {
			due = 0
			if op := a.operation(ctx, a.pending[i]); op != nil {
				next := *a
				next.pending = slices.Clone(a.pending)
				next.pending[i].sent = true
				return op, &next, 0
			}
		}
	}
	op, rest, at := gen.Ask(a.rest, ctx)
	if op == nil && rest == nil && len(a.pending) == 0 {
		return nil, nil, 0
	}
	return op, a.with(rest), gen.Sooner(at, due)
}

// with returns a copy of the receiver that wraps the given generator instead of its
// present one. If both are the same, it returns the receiver itself.
func (a *adminGenerator) with(rest gen.Generator) *adminGenerator {
	if gen.Same(rest, a.rest) {
		return a
	}
	next := *a
	next.rest = rest
	return &next
}

// first returns the index in a.pending of the administrative request that is due first.
// It returns -1 if no request is pending, or if one is in flight.
func (a *adminGenerator) first() int {
	if len(a.pending) == 0 || slices.ContainsFunc(a.pending, func(p pendingRequest) bool { return p.sent }) {
		return -1
	}
	first := slices.MinFunc(a.pending, func(p, q pendingRequest) int { return cmp.Compare(p.due, q.due) })
	return slices.IndexFunc(a.pending, func(p pendingRequest) bool { return p.due == first.due })
}

// operation returns the next attempt of the administrative request p, as an operation for
// the history. It returns nil if the process that sends such requests is busy.
func (a *adminGenerator) operation(ctx gen.Context, p pendingRequest) *gen.Op {
	return ctx.FillFor(gen.Op{
		F: p.f, Value: p.value, Node: a.receiver(ctx, p),
		Ext: map[string]json.RawMessage{causeField: histories.Encode(p.fault)},
	}, Administrator)
}

// receiver returns the node that gets the next attempt of the administrative request p.
// For a Maintenance fault that is the victim first, then the leaders, then the other
// nodes. For a Membership fault the victim is left out if there are other nodes. Admin.At
// and Admin.Nodes restrict the choice.
func (a *adminGenerator) receiver(ctx gen.Context, p pendingRequest) string {
	victim, lead := []string{p.victim}, ctx.Playing(a.cluster.Primary)
	op, at := a.cluster.operationOf(p)
	if op.Leaves && op.Nodes != nil {
		lead = a.cluster.eligible(op, lead)
	}
	switch {
	case at == atTarget:
		return p.victim
	case at == atLeader && len(lead) > 0:
		return lead[p.tries%len(lead)]
	}
	able := append(lead, without(a.cluster.Nodes, lead)...)
	if op.Leaves && op.Nodes != nil {
		able = a.cluster.eligible(op, able)
	}
	if able = without(able, victim); p.kind == Maintenance || len(able) == 0 {
		able = append(victim, able...)
	}
	return able[p.tries%len(able)]
}

// operationOf returns the operation that p requests or undoes, and its At or UndoAt. Both are zero
// if c has no such operation for the victim.
func (c Cluster) operationOf(p pendingRequest) (_ Admin, at string) {
	for _, a := range c.Admin {
		switch {
		case len(c.eligible(a, []string{p.victim})) == 0:
		case a.F == p.f:
			return a, a.At
		case a.Undo == p.f:
			return a, a.UndoAt
		}
	}
	return Admin{}, ""
}

func (a *adminGenerator) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	rest := gen.Tell(a.rest, ctx, ev)
	if ev.Process.Client() { // most events
		return a.with(rest)
	}
	next := *a
	next.rest = rest
	asks := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Petitions() && k.Process() == ev.Process })
	switch {
	case ev.Process == Administrator && ev.Type != histories.Invoke:
		next.complete(ctx, ev)
	case asks >= 0:
		// The fault is verified or given up: its requests are obsolete.
		next.pending = slices.DeleteFunc(slices.Clone(a.pending), func(p pendingRequest) bool { return p.kind == Kinds[asks] })
		if ev.Type == histories.Invoke {
			next.addRequests(ctx, ev)
		}
	case gen.Same(next.rest, a.rest):
		return a
	}
	return &next
}

// addRequests adds the administrative requests that a fault needs, one for each victim.
// The argument ev is the injection or the cure of the fault.
func (a *adminGenerator) addRequests(ctx gen.Context, ev gen.Op) {
	f, err := Decode(ev)
	if err != nil {
		return
	}
	cured := ev.F != histories.Inject
	if !cured {
		a.injected = append(slices.Clone(a.injected), f)
	} else if i := slices.IndexFunc(a.injected, func(o Fault) bool { return o.ID == f.ID }); i >= 0 {
		f = a.injected[i]
	}
	for _, victim := range f.Targets {
		p := pendingRequest{fault: f.ID, kind: f.Kind, f: f.Params.F, value: f.Params.Value, victim: victim, due: ctx.Time}
		undo := f.Params.Undo
		if f.Kind == Membership {
			leave, _ := a.cluster.leaveOperation()
			p.f, undo, p.value = leave.F, leave.Undo, histories.Encode(victim)
		}
		if cured {
			p.f = undo
		}
		if p.f != "" {
			a.pending = append(a.pending, p)
		}
	}
}

// complete handles the completion ev of the administrative request in flight. If the node
// has accepted it, the request is removed. Otherwise another attempt follows.
func (a *adminGenerator) complete(ctx gen.Context, ev gen.Op) {
	i := slices.IndexFunc(a.pending, func(p pendingRequest) bool { return p.sent })
	if i < 0 {
		return // the request was given up meanwhile
	}
	a.pending = slices.Clone(a.pending)
	if ev.Type == histories.OK {
		a.pending = slices.Delete(a.pending, i, i+1)
		return
	}
	p := &a.pending[i]
	p.tries, p.sent, p.due = p.tries+1, false, ctx.Time.Add(adminRetryAfter)
}
