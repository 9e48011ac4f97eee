package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Script returns a generator that repeats the injections and cures among ops, and ignores
// all other operations. Each happens at its recorded time. If its process is still busy
// then, it happens as soon as the process is free. Operations of one process keep their
// order, and different processes do not wait for each other.
//
// The argument until is the time at which injections end, and all faults in force are
// cured. If it is 0, those faults are cured after the last operation of the script.
//
// A fault with the trigger leader or log falls at the next such event, and all later operations
// move with it. The generator must then receive the records histories.TriggerRecord.
//
// Script panics if CheckScript returns an error.
func Script(ops []histories.Op, until histories.Time) gen.Generator {
	parts, err := readScript(ops)
	if err != nil {
		panic(err)
	}
	if len(parts) == 0 {
		return nil
	}
	s := &script{until: until}
	for _, p := range processesOf(parts) {
		s.queues = append(s.queues, queue{process: p, parts: slices.DeleteFunc(slices.Clone(parts), func(e entry) bool { return e.process != p })})
	}
	return withCues(s, parts)
}

// CheckScript returns all errors that make ops unusable as a Script for a cluster of
// nodes: invalid faults, unknown nodes, repeated injections of a fault, and cures
// without an injection.
func CheckScript(ops []histories.Op, nodes []string) error {
	parts, err := readScript(ops)
	errs := []error{err}
	for _, p := range parts {
		if p.op.F == histories.Inject {
			if err := p.fault.On(nodes); err != nil {
				errs = append(errs, fmt.Errorf("op %d: %w", p.op.Index, err))
			}
		}
	}
	return errors.Join(errs...)
}

// ScriptProcesses returns the processes that a script needs: one for each kind of fault
// in ops, in alphabetical order. A kind has a second one if ops injected a fault with it.
func ScriptProcesses(ops []histories.Op) []histories.Process {
	parts, _ := readScript(ops)
	return processesOf(parts)
}

func processesOf(parts []entry) (all []histories.Process) {
	for _, k := range allKinds {
		if slices.ContainsFunc(parts, func(e entry) bool { return e.fault.Kind == k && e.process == k.Process() }) {
			all = append(all, k.Process())
		}
		if slices.ContainsFunc(parts, func(e entry) bool { return e.fault.Kind == k && e.process != k.Process() }) {
			all = append(all, k.secondProcess())
		}
	}
	return all
}

// An entry is an injection or a cure in a script. In a cure, the fault has only an ID
// and a kind.
type entry struct {
	op       histories.Op
	fault    Fault
	position int               // index in the script, in the order of time
	process  histories.Process // process that executes the entry
}

// readScript returns the injections and cures among ops in the order of their times,
// and all errors in them.
func readScript(ops []histories.Op) ([]entry, error) {
	var parts []entry
	var errs []error
	for _, op := range ops {
		if op.Type != histories.Invoke || op.F != histories.Inject && op.F != histories.Cure || !op.Process.Nemesis() {
			continue
		}
		f, err := Decode(op)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if _, err := ParseKind(string(f.Kind)); err != nil {
			errs = append(errs, fmt.Errorf("op %d: %w", op.Index, err))
			continue
		}
		parts = append(parts, entry{op: op, fault: f})
	}
	slices.SortStableFunc(parts, func(a, b entry) int { return cmp.Compare(a.op.Time, b.op.Time) })
	unread := len(errs) > 0 // the missing injection may be among the entries that could not be read
	injected, second := map[string]Kind{}, map[string]bool{}
	for i, p := range parts {
		parts[i].position = i
		kind, known := injected[p.fault.ID]
		switch {
		case p.op.F == histories.Inject && known:
			errs = append(errs, fmt.Errorf("op %d: fault %s is injected twice", p.op.Index, p.fault.ID))
		case p.op.F == histories.Cure && !known && unread:
		case p.op.F == histories.Cure && !known:
			errs = append(errs, fmt.Errorf("op %d: fault %s is cured, but was not injected before", p.op.Index, p.fault.ID))
		case p.op.F == histories.Cure && kind != p.fault.Kind:
			errs = append(errs, fmt.Errorf("op %d: fault %s is a %s, but is cured as a %s", p.op.Index, p.fault.ID, kind, p.fault.Kind))
		}
		if p.op.F == histories.Inject {
			injected[p.fault.ID] = p.fault.Kind
			second[p.fault.ID] = p.fault.Kind.haltsProcess() && p.op.Process == p.fault.Kind.secondProcess()
		}
		if parts[i].process = p.fault.Kind.Process(); second[p.fault.ID] {
			parts[i].process = p.fault.Kind.secondProcess()
		}
	}
	return parts, errors.Join(errs...)
}

// script is the generator that Script returns. It has a queue of injections and cures for
// each process.
type script struct {
	until  histories.Time
	queues []queue // one for each process; copied before a change
}

// A queue has the entries of a script that one process has not executed yet.
type queue struct {
	process histories.Process
	parts   []entry
	open    []Fault // injected, and not cured yet
}

func (s *script) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if s.until > 0 && ctx.Time >= s.until || s.until == 0 && !slices.ContainsFunc(s.queues, func(r queue) bool { return len(r.parts) > 0 }) {
		return s.cure(ctx)
	}
	var op *gen.Op
	first, wake := 0, s.until
	for i, r := range s.queues {
		switch {
		case len(r.parts) == 0:
		case r.parts[0].op.Time > ctx.Time:
			wake = gen.Sooner(wake, r.parts[0].op.Time)
		case r.parts[0].fault.Params.Wait && anyUnsteady(ctx):
		case op == nil || r.parts[0].position < s.queues[first].parts[0].position:
			p := r.parts[0].op
			if due := ctx.FillFor(histories.Op{F: p.F, Value: p.Value}, r.process); due != nil {
				op, first = due, i
			}
		}
	}
	if op == nil {
		return nil, s, wake
	}
	return op, s.with(first, s.queues[first].advance()), 0
}

// advance returns the queue after its first entry, an injection or a cure, has been
// executed.
func (r queue) advance() queue {
	p := r.parts[0]
	r.parts = r.parts[1:]
	r.open = slices.DeleteFunc(slices.Clone(r.open), func(f Fault) bool { return f.ID == p.fault.ID })
	if p.op.F == histories.Inject {
		r.open = append(r.open, p.fault)
	}
	return r
}

// cure returns the next cure of a fault that is still in force. Faults of different kinds
// do not wait for each other. Those of one kind are cured one after the other.
func (s *script) cure(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	var rest gen.Generator
	for i, r := range s.queues {
		if len(r.open) == 0 {
			continue
		}
		rest = s
		if op := ctx.FillFor(CureOp(r.open[0]), r.process); op != nil {
			r.open, r.parts = r.open[1:], nil
			return op, s.with(i, r), 0
		}
	}
	return nil, rest, 0
}

func (s *script) with(i int, r queue) *script {
	next := *s
	next.queues = slices.Clone(s.queues)
	next.queues[i] = r
	return &next
}

// Update removes a fault whose injection has failed, since there is nothing to cure. That
// fault is always the latest one of its process.
func (s *script) Update(_ gen.Context, ev gen.Op) gen.Generator {
	if ev.Type != histories.Fail || ev.F != histories.Inject {
		return s
	}
	i := slices.IndexFunc(s.queues, func(r queue) bool { return r.process == ev.Process })
	if i < 0 || len(s.queues[i].open) == 0 {
		return s
	}
	r := s.queues[i]
	r.open = r.open[:len(r.open)-1]
	return s.with(i, r)
}
