package sequence

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

const (
	cureEvery = time.Second     // pause before an unconfirmed cure is repeated
	curesMax  = 5               // attempts after which a cure is given up
	hushMax   = 2 * time.Second // longest time for which a command holds the clients back; patience is the limit while it runs
)

// A fault is a nemesis.Fault with its progress.
type fault struct {
	nemesis.Fault
	role    role // of its victims
	hush    bool // clients begin no operation during the fault
	process histories.Process
	// inCompaction says how far a client's compaction had got at the injection, in percent. 0: the fault has not waited for one.
	inCompaction int

	busy      bool           // its injection or cure is in flight
	at        histories.Time // when the latest of these began
	verified  bool
	overtaken bool // its injection has overlapped with that of a disabling fault
	released  bool // it is to be healed
	cures     int  // attempts so far
}

func anyFault(fault) bool { return true }

func (r *runner) setFault(i int, f fault) {
	r.faults = slices.Clone(r.faults)
	r.faults[i] = f
}

// emit makes op the runner's next operation, and reports whether the process of f was free for it.
func (r *runner) emit(op gen.Op, f fault) bool {
	if r.op = r.ctx.FillFor(op, f.process); r.op != nil {
		r.op.Ext = r.noteFor(f).ext()
	}
	return r.op != nil
}

// inject begins the injection of f, as soon as its process is free.
func (r *runner) inject(f fault) status {
	if !r.emit(nemesis.InjectOp(f.Fault), f) {
		return waiting
	}
	f.busy, f.at = true, r.ctx.Time
	for i, other := range r.faults {
		if other.busy && other.cures == 0 {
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
		if !f.released && match(f) {
			f.released = true
			r.setFault(i, f)
		}
	}
}

// cure begins the cure of a released fault, if one is due.
func (r *runner) cure() {
	for i, f := range r.faults {
		due := f.released && !f.busy && !r.givenUp(f) && (f.cures == 0 || r.reached(f.at.Add(cureEvery)))
		if due && r.emit(nemesis.CureOp(f.Fault), f) {
			f.busy, f.at, f.cures = true, r.ctx.Time, f.cures+1
			r.setFault(i, f)
			r.exposure = r.exposure.Curing(f.ID)
			return
		}
	}
}

// givenUp reports whether the cure of f has failed too often. Attempts are never given up while
// another fault is in force, since it may be their obstacle.
func (r *runner) givenUp(f fault) bool {
	hopeless := f.cures >= curesMax || f.cures > 1 && len(r.failed()) > 0
	return hopeless && !f.busy && !slices.ContainsFunc(r.faults, func(o fault) bool { return o.cures == 0 })
}

// healed reports whether all released faults are over, or given up.
func (r *runner) healed() bool {
	return !slices.ContainsFunc(r.faults, func(f fault) bool { return f.released && !r.givenUp(f) })
}

// struck reports whether a fault keeps the node out of service, and its healing has not begun.
func (r *runner) struck(node string) bool {
	return slices.ContainsFunc(r.faults, func(f fault) bool {
		return f.cures == 0 && slices.Contains(f.Targets, node) && f.Kind.Disabling()
	})
}

// hushed reports whether a fault holds the clients back.
func (r *runner) hushed() bool {
	return slices.ContainsFunc(r.faults, func(f fault) bool {
		limit := hushMax
		if f.busy { // a busy engine takes seconds to start a command
			limit = patience
		}
		return f.hush && f.cures == 0 && !r.reached(f.at.Add(limit))
	})
}

// noteCompletion handles the completion of an injection or a cure, and ignores any other.
func (r *runner) noteCompletion(ev gen.Op) {
	i := slices.IndexFunc(r.faults, func(f fault) bool { return f.busy && f.process == ev.Process })
	if i < 0 {
		return
	}
	f, cured := r.faults[i], ev.F == histories.Cure && ev.Type == histories.OK
	interrupted := isCommand(f) && f.overtaken
	if ev.F == histories.Inject && !histories.Verified(ev.Value) && !interrupted {
		r.doubt()
	}
	if cured && slices.Contains(restarts, f.Kind) {
		r.restart = max((ev.Time - f.at).Duration(), r.restart/2)
	}
	if cured || ev.F == histories.Inject && ev.Type == histories.Fail {
		r.faults, r.calmSince = slices.Delete(slices.Clone(r.faults), i, i+1), ev.Time
		return
	}
	if ev.F == histories.Inject && histories.Verified(ev.Value) {
		f.verified = true
		r.noteVerified(f, ev)
	}
	f.busy = false
	r.setFault(i, f)
}
