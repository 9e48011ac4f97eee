package checker

import (
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Ending describes the end of a history. Guarantees such as convergence can be judged
// only if all faults had ended, and clients then read the final state.
type Ending struct {
	// Judged reports whether guarantees about the final state can be judged. That is so
	// if the final phase, in which clients read the final state, began after all faults
	// had ended. It is also so if the history has no operations of clients.
	Judged bool
	// From is the index of the first op of the final phase, in which clients read the
	// final state. If there is no such phase, From is the history's length. Updates that
	// begin during the final phase need not reach all nodes before the history ends.
	From int
	// Healed is the index of the op by which all faults had ended, or -1 if there was no
	// fault. That is usually the last op named heal, which the harness adds to the history
	// when no fault is in force any more. If a fault has not ended, Healed is the index of
	// the last such op, or -1.
	Healed int
}

// EndingOf returns the Ending of h.
func EndingOf(h histories.History) Ending {
	e, clients := Ending{}, false
	for ; e.From < h.Len(); e.From++ {
		if h.Process(e.From).Client() {
			if clients = true; h.Final(e.From) {
				break
			}
		}
	}
	healed, ok := timeline.Of(h).Healed()
	e.Healed, e.Judged = healed, !clients || e.From < h.Len() && ok && healed < e.From
	return e
}
