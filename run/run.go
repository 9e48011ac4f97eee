// Package run turns a generator into a history: in a world of your own, or with a target in the simulator.
package run

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	engine "github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// Plan is the input of Loop besides the world.
type Plan struct {
	Seed      uint64
	Clients   int
	Nemeses   []histories.Process // each with one thread
	Route     gen.Route           // chooses each client's node; nil: process p modulo the number of nodes
	Generator gen.Generator
	Deadline  histories.Time // the run fails if it still goes on at this time; 0: none
}

// World is a running cluster with its clients and its faults.
// All methods are called by one goroutine, except Close, which any goroutine
// may call.
type World interface {
	// Nodes returns the names of the nodes in a fixed order.
	Nodes() []string

	// Roles returns for each node, in the order of Nodes, its declared role and the role
	// that it last reported. Neither the caller nor the world changes the result later.
	Roles() []histories.Player

	// Now returns the time since the world began.
	Now() histories.Time

	// Stamp sets the Lamport time of op just before it is recorded, unless op has one. It
	// does nothing in a world whose order of events is exact.
	Stamp(op *histories.Op)

	// Invoke begins op and returns at once. An operation of a client goes to op.Node; an
	// operation of a nemesis injects or cures a fault.
	//
	// Wait returns exactly one completion for each invocation, with the same Process and
	// F and the type OK, Fail or Info. A cure does not wait for an injection that is
	// still in progress.
	Invoke(op histories.Op)

	// Wait returns the next completion or record with ok true. If there is none before
	// until, it returns at that time with ok false. Virtual time passes only in Wait. The
	// process of a record is a node or histories.World. An error means that the world is
	// lost.
	Wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error)

	// Heal ends every fault at once. It is for a run that is interrupted.
	Heal(ctx context.Context) error

	// Close ends the world and removes everything that it created.
	Close() error
}

// Loop runs the operations of p.Generator in w, and passes every op to record as it
// happens. It ends when the generator is exhausted and all operations have completed, or
// when ctx ends. An invocation is recorded before the world can act on it.
//
// A panic in a generator or in p.Route becomes an error that names the place in the code.
func Loop(ctx context.Context, p Plan, w World, record func(histories.Op) error) error {
	plan := engine.Plan{Seed: p.Seed, Clients: p.Clients, Nemeses: p.Nemeses, Route: p.Route, Generator: p.Generator, Deadline: p.Deadline}
	return engine.Loop(ctx, plan, w, record)
}

// Simulate runs a workload of t in the simulator, and returns its history and its verdict. The run has the
// faults that the generator injects, and no others. The final operations begin after that generator has ended,
// so it must cure its faults and end.
//
// The zero fields of settings, such as Workload and TimeLimit, get the defaults of the command run.
// Only one simulation may run at a time in a process.
func Simulate(ctx context.Context, t targets.Target, settings store.Manifest, faults gen.Generator) (histories.History, checker.Result, error) {
	if len(settings.Nemesis) > 0 {
		return histories.History{}, checker.Result{}, fmt.Errorf("the settings have the faults %v, but the generator injects all faults: leave out Nemesis", settings.Nemesis)
	}
	tr, err := engine.NewTrial(t, settings, nil)
	if err != nil {
		return histories.History{}, checker.Result{}, err
	}
	tr.Schedule = faults
	return tr.Simulate(ctx)
}
