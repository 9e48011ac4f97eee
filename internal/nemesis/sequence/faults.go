package sequence

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/heal"
	"github.com/torture-harness/torture/nemesis"
)

// hushMax is the longest time for which a command holds the clients back. While it runs, the limit is patience.
const hushMax = 2 * time.Second

// A fault is a nemesis.Fault with its progress.
type fault struct {
	nemesis.Fault
	role    role // of its victims
	hush    bool // clients begin no operation during the fault
	process histories.Process
	// inCompaction says how far a client's compaction had got at the injection, in percent. 0: the fault has not waited for one.
	inCompaction int

	heal.State
	at        histories.Time // when its injection or its latest cure began
	verified  bool
	overtaken bool // its injection has overlapped with that of a disabling fault
}

func anyFault(fault) bool { return true }

func (r *runner) setFault(i int, f fault) {
	r.faults = slices.Clone(r.faults)
	r.faults[i] = f
}

// emit makes op the runner's next operation, and reports whether the process of f was free for it.
func (r *runner) emit(op gen.Op, f fault) bool {
	if r.op = r.ctx.FillFor(op, f.process); r.op != nil {
		r.op.Ext, r.noted = r.noteFor(f).ext(), r.completed
	}
	return r.op != nil
}

// inject begins the injection of f, as soon as its process is free.
func (r *runner) inject(f fault) status {
	if !r.emit(nemesis.InjectOp(f.Fault), f) {
		return waiting
	}
	f.State, f.at = heal.Injecting(), r.ctx.Time
	for i, other := range r.faults {
		if other.Busy && other.Attempts == 0 {
			f.overtaken = f.overtaken || other.Kind.Disabling()
			other.overtaken = other.overtaken || f.Kind.Disabling()
			r.setFault(i, other)
		}
	}
	r.faults = append(slices.Clip(r.faults), f)
	r.injected++
	r.noteInjection(f)
	return done
}

// processFor returns the process for a new fault of kind k. A restart may wait for the victims of
// another fault, so their cures must not share a process.
func (r *runner) processFor(k nemesis.Kind) histories.Process {
	all := nemesis.Plan{Kinds: kinds{k}, Pace: r.Pace}.Processes()
	return preferring(all, func(p histories.Process) bool {
		return !slices.ContainsFunc(r.faults, func(f fault) bool { return f.process == p })
	})[0]
}

// allows reports whether the budget has room for f. Nodes that have failed count against it.
func (r *runner) allows(f nemesis.Fault) bool {
	all := []nemesis.Fault{f, {Kind: nemesis.Kill, Targets: r.failed()}}
	for _, other := range r.faults {
		all = append(all, other.Fault)
	}
	return !f.Kind.Disabling() || r.Budget.Allows(r.Cluster, all...)
}

// release marks the matching faults for healing.
func (r *runner) release(match func(fault) bool) {
	for i, f := range r.faults {
		if !f.Released && match(f) {
			f.Release(r.ctx.Time)
			r.setFault(i, f)
		}
	}
}

// cure begins the cure of a released fault, if one is due.
func (r *runner) cure() {
	due, wake := heal.Due(r.ctx.Time, len(r.faults), func(i int) heal.State {
		if r.givenUp(r.faults[i]) {
			return heal.State{}
		}
		return r.faults[i].State
	})
	r.wake = gen.Sooner(r.wake, wake)
	for _, i := range due {
		if f := r.faults[i]; r.emit(nemesis.CureOp(f.Fault), f) {
			f.Attempt()
			f.at = r.ctx.Time
			r.setFault(i, f)
			r.exposure = r.exposure.Curing(f.ID)
			return
		}
	}
}

// givenUp reports whether the cure of f has failed too often. Attempts are never given up while
// another fault is in force, since it may be their obstacle. A node may even count as failed because
// of such a fault, so a second attempt is always made.
func (r *runner) givenUp(f fault) bool {
	return f.Exhausted(r.ctx.Roles(), 2) && !slices.ContainsFunc(r.faults, func(o fault) bool { return o.Attempts == 0 })
}

// healed reports whether all released faults are over, or given up.
func (r *runner) healed() bool {
	return !slices.ContainsFunc(r.faults, func(f fault) bool { return f.Released && !r.givenUp(f) })
}

// struck reports whether a fault keeps the node out of service, and its healing has not begun.
func (r *runner) struck(node string) bool {
	return slices.ContainsFunc(r.faults, func(f fault) bool {
		return f.Attempts == 0 && slices.Contains(f.Targets, node) && f.Kind.Disabling()
	})
}

// hushed reports whether a fault holds the clients back.
func (r *runner) hushed() bool {
	return slices.ContainsFunc(r.faults, func(f fault) bool {
		limit := hushMax
		if f.Busy { // a busy engine takes seconds to start a command
			limit = patience
		}
		return f.hush && f.Attempts == 0 && !r.reached(f.at.Add(limit))
	})
}

// noteCompletion handles the completion of an injection or a cure, and ignores any other.
func (r *runner) noteCompletion(ev gen.Op) {
	i := slices.IndexFunc(r.faults, func(f fault) bool { return f.Busy && f.process == ev.Process })
	if i < 0 {
		return
	}
	f := r.faults[i]
	f.Complete(ev)
	if f.Erases() && ev.F == histories.Inject {
		r.noteTry(&f, ev)
	}
	interrupted := isCommand(f) && f.overtaken
	if ev.F == histories.Inject && !histories.Verified(ev.Value) && !interrupted {
		r.doubt()
	}
	if !f.Open && ev.F == histories.Cure && slices.Contains(restarts, f.Kind) {
		r.restart = max((ev.Time - f.at).Duration(), r.restart/2)
	}
	if !f.Open {
		r.faults, r.calmSince = slices.Delete(slices.Clone(r.faults), i, i+1), ev.Time
		return
	}
	if ev.F == histories.Inject && histories.Verified(ev.Value) {
		f.verified = true
		r.noteVerified(f, ev)
	}
	r.setFault(i, f)
}
