package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// administer sends op, an administrative operation such as "remove node n1", to
// op.Node. Faults of the network and of clients do not affect it.
func (w *World) administer(op histories.Op) {
	sent, send := w.faults.Request(op)
	if !send {
		op.Type = histories.OK
		w.after(clientLatency, func() { w.emit(op) })
		return
	}
	w.call(w.machine(op.Node), &call{op: sent, admin: true, then: func(answer histories.Op) {
		if answer.Type == histories.OK {
			w.faults.Accept(op)
		}
		w.emit(answer)
	}})
}

// acceptedEvery is the interval at which the world checks whether nodes have accepted
// administrative operations.
const acceptedEvery = 50 * time.Millisecond

// awaitAccepted completes op, the injection or the cure of f, when nodes have accepted
// the administrative operations that f requires. For faults of kind membership, the
// victims must also have left the group, or joined it again. awaitAccepted gives up
// after ten times Config.Timeout; the evidence then shows which of these did not
// happen.
func (w *World) awaitAccepted(op histories.Op, f nemesis.Fault) {
	inject := op.F == histories.Inject
	deadline := w.now.Add(10 * w.cfg.Timeout)
	var look func()
	look = func() {
		runs := func(node string) bool { return w.machine(node).running() }
		checks := w.faults.Accepted(f, inject, w.players, w.cfg.Primary, runs)
		for i := range checks {
			if c := &checks[i]; f.Kind == nemesis.Membership && c.Peer != "" {
				c.Got = "no answer"
				if members, ok := w.members(w.machine(c.Peer)); ok {
					c.Got, c.OK = "members "+strings.Join(members, " "), slices.Contains(members, c.Node) != inject
				}
			}
		}
		e := nemesis.Evidence{ID: f.ID, Kind: f.Kind, Checks: checks}
		if w.now < deadline && !e.Conclude().Verified {
			w.after(acceptedEvery, look)
			return
		}
		w.complete(op, e)
	}
	w.after(acceptedEvery, look)
}
