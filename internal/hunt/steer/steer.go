// Package steer lets packages of this module choose the runs of a hunt.Hunt, and their number at once. It keeps
// these choices out of the released API of package hunt.
package steer

import (
	"errors"
	"time"

	"github.com/torture-harness/torture/histories/store"
)

// ErrOver is the error with which a worker declines a run, and all later ones. The hunt does not count that run, and
// lets those of other workers finish.
var ErrOver = errors.New("no further run may begin")

// Controls replace the choices of a hunt. The hunt calls them one at a time, and never during its Judged.
type Controls struct {
	// Next returns the next run. It is called only when that run can begin. nil: the seeds in their order.
	Next func() store.Manifest
	// Capacity returns the number of runs that may be in progress, at least 1. It may change at any
	// time. nil: one for each worker.
	Capacity func() int
	// Reserve returns the part of the hunt's time limit that the caller needs after the search. It may change at
	// any time, and is asked only in a hunt with a Capacity. nil: none.
	Reserve func() time.Duration
}

// Slot gives Controls to a struct that embeds it. It adds no exported field or method.
type Slot struct{ controls Controls }

func (s *Slot) slot() *Slot { return s }

// Of returns the Controls of a hunt. They may be set until it runs.
func Of(hunt interface{ slot() *Slot }) *Controls { return &hunt.slot().controls }
