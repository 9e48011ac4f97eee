// Package run has the loop that turns a generator into a history, in any world. No other
// package decides the order of events. A Trial prepares that loop for one seed, and judges its history.
// The public package of this name offers a part of it to users.
package run

import (
	"context"

	"github.com/torture-harness/torture/histories"
)

// World is a running cluster with its clients and its faults: the simulator or
// containers. All methods are called by one goroutine, except Close, which any goroutine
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

// Disturbance is the error of a World that something outside of torture has disturbed,
// such as a user who removed a container. The run gets no verdict.
type Disturbance interface {
	error
	Disturbance() string // describes the event
}
