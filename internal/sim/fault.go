package sim

import (
	"context"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// Kinds returns the kinds of faults that the simulator supports, which are all.
func Kinds() []nemesis.Kind { return nemesis.Kinds }

// nemesis begins to inject or cure a fault, or sends an administrative operation to a
// node. An injection completes when the world has observed the effect at the victims,
// and a cure when it has observed the end of the effect.
func (w *World) nemesis(op histories.Op) {
	if op.Process == nemesis.Administrator {
		w.administer(op)
		return
	}
	before := len(w.faults.Active)
	f, err := w.faults.Begin(op)
	switch {
	case err != nil:
		op.Type, op.Error = histories.Fail, err.Error()
		w.after(clientLatency, func() { w.emit(op) })
	case op.F == histories.Inject:
		w.inject(op, f)
	default:
		w.cure(op, f, len(w.faults.Active) < before)
	}
}

// complete ends op, the injection or the cure of a fault, with the evidence e.
func (w *World) complete(op histories.Op, e nemesis.Evidence) {
	w.emit(w.faults.Complete(op, e, nil)...)
}

// An onset is the state of a victim at the time when a fault was injected. life is the
// number of its starts until then, and down reports whether it had no process.
type onset struct {
	life uint32
	down bool
}

// A victim identifies a node that is a target of a fault. fault is the id of the fault.
type victim struct{ fault, node string }

// inject makes f take effect, and completes op when the effect was observed.
func (w *World) inject(op histories.Op, f nemesis.Fault) {
	if f.Kind.Petitions() {
		w.awaitAccepted(op, f)
		return
	}
	w.began[f.ID] = w.now
	delete(w.acts, f.ID)
	wait := crashWithin
	for _, name := range f.Targets {
		m := w.machine(name)
		w.onsets[victim{f.ID, name}] = onset{m.life, m.proc == nil}
		if ledger.TakesDown(f.Kind) && m.proc == nil {
			wait = starting // without a fault, the process would run by then
		}
		if f.Kind == nemesis.Power {
			if m.marks = m.proc != nil; !m.marks {
				m.mark()
			}
		}
	}
	w.settle()
	for _, name := range w.faults.Struck(f) {
		w.strike(w.machine(name), f)
	}
	w.after(wait+5*time.Millisecond, func() { w.injected(op, f) })
}

// injected completes op, the injection of f. It waits until all crashes that f has
// planned have happened.
func (w *World) injected(op histories.Op, f nemesis.Fault) {
	awaited := func(m *machine) bool {
		p := m.planned
		return p != nil && !p.atStart && (p.fault == f.ID || slices.Contains(f.Targets, string(m.id))) || m.nextStart != nil && m.nextStart.ID == f.ID
	}
	if slices.ContainsFunc(w.machines, awaited) {
		w.after(5*time.Millisecond, func() { w.injected(op, f) })
		return
	}
	w.complete(op, w.observe(f, true))
}

// strike ends the process of m, or plans its crash, if f is a fault that does this. If
// m is about to start, a kill or a loss of power waits for that start: the node may
// then crash before it has synced its recovered state.
func (w *World) strike(m *machine, f nemesis.Fault) {
	switch k := f.Kind; {
	case k == nemesis.Stop && m.proc != nil:
		w.crash(m, histories.Crash{Kind: string(k)})
	case (k == nemesis.Kill || k == nemesis.Power) && w.restarting(m):
		m.nextStart, m.down = &f, 0
	case k == nemesis.Power && m.proc == nil:
		w.losePower(m)
	case (k == nemesis.Kill || k == nemesis.Power) && m.proc != nil:
		w.scheduleCrash(m, f, false)
	}
}

// losePower removes unsynced writes from the disk of m, and records how many.
func (w *World) losePower(m *machine) {
	m.debt = debt{} // all that remains is durable
	if lost, of := m.disk.lose(w.stream("disk/" + string(m.id)).draw(w.now)); lost > 0 {
		w.record(m.process, "lost-writes", map[string]int{"lost": lost, "unsynced": of})
	}
}

// cure ends f, and completes op when the world has observed the end of its effect.
// ended is false if f was over before.
func (w *World) cure(op histories.Op, f nemesis.Fault, ended bool) {
	if ended {
		for _, name := range f.Targets {
			w.hasten(w.machine(name), f.ID)
		}
		w.settle()
	}
	wait := 5 * time.Millisecond
	switch {
	case f.Kind.Petitions():
		w.awaitAccepted(op, f)
		return
	case ledger.TakesDown(f.Kind):
		wait += 2 * starting // the node may crash once more while it starts
	}
	w.after(wait, func() { w.cured(op, f, 10) })
}

// cured completes op, the cure of f, when the evidence proves that f is over. It looks
// up to looks times, because a process may start late: another fault may have just
// ended too. It also waits for the further crashes of a series.
func (w *World) cured(op histories.Op, f nemesis.Fault, looks int) {
	if ledger.TakesDown(f.Kind) && slices.ContainsFunc(f.Targets, func(name string) bool { return w.machine(name).inSeries() }) {
		w.after(starting, func() { w.cured(op, f, looks) })
		return
	}
	e := w.observe(f, false)
	if looks > 1 && !e.Conclude().Verified {
		w.after(starting, func() { w.cured(op, f, looks-1) })
		return
	}
	w.complete(op, e)
}

// Heal ends all active faults at once. It does not observe the result.
func (w *World) Heal(context.Context) error {
	w.faults.Active = nil
	w.settle()
	return nil
}

// settle makes machines and links behave as the active faults require. It must be
// called after each change of these faults.
func (w *World) settle() {
	faults := w.faults.Enacted()
	for _, m := range w.machines {
		on := func(kinds ...nemesis.Kind) []nemesis.Fault { return ledger.On(faults, string(m.id), kinds...) }
		was := m.paused
		m.paused = len(on(nemesis.Pause)) > 0
		m.down = w.keepingDown(m, on(ledger.Ending...))
		m.deaf = len(on(nemesis.Client)) > 0
		pace := m.clock.drift
		m.clock.set(w.now, on(nemesis.Clock), w.began)
		if m.proc != nil && m.clock.drift != pace {
			w.rearm(m)
		}
		if m.guest != nil && was != m.paused {
			m.guest.Pause(m.paused)
		}
		if was && !m.paused {
			w.resume(m)
		}
		if m.down == 0 && m.proc == nil {
			w.startSoon(m)
		}
	}
	trouble := w.trouble(faults)
	for i := range w.links {
		l := &w.links[i]
		from, to, slow := int32(i/len(w.machines)), int32(i%len(w.machines)), l.fault.rate > 0
		if l.fault = trouble(i); slow && l.fault.rate == 0 {
			w.drain(from, to)
		}
		switch t := l.fault; {
		case t.cut && !t.held:
			l.held = nil
		case !t.cut && len(l.held) > 0:
			w.release(from, to)
		}
	}
}

// starting is the longest time that a process takes to start, once no fault prevents
// it.
const starting = 100 * time.Millisecond

// startSoon starts the process of m after a random time.
func (w *World) startSoon(m *machine) {
	d := w.stream("start/" + string(m.id)).draw(w.now)
	w.after(time.Duration(d.between(0.05, 1)*float64(starting)), func() { w.start(m) })
}

// start starts the process of m, if there is none. It does nothing if a fault prevents
// the start, or if the node has panicked.
func (w *World) start(m *machine) {
	if m.proc == nil && m.down == 0 && !m.paused && !m.broke {
		w.boot(m)
	}
}

// machine returns the machine of the named node. It panics if there is no such node.
func (w *World) machine(name string) *machine {
	i, ok := w.index[node.ID(name)]
	if !ok {
		panic("sim: there is no node " + name)
	}
	return w.machines[i]
}
