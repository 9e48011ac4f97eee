package run

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/misconduct"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/targets/canary"
	"github.com/torture-harness/torture/internal/targets/relief"
)

// Plan is the input of Loop besides the world.
type Plan struct {
	Seed      uint64
	Clients   int
	Nemeses   []histories.Process // each with one thread
	Route     gen.Route           // chooses each client's node; nil: process p modulo the number of nodes
	Generator gen.Generator
	Deadline  histories.Time // the run fails if it still goes on at this time; 0: none

	// grace is the least time that Deadline leaves after a successful final operation. The number
	// of these operations grows with the keys that a run has written.
	grace time.Duration
	// canaries is the phase that follows the end of Generator; nil: there is none.
	canaries *canary.Phase
	// load ends the main phase early; nil: that phase always has its whole time.
	load *loadSwitch
	// replicas decides when the probed replicas have caught up; nil: no node is probed.
	replicas *replica.Account
	// servers decides when the replicas of a database have caught up; nil: the run has no surveys.
	servers *failover.Account
	// relief frees the threads whose requests hang; nil: each waits for its request.
	relief *relief.Watch
}

// ErrStuck is the error of a generator that waits for an event while no operation is in
// flight.
var ErrStuck = errors.New("deadlock: the generator waits for an event, but no operation is in flight")

// patience is how long a client pauses after a failed operation. Without a pause, the
// clients of a node that refuses everything would use up all operations of the generator.
const patience = 100 * time.Millisecond

const forever = histories.Time(math.MaxInt64)

// Loop runs the operations of p.Generator in w, and passes every op to record as it
// happens. It ends when the generator is exhausted and all operations have completed, or
// when ctx ends.
//
// Loop handles waiting completions before it invokes anything new. A completion that is
// recorded too late would make two operations look concurrent that were not, and hide an
// anomaly. An invocation is recorded before the world can act on it.
//
// A panic in a generator or in p.Route becomes an error that names the place in the code.
func Loop(ctx context.Context, p Plan, w World, record func(histories.Op) error) (err error) {
	l := loop{Plan: p, world: w, record: record, endDue: loadend.DueIn(ctx), open: map[histories.Process]histories.Op{}}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("op %d: panic: %v, at %s", l.events, p, checker.Where())
		}
	}()
	l.view = gen.NewContext(p.Seed, w.Nodes(), p.Clients, p.Nemeses, p.Route)
	for {
		done, err := l.step(ctx)
		if err != nil {
			return err
		}
		if done {
			if err := l.awaitSteady(ctx); err != nil {
				return err
			}
			return l.awaitReplicas(ctx)
		}
	}
}

type loop struct {
	Plan
	world   World
	record  func(histories.Op) error
	endDue  loadend.Due // may be nil
	view    gen.Context
	events  int                                // index of the next op
	open    map[histories.Process]histories.Op // invocations of the operations in flight
	patient []histories.Op                     // failed operations of pausing clients; Time is the end of the pause
	asked   int                                // how often the generator was asked for an operation
	// the generator has no operation before this time unless an event occurs; 0: unknown
	calm histories.Time
	over bool // the world has ended the run
	// the op being recorded; a field, since a local variable would be allocated for each
	// op
	noted histories.Op
}

// endings are the records with which a world ends a run because of a node's misbehaviour, or a failed upgrade.
// Operations in flight stay open.
var endings = []string{histories.StormRecord, histories.LivelockRecord, misconduct.Record, rollout.StopRecord}

func (l *loop) step(ctx context.Context) (done bool, err error) {
	if l.over {
		return true, nil
	}
	l.view.Time = l.world.Now()
	if l.Deadline > 0 && l.view.Time > l.Deadline {
		return false, fmt.Errorf("the run has not ended after %v: %d operations are still in flight, of the processes %s", l.view.Time, len(l.open), l.stragglers())
	}
	if len(l.patient) > 0 && l.patient[0].Time <= l.view.Time {
		l.view, l.patient, l.calm = l.view.After(l.patient[0]), l.patient[1:], 0
		return false, nil
	}
	if op, ok, err := l.world.Wait(ctx, l.view.Time); ok || err != nil {
		return false, errors.Join(err, l.happened(op, ok))
	}
	if err := ctx.Err(); err != nil {
		return false, err
	}
	if err := l.endLoad(); err != nil {
		return false, err
	}

	if roles := l.world.Roles(); !slices.Equal(roles, l.view.Roles()) {
		l.view, l.calm = l.view.WithRoles(roles), 0
	}
	l.relieve()
	unasked := l.Generator
	op, until, err := l.ask()
	switch {
	case err != nil:
		return false, err
	case op != nil && op.Final && l.relief.Pending(): // the generator does not know that the load still goes on
		l.Generator, until = unasked, forever
	case op != nil:
		return false, l.begin(*op)
	case l.Generator == nil && len(l.open) == 0 && len(l.patient) == 0:
		return !l.beginCanaries(), nil
	}

	if len(l.patient) > 0 {
		until = min(until, l.patient[0].Time)
	}
	if next := l.relief.Next(); next > 0 {
		until = min(until, next)
	}
	if until == forever && len(l.open) == 0 {
		return false, ErrStuck
	}
	if l.Deadline > 0 {
		until = min(until, l.Deadline+1)
	}
	got, ok, err := l.world.Wait(ctx, until)
	return false, errors.Join(err, l.happened(got, ok))
}

// relieve lets the threads whose requests hang go on as new processes, as after a timeout.
func (l *loop) relieve() {
	for _, op := range l.relief.Relieve(l.view.Time) {
		op.Index, op.Time, op.Type, op.Error = l.events-1, l.view.Time, histories.Info, "timeout"
		l.view = l.view.After(op)
		l.Generator, l.calm = gen.Tell(l.Generator, l.view, op), 0
		l.view = l.view.Renew(op.Process)
	}
}

