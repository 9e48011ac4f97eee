package sim

import (
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	mrand "math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/sim/guest"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// A machine runs the process of one node. The disk and the clock of the machine survive
// crashes.
type machine struct {
	id      node.ID
	index   int32
	process histories.Process // the process under which the node's records appear in the history

	proc  node.Node  // the running node; nil: no process runs
	guest guest.Node // proc, if that has a process of its own; else nil
	env   *node.Env  // gives the node access to its clock and disk, and collects the effects that it requests
	life  uint32     // number of starts so far; events of an earlier life are ignored
	broke bool       // the node has panicked, and is not started again

	disk  disk
	debt  debt
	clock clock

	down   int            // number of faults that keep the process from running
	paused bool           // a fault pauses the process
	deaf   bool           // a fault drops the requests of clients, and the answers to them
	held   []event        // events that arrived while the process was paused
	inbox  []event        // events that wait until the node has handled those before them
	busy   bool           // the node is handling inbox[0], which takes the service time
	free   histories.Time // time at which the node has finished its syncs

	planned   *plannedCrash   // the next crash of the process; nil: none is planned
	further   []*plannedCrash // crashes of the next processes, one for each
	nextStart *nemesis.Fault  // a fault that takes effect at the next start; nil: none
	marks     bool            // the next crash must leave the marker on the disk, see mark
	marked    bool            // mark was called since the last start

	reqs   map[uint64]*call // unanswered requests, by their ids
	reqSeq uint64           // id of the latest request; it begins with 1 in each life, as in a real process
	timers map[string]*timer

	sent     histories.Sent // number and size of the messages that are not in a record yet
	recorded histories.Time // time of the latest record of sent messages
	second   histories.Time // the second for which rings counts
	rings    int            // number of timers that fired in that second

	draws   map[string]*stream // random numbers for decisions of the node, by name
	entropy io.Reader          // replaces crypto/rand.Reader while the node handles an event
}

// A timer is a timer of a node. It is due at a time of the node's own clock, and
// therefore follows the clock if that drifts.
type timer struct {
	name     string
	deadline time.Duration // when the timer fires, on the monotonic clock of the node
	version  uint32        // number of changes; a scheduled firing counts only if the version is the same
	set      bool          // false: the timer has fired, or was cancelled
}

// running reports whether m has a process, and no fault pauses it.
func (m *machine) running() bool { return m.proc != nil && !m.paused }

// rand returns the function behind node.Env.Rand. For the name of a decision, it
// returns a random number generator that the seed determines.
func (m *machine) rand(w *World) func(string) *mrand.Rand {
	prefix := "node/" + string(m.id) + "/"
	return func(name string) *mrand.Rand { return w.lender.lend(w.streamOf(m.draws, prefix, name).draw(w.now)) }
}

// boot starts the process of m, with the present content of its disk. A planned crash
// may end it during the start.
func (w *World) boot(m *machine) {
	m.disk.unmark()
	m.marks, m.marked = false, false
	m.life++
	f := m.nextStart
	m.proc, m.planned, m.nextStart, m.debt.recorded = w.cfg.New(string(m.id)), nil, nil, false
	w.planFurther(m)
	w.welcome(m)
	m.reqs, m.reqSeq, m.timers = map[uint64]*call{}, 0, map[string]*timer{}
	m.env = node.NewEnv(node.Host{ID: m.id, Life: int(m.life), Peers: w.ids, Roles: w.cfg.Roles, Codec: w.cfg.Messages, Disk: &m.disk, Rand: m.rand(w)})
	if m.life > 1 {
		w.record(m.process, histories.RestartRecord, histories.Restart{Life: int(m.life)})
	}
	w.recordNotes(m, m.disk.saved)
	m.disk.saved = m.disk.saved[:0]
	atOnce := f != nil && w.strikeAtStart(m, *f)
	w.begin(m)
	w.step(m, w.gaps.handler(starts, ""), func() { m.proc.Start(m.env) })
	if m.planned != nil && m.planned.atStart {
		m.planned = nil
	}
	if f != nil && !atOnce && m.proc != nil {
		w.scheduleCrash(m, *f, true)
	}
}

// mark leaves an unsynced write on the disk of m, which must be down. If the write is
// gone later, that proves a loss of power.
func (m *machine) mark() {
	m.disk.mark()
	m.marks, m.marked = false, true
}

// crash ends the process of m, and emits record, the reason. Clients that wait for an
// answer lose their connection.
func (w *World) crash(m *machine, record histories.Crash) {
	if m.marks {
		m.mark()
	}
	if m.guest != nil {
		m.guest.Crash()
		m.guest = nil
	}
	waiting := m.inbox
	m.proc, m.held, m.planned, m.inbox, m.busy, m.free = nil, nil, nil, nil, false, 0
	w.plays(m, "", 0)
	w.record(m.process, histories.CrashRecord, record)
	switch nemesis.Kind(record.Kind) {
	case nemesis.Power:
		w.losePower(m)
	case nemesis.Kill:
		m.debt.killed = m.disk.written()
	}
	for _, id := range slices.Sorted(maps.Keys(m.reqs)) {
		w.finish(m.reqs[id], histories.Info, nil, "connection reset", nil)
	}
	m.reqs = nil
	for _, ev := range waiting {
		if ev.call != nil {
			w.finish(ev.call, histories.Info, nil, "connection reset", nil)
		}
	}
	if m.down == 0 { // the fault is over already
		w.startSoon(m)
	}
}

// begin prepares m to handle an event: it sets the time that the node sees, and
// crypto/rand.Reader. The raft library reads this global variable to draw election
// timeouts. That is why a process can run only one simulation at a time.
func (w *World) begin(m *machine) {
	rand.Reader = m.entropy
	m.env.Begin(m.clock.read(w.now))
	w.steps++
}

// An entropy replaces crypto/rand.Reader while one node handles an event. The seed
// determines its bytes.
type entropy struct {
	world *World
	draws stream
}

// Read implements io.Reader.
func (e *entropy) Read(p []byte) (int, error) {
	d := e.draws.draw(e.world.now)
	for i := range p {
		p[i] = byte(d.Uint64())
	}
	return len(p), nil
}

// step lets the node of m handle one event, by calling handle. Then it performs the
// effects that the node has requested, in order. A planned crash ends this early. h is
// the number of the event's handler.
func (w *World) step(m *machine, h int32, handle func()) {
	if !w.attempt(m, h, handle) {
		return
	}
	effects := m.env.End()
	last := -1
	if m.planned != nil {
		last = w.crashPoint(m, h, effects)
	}
	for i := range len(effects) + 1 {
		g := between(h, effects, i)
		w.gaps.class(g).passed++
		if i == last {
			w.crashIn(m, g, true)
			return
		}
		if i < len(effects) {
			w.perform(m, &effects[i])
		}
	}
}

// attempt calls handle, and reports whether it has returned. If it panics, the node
// crashes and is not started again. The effects that the node has requested in handle
// do not take place.
func (w *World) attempt(m *machine, h int32, handle func()) (ok bool) {
	w.handling.begin(w.steps, h, m)
	p := node.Protect(handle)
	w.handling.end()
	if p == nil {
		return true
	}
	m.env.End()
	p.Error = secret.MaskPositions(p.Error)
	w.record(m.process, histories.PanicRecord, p)
	m.broke = true
	w.crash(m, histories.Crash{Kind: histories.CrashPanic})
	return false
}

// perform carries out one effect that the node of m has requested, such as a send or a
// write.
func (w *World) perform(m *machine, e *node.Effect) {
	if w.cfg.MustSync != nil {
		w.judgeSyncs(m, e)
	}
	if w.tracer != nil {
		w.traceDisk(m, e)
	}
	switch e.Kind {
	case node.Send:
		w.charge(m, e.Body, 1+len(e.Body)/m.longMax())
		w.send(m.index, w.index[e.To], e.Body)
	case node.Answer:
		w.answer(m, e)
	case node.SetTimer:
		w.setTimer(m, e)
	case node.Write:
		m.disk.write(e.Changes)
	case node.Sync:
		w.recordNotes(m, m.disk.sync())
		m.free = w.departs(m).Add(w.cfg.Sync)
	case node.Record:
		w.emit(histories.Op{Process: m.process, Type: histories.Info, F: e.Name, Value: e.Value})
	case node.Role:
		elected := e.Name == w.cfg.Primary && w.players[m.index].Plays != e.Name
		w.plays(m, e.Name, e.Term)
		w.record(m.process, histories.RoleRecord, histories.Role{Role: e.Name, Term: e.Term})
		if elected {
			w.announceLeader(m)
		}
	default:
		panic(fmt.Sprintf("sim: effect %d of %s is unknown", e.Kind, m.id))
	}
}

// recordNotes adds notes of the node of m to the history. A note is a record that
// belongs to a batch of writes: it appears when the batch is durable, and never if the
// batch is lost.
func (w *World) recordNotes(m *machine, due []change) {
	for _, n := range due {
		w.emit(histories.Op{Process: m.process, Type: histories.Info, F: n.Key, Value: n.Value})
	}
}

// setTimer sets a timer of m, or cancels it, as the effect e requests.
func (w *World) setTimer(m *machine, e *node.Effect) {
	t := m.timers[e.Name]
	if t == nil {
		if e.After < 0 {
			return
		}
		t = &timer{name: e.Name}
		m.timers[e.Name] = t
	}
	t.version++
	if t.set = e.After >= 0; t.set {
		t.deadline = m.env.Now + e.After
		w.arm(m, t)
	}
}

// arm schedules the firing of t for the time at which the clock of m shows its
// deadline.
func (w *World) arm(m *machine, t *timer) {
	at := max(m.clock.when(t.deadline), w.now)
	w.agenda.push(at, event{kind: ring, to: m.index, life: m.life, timer: t, version: t.version})
}

// rearm schedules all timers of m again, because its clock runs faster or slower now.
func (w *World) rearm(m *machine) {
	for _, name := range slices.Sorted(maps.Keys(m.timers)) {
		if t := m.timers[name]; t.set {
			t.version++
			w.arm(m, t)
		}
	}
}

// ring fires the timer of ev. It does nothing if the node has crashed, or has set or
// cancelled the timer, since ev was scheduled.
func (w *World) ring(ev *event) {
	m, t := w.machines[ev.to], ev.timer
	switch {
	case m.life != ev.life || m.proc == nil || t.version != ev.version || !t.set:
		ev.probe.ends(refused)
	case m.paused:
		w.hold(m, ev)
	case ev.probe != nil:
		ev.probe.ends(handled)
	case w.waits(m, ev):
	default:
		t.set = false
		w.chargeTimer(m, t.name)
		w.begin(m)
		w.step(m, w.gaps.handler(ring, t.name), func() { m.proc.Timer(m.env, t.name) })
	}
}

// hold keeps ev until the process of m, which is paused, continues.
func (w *World) hold(m *machine, ev *event) {
	if !ev.probe.ends(waits) {
		m.held = append(m.held, *ev)
	}
}
