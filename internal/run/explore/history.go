package explore

import (
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// An entry is an op that a step adds to the history. The op has no index yet, and that of a
// call has no process.
type entry struct {
	op   histories.Op
	node int // nowhere for the ops of the fault
	call int // number of the call at its node; 0 for a record
}

const nowhere = -1

// breach reports whether e shows that a node has broken the contract of package node.
func (e entry) breach() bool {
	switch e.op.F {
	case histories.PanicRecord, histories.AnsweredTwiceRecord, histories.AnsweredUnaskedRecord:
		return true
	}
	return strings.HasPrefix(e.op.Error, amiss)
}

// An explored history has one fault, which stands for all that the network and the scheduler
// do. Checkers demand no progress until it is cured.
var (
	injection = faultEntries(histories.Inject)
	cure      = append(faultEntries(histories.Cure), worldEntry(histories.HealRecord, struct{}{}))
)

func faultEntries(f string) []entry {
	const id = string(nemesis.Asynchrony) + "-1"
	op := histories.Op{Process: nemesis.Asynchrony.Process(), Type: histories.Invoke, F: f}
	op.Value = histories.Encode(histories.FaultHead{ID: id, Kind: string(nemesis.Asynchrony)})
	done := op
	done.Type, done.Value = histories.OK, histories.Encode(nemesis.Evidence{ID: id, Kind: nemesis.Asynchrony, Verified: true})
	return []entry{{op: op, node: nowhere}, {op: done, node: nowhere}}
}

func worldEntry(f string, value any) entry {
	return entry{op: histories.Op{Process: histories.World, Type: histories.Info, F: f, Value: histories.Encode(value)}, node: nowhere}
}

// A recorder turns entries into a history. Each node has its own clients, and a call goes to
// the first of them that is idle.
type recorder struct {
	builder histories.Builder
	spacing time.Duration // least time between two ops
	ops     int
	now     histories.Time // the latest time that an entry had
	clients []client
	err     error
}

// A client is a process of the history.
type client struct {
	node    int
	call    int // the open call, or 0
	invoked histories.Op
	retired bool // a call had an unknown outcome, and may still take effect
}

// newRecorder returns a recorder for the histories of w. Reports show milliseconds, but with a common
// clock, checkers compare times, and the order of ops must add next to nothing.
func newRecorder(w *world) *recorder {
	if w.Target.Exploration.Clocked(w.Manifest.Flags) {
		return &recorder{spacing: time.Microsecond}
	}
	return &recorder{spacing: time.Millisecond}
}

// begin starts a new history. The one before must not be used any more.
func (r *recorder) begin() {
	r.builder.Reset()
	r.ops, r.now, r.clients, r.err = 0, 0, r.clients[:0], nil
	r.add(injection)
}

func (r *recorder) add(entries []entry) {
	for i := range entries {
		e := &entries[i]
		op := e.op
		if r.now = max(r.now, op.Time); e.call > 0 {
			op.Process = r.clientOf(e)
		}
		r.put(op)
	}
}

// put appends op. Times ascend strictly, so that reports can tell the ops apart.
func (r *recorder) put(op histories.Op) {
	op.Time = r.now.Add(time.Duration(r.ops) * r.spacing)
	if err := r.builder.Add(op); err != nil && r.err == nil {
		r.err = err
	}
	r.ops++
}

// clientOf returns the process of e, which is the invocation or the completion of a call.
func (r *recorder) clientOf(e *entry) histories.Process {
	if e.op.Type == histories.Invoke {
		i := slices.IndexFunc(r.clients, func(c client) bool { return c.node == e.node && c.call == 0 && !c.retired })
		if i < 0 {
			i, r.clients = len(r.clients), append(r.clients, client{})
		}
		r.clients[i] = client{node: e.node, call: e.call, invoked: e.op}
		r.clients[i].invoked.Index = r.ops
		return histories.Process(i)
	}
	i := slices.IndexFunc(r.clients, func(c client) bool { return c.node == e.node && c.call == e.call })
	c := &r.clients[i]
	c.call, c.retired = 0, e.op.Type == histories.Info
	if why, wrong := strings.CutPrefix(e.op.Error, amiss); wrong && c.retired {
		mismatch := worldEntry(histories.AnsweredAmissRecord, histories.Amiss{Op: c.invoked.Index, Why: why}).op
		mismatch.Node = e.op.Node
		r.put(mismatch)
	}
	return histories.Process(i)
}

// history returns the history. Calls that are still open time out.
func (r *recorder) history() (histories.History, error) {
	for i, c := range r.clients {
		if c.call != 0 {
			op := c.invoked
			op.Process, op.Type, op.Error = histories.Process(i), histories.Info, "timeout"
			r.put(op)
		}
	}
	return r.builder.History(), r.err
}