// beginCanaries replaces the exhausted generator by that of the canaries, and reports whether there is one.
func (l *loop) beginCanaries() bool {
	if l.canaries == nil {
		return false
	}
	l.Generator, l.calm, l.relief = l.canaries.Begin(l.view), 0, nil
	if l.Deadline > 0 {
		l.Deadline = max(l.Deadline, l.view.Time.Add(l.grace))
	}
	return l.Generator != nil
}

// doubtEvery is the interval, in questions to the generator, at which ask verifies that
// the generator is deterministic.
const doubtEvery = 31

// ask returns the generator's next operation, or nil and the time until which it has
// none. Every doubtEvery-th question is asked twice. A generator that answers these
// differently depends on more than the seed, so that its runs could not be repeated: that
// is an error.
func (l *loop) ask() (op *gen.Op, until histories.Time, err error) {
	if l.view.Time < l.calm {
		return nil, l.calm, nil
	}
	if l.asked++; l.asked%doubtEvery != 1 {
		op, l.Generator, until = gen.Ask(l.Generator, l.view)
	} else if op, l.Generator, until, err = gen.AskTwice(l.Generator, l.view); err != nil {
		return nil, 0, fmt.Errorf("op %d: %w", l.events, err)
	}
	switch {
	case until == 0 || l.Generator == nil:
		until = forever
	case op == nil && until <= l.view.Time:
		err = fmt.Errorf("op %d: the generator waits until %v, which has passed already: the time is now %v", l.events, until, l.view.Time)
	}
	if l.calm = 0; op == nil {
		l.calm = until
	}
	return op, until, err
}

// stragglers returns the names of the processes with an operation in flight.
func (l *loop) stragglers() string {
	var names []string
	for p := range l.open {
		names = append(names, p.String())
	}
	slices.Sort(names)
	return fmt.Sprint(names)
}

// begin records and invokes an operation of the generator.
func (l *loop) begin(op histories.Op) error {
	if err := gen.Check(l.view, op); err != nil {
		return fmt.Errorf("op %d: the generator returned an invalid operation: %w", l.events, err)
	}
	l.view = l.view.After(op)
	op.Index = l.events
	l.open[op.Process] = op
	l.relief.Note(op)
	if err := l.note(op, true); err != nil { // before the world can act on it
		return err
	}
	l.world.Invoke(op)
	return nil
}

// happened handles a completion or a record that the world returned.
func (l *loop) happened(op histories.Op, ok bool) error {
	if !ok {
		return nil
	}
	op.Index, op.Time = l.events, l.world.Now()
	invoked, open := l.open[op.Process]
	if !open {
		if op.Process.Client() || op.Type != histories.Info {
			return fmt.Errorf("op %d: World.Wait returned %s %s for process %s, which has no operation in flight", op.Index, op.Type, op.F, op.Process)
		}
		l.over = op.Process == histories.World && slices.Contains(endings, op.F)
		return l.note(op, op.Process == histories.World && op.F == histories.TriggerRecord)
	}
	if op.Type == histories.Invoke {
		return fmt.Errorf("op %d: World.Wait returned an invocation of %s by process %s: want a completion", op.Index, op.F, op.Process)
	}
	delete(l.open, op.Process)
	if err := l.amiss(invoked, &op); err != nil {
		return err
	}
	relieved := l.relief.Relieved(op.Process)
	l.relief.Note(op)
	if relieved {
		l.canaries.Withhold(op)
		return l.note(op, false)
	}
	if op.Final && op.Type == histories.OK && l.grace > 0 && l.Deadline > 0 {
		l.Deadline = max(l.Deadline, op.Time.Add(l.grace))
	}
	if op.Type == histories.Fail && op.Process.Client() {
		waits := op
		waits.Time = op.Time.Add(patience)
		l.patient = append(l.patient, waits)
	} else {
		l.view = l.view.After(op)
	}
	if err := l.note(op, true); err != nil {
		return err
	}
	if op.Type == histories.Info && op.Process.Client() {
		l.view = l.view.Renew(op.Process)
	}
	return nil
}

// amiss handles a reply that does not match its request, such as a read of another key.
// It records the mismatch and turns op into an info, since the requested operation may
// have taken effect or not.
func (l *loop) amiss(invoked histories.Op, op *histories.Op) error {
	if op.Type != histories.OK {
		return nil
	}
	why := histories.AnswersAnother(invoked, op.Value)
	if why == "" {
		return nil
	}
	mismatch := histories.Op{
		Index: l.events, Time: op.Time, Process: histories.World, Type: histories.Info, F: histories.AnsweredAmissRecord, Node: op.Node,
		Value: histories.Encode(histories.Amiss{Op: invoked.Index, Why: why}),
	}
	if err := l.note(mismatch, false); err != nil {
		return err
	}
	op.Index = l.events
	op.Type, op.Value, op.Error, op.Ext = histories.Info, invoked.Value, "answered amiss: "+why, nil
	return nil
}

// note records op. If tell is set, the generator learns of op too; of the records, it learns
// only those of triggers.
func (l *loop) note(op histories.Op, tell bool) error {
	if tell {
		l.Generator, l.calm = gen.Tell(l.Generator, l.view, op), 0
	}
	if l.canaries == nil {
		return l.write(op)
	}
	for _, op := range l.canaries.Note(l.view, op) {
		if err := l.write(op); err != nil {
			return err
		}
	}
	return nil
}

// write adds op to the history.
func (l *loop) write(op histories.Op) error {
	l.noteForReplicas(op)
	l.events++
	l.noted = op
	l.world.Stamp(&l.noted)
	return l.record(l.noted)
}
