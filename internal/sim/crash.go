package sim

import (
	"cmp"
	"math"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// A plannedCrash is a crash that a fault has scheduled for a node. There are four
// kinds:
//
//   - If syncs > 0, the crash belongs to a series. The node crashes just before a sync that
//     would make writes durable.
//   - Else if nth > 0, the node crashes at its nth visit to a crash point of the given
//     class. The class was drawn at random.
//   - Else if share > 0, the node crashes the next time that an event makes it write,
//     sync or send: right before or after that.
//   - Else the node crashes at the crash point that place names. A schedule file has
//     asked for it.
//
// If the node does not get there in time, it crashes between two events.
type plannedCrash struct {
	kind    string         // kind of the fault
	fault   string         // id of the fault
	since   histories.Time // when the crash was planned
	atStart bool           // the crash happens while the node starts, or not at all
	within  time.Duration  // for a further crash of a series: the longest time from the start to the crash

	syncs int           // before which sync of unsynced writes the node crashes, from 1
	share float64       // selects one of the crash points while an event is handled: 0 stands for the first, 1 for the last
	place nemesis.Place // the crash point that a schedule file names
	class gap           // the class of crash points that was drawn at random
	nth   int           // at which visit to a crash point of class the node crashes

	passed map[gap]int // how often the node has passed each class of crash points since the crash was planned
}

const (
	// crashWithin is the shortest time that a node gets to reach its crash point.
	crashWithin = 10 * time.Millisecond
	// sharpWithin is the time that a node gets until an event makes it write, sync or
	// send.
	sharpWithin = 50 * time.Millisecond
	// classWithin is the longest time that a node gets to reach a crash point of a
	// class that was drawn at random.
	classWithin = 200 * time.Millisecond
	// seriesWithin is the longest time for which a node runs between two crashes of a series.
	// Peers repeat their requests within that time.
	seriesWithin = 500 * time.Millisecond
)

// scheduleCrash plans the crash of a running node because of f, a kill or a loss of
// power. If f names a crash point for the node, the crash happens there. Otherwise:
//
//   - Half of the nodes crash at a random class of crash points.
//   - The others crash the next time that they write, sync or send. So do all nodes
//     that have just started, because their state is unsettled then.
//   - A quarter of the nodes crash a second time, during the next start.
//
// If f is a series of crashes, planSeries plans the further ones.
//
// If a crash is planned already, it is not replaced. But if f is a loss of power, the
// planned crash becomes one too.
func (w *World) scheduleCrash(m *machine, f nemesis.Fault, started bool) {
	kind := string(f.Kind)
	if m.planned != nil {
		if f.Kind == nemesis.Power {
			m.planned.kind = kind
		}
		return
	}
	d := w.stream("doom/" + string(m.id)).draw(w.now) // another name would change all runs
	p := &plannedCrash{kind: kind, fault: f.ID, since: w.now, passed: map[gap]int{}}
	m.planned, m.further = p, nil
	wait := crashWithin
	switch places := f.Params.At[string(m.id)]; {
	case len(places) > 0:
		p.place, wait = places[0], time.Duration(places[0].Within)
		if len(places) > 1 {
			m.further = []*plannedCrash{{kind: kind, fault: f.ID, atStart: true, place: places[1], passed: map[gap]int{}}}
		}
	case f.Params.At != nil:
	default:
		p.share, wait = 1-d.float(), sharpWithin
		often := max(float64(w.now)/float64(classWithin), 1) * float64(len(w.machines)) // once in that time, on each machine
		if class, ok := w.gaps.choose(&d, often); ok && !started && d.chance(0.5) {
			p.class, p.nth = class, int(d.magnitude(1, 3))
			wait = time.Duration(d.magnitude(float64(crashWithin), float64(classWithin)))
		}
		if d.chance(0.25) {
			m.further = []*plannedCrash{{kind: kind, fault: f.ID, atStart: true, share: 1 - d.float(), passed: map[gap]int{}}}
		}
		if f.Kind == nemesis.Kill && len(f.Params.Then) > 0 && m.disk.written() { // the next process must find unsynced writes
			p.syncs, p.share, p.nth, wait = 1+d.intn(2), 0, 0, classWithin
		}
	}
	if len(f.Params.Then) > 0 {
		m.further = planSeries(m, f)
	}
	w.crashBy(m, w.now.Add(wait))
}

// planSeries returns the crashes of m that f names in Params.Then. Each falls just before the first
// sync of unsynced writes, so that the node has as much time as possible to act on them. If f names
// crash points, there is a crash for each of them instead. A node that has never written is spared.
func planSeries(m *machine, f nemesis.Fault) (further []*plannedCrash) {
	places := f.Params.At[string(m.id)]
	for i, kind := range f.Params.Then {
		p := &plannedCrash{kind: string(kind), fault: f.ID, passed: map[gap]int{}}
		switch {
		case i+1 < len(places):
			p.place, p.within = places[i+1], cmp.Or(time.Duration(places[i+1].Within), seriesWithin)
		case f.Params.At == nil && m.disk.written():
			p.syncs, p.within = 1, seriesWithin
		default:
			return further
		}
		further = append(further, p)
	}
	return further
}

// planFurther plans the next further crash of m, which is starting, if it has one.
func (w *World) planFurther(m *machine) {
	if len(m.further) == 0 {
		return
	}
	m.planned, m.further = m.further[0], m.further[1:]
	if p := m.planned; !p.atStart {
		p.since = w.now
		w.crashBy(m, w.now.Add(p.within))
	}
}

// inSeries reports whether the process of m runs only until the next crash of a series.
func (m *machine) inSeries() bool { return m.planned != nil && m.planned.within > 0 }

// restarting reports whether m was about to start when a new fault began to keep it
// down. No other fault keeps it down or paused.
func (w *World) restarting(m *machine) bool {
	down := ledger.On(w.faults.Enacted(), string(m.id), ledger.Ending...)
	return m.proc == nil && m.nextStart == nil && !m.broke && !m.paused && len(down) == 1
}

// strikeAtStart makes f, which has waited for a start of m, take effect. It plans a
// crash during the start and returns true; or, in half of the cases, it returns false,
// and the caller must plan the crash once the node has started. If f names a crash
// point, it always plans the crash.
func (w *World) strikeAtStart(m *machine, f nemesis.Fault) bool {
	m.planned, m.further = nil, nil
	m.down = len(ledger.On(w.faults.Enacted(), string(m.id), ledger.Ending...))
	m.marks = f.Kind == nemesis.Power
	w.onsets[victim{f.ID, string(m.id)}] = onset{life: m.life}
	d := w.stream("meet/" + string(m.id)).draw(w.now)
	if f.Params.At == nil && d.chance(0.5) {
		return false
	}
	w.scheduleCrash(m, f, true)
	return true
}

// keepingDown returns how many of faults keep the process of m from running now. A
// fault that waits for the next start of m does not count. But if another fault keeps m
// down or paused, there is no start to wait for, and the fault takes effect at once.
func (w *World) keepingDown(m *machine, faults []nemesis.Fault) int {
	if m.nextStart == nil {
		return len(faults)
	}
	f := *m.nextStart
	rest := ledger.Except(faults, f.ID)
	switch {
	case len(rest) == len(faults): // f is over
		m.nextStart = nil
	case len(rest) == 0 && !m.paused:
		return 0
	default:
		m.nextStart = nil
		if f.Kind == nemesis.Power {
			w.losePower(m)
		}
	}
	return len(faults)
}

// crashBy makes m crash at the given time, between two events, unless the planned crash
// has happened by then.
func (w *World) crashBy(m *machine, at histories.Time) {
	p := m.planned
	w.after(time.Duration(at-w.now), func() {
		switch {
		case m.planned != p || m.proc == nil:
		case p.nth > 0: // the node was not there often enough: any write, sync or send will do
			p.nth = 0
			w.crashBy(m, w.now.Add(sharpWithin))
		default:
			w.crashIn(m, gap{}, false)
		}
	})
}

// hasten makes the planned crash of m happen soon, because the fault with the given id,
// which has planned it, is cured.
func (w *World) hasten(m *machine, fault string) {
	if m.planned != nil && m.planned.fault == fault && !m.planned.atStart {
		m.planned.nth = 0
		w.crashBy(m, w.now.Add(crashWithin))
	}
}

// crashPoint returns the index of the effect before which m crashes, while it handles
// an event. The result is len(effects) for a crash after the last effect, and -1 if m
// does not crash. h is the number of the event's handler.
func (w *World) crashPoint(m *machine, h int32, effects []node.Effect) int {
	p := m.planned
	if p.syncs > 0 {
		return p.beforeSync(h, effects, m.disk.batches > 0)
	}
	if p.share > 0 && p.nth == 0 {
		// One event may have many crash points of a class, as when a node goes through
		// its log. The square root keeps the other classes likely.
		alike := map[gap]float64{}
		for i := range len(effects) + 1 {
			alike[between(h, effects, i)]++
		}
		sharp, sum := false, 0.0
		weight := func(i int) float64 {
			g := between(h, effects, i)
			sharp = sharp || g.sharp()
			return g.weight() / math.Sqrt(alike[g])
		}
		for i := range len(effects) + 1 {
			sum += weight(i)
		}
		if sharp || p.atStart {
			luck := p.share * sum
			for i := range len(effects) + 1 {
				if luck -= weight(i); luck <= 0 || i == len(effects) {
					p.pass(h, effects, i)
					return i
				}
			}
		}
		p.pass(h, effects, len(effects))
		return -1
	}
	for i := range len(effects) + 1 {
		g := between(h, effects, i)
		p.passed[g]++
		if p.nth > 0 && g == p.class && p.passed[g] == p.nth || p.nth == 0 && w.gaps.is(g, p.place) && p.passed[g] == p.place.Nth {
			return i
		}
	}
	return -1
}

// beforeSync is crashPoint for a crash of a series. unsynced reports whether the disk had unsynced
// writes before the event.
func (p *plannedCrash) beforeSync(h int32, effects []node.Effect, unsynced bool) int {
	for i := range effects {
		switch effects[i].Kind {
		case node.Write:
			unsynced = true
		case node.Sync:
			if unsynced {
				p.syncs--
			}
			if unsynced = false; p.syncs == 0 {
				p.pass(h, effects, i)
				return i
			}
		}
	}
	p.pass(h, effects, len(effects))
	return -1
}

// pass counts the crash points that the node has passed while it handled an event:
// those before effects[0] to effects[last].
func (p *plannedCrash) pass(h int32, effects []node.Effect, last int) {
	for i := range last + 1 {
		p.passed[between(h, effects, i)]++
	}
}

// crashIn carries out the planned crash of m. If inStep is true, m is handling an
// event, and g is the crash point. The crash record names the crash point, so that a
// schedule file can repeat the crash.
func (w *World) crashIn(m *machine, g gap, inStep bool) {
	p := m.planned
	var at nemesis.Place
	if inStep {
		at = w.gaps.place(g)
		at.Nth = p.passed[g]
		w.gaps.class(g).crashed++
	}
	if !p.atStart {
		within := (w.now - p.since).Duration()
		if inStep { // Within is a limit, and events at the same instant come first: round up
			within = within.Truncate(time.Millisecond) + time.Millisecond
		}
		at.Within = histories.Duration(within)
	}
	w.crash(m, histories.Crash{Kind: p.kind, Fault: p.fault, At: histories.Encode(at)})
}
