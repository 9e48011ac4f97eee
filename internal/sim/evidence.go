package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// observe tests the victims of f for signs that f is active, or for signs that it is
// over if active is false. It sends probes, which take the paths of messages, timers
// and requests. It never reads the settings that the injection has made, because they
// prove nothing.
func (w *World) observe(f nemesis.Fault, active bool) nemesis.Evidence {
	rest := ledger.Except(w.faults.Active, f.ID)
	o := observer{World: w, fault: f, active: active, rest: rest, acts: w.actsOn(f), Evidence: nemesis.Evidence{ID: f.ID, Kind: f.Kind}}
	for _, from := range w.machines {
		for _, to := range w.machines {
			if o.acts[w.way(from.index, to.index)] {
				o.checkLink(from, to)
			}
		}
	}
	for _, name := range f.Targets {
		m := w.machine(name)
		switch f.Kind {
		case nemesis.Kill, nemesis.Stop, nemesis.Power:
			o.checkProcess(m)
		case nemesis.Pause:
			o.checkPause(m)
		case nemesis.Client:
			o.checkClients(m)
		case nemesis.Clock:
			o.checkClock(m)
		}
	}
	slices.Sort(o.Holders)
	o.Holders = slices.Compact(o.Holders)
	return o.Evidence
}

// An observer collects the evidence that a fault is active, or that it is over.
type observer struct {
	*World
	fault  nemesis.Fault   // the fault that is checked
	active bool            // fault should be active; false: it should be over
	rest   []nemesis.Fault // the other active faults
	acts   []bool          // for each link, by its index: whether fault acts on it
	nemesis.Evidence
}

// check adds the result of a check to the evidence. node is a victim, and peer the
// other end of a link, if the check is about one.
//
// If the check has failed, another active fault may be the cause. hides reports whether
// a fault can be. If there are such faults, check adds their ids to Evidence.Holders,
// and leaves out the result.
func (o *observer) check(node, peer, want, got string, ok bool, hides func(nemesis.Fault) bool) {
	if !ok && hides != nil {
		if ids := o.others(hides); len(ids) > 0 {
			o.Holders = append(o.Holders, ids...)
			return
		}
	}
	o.Checks = append(o.Checks, nemesis.Check{Node: node, Peer: peer, Want: want, Got: got, OK: ok})
}

// expect returns what, the effect of a fault, with "not" in front if the fault should
// be over.
func expect(what string, active bool) string {
	if active {
		return what
	}
	return "not " + what
}

// others returns the ids of other active faults: those for which match reports true.
func (o *observer) others(match func(nemesis.Fault) bool) (ids []string) {
	for _, f := range o.rest {
		if match(f) {
			ids = append(ids, f.ID)
		}
	}
	return ids
}

// on returns a function that reports whether a fault has m as a target and is of one of
// the kinds.
func on(m *machine, kinds ...nemesis.Kind) func(nemesis.Fault) bool {
	return func(f nemesis.Fault) bool { return len(ledger.On([]nemesis.Fault{f}, string(m.id), kinds...)) > 0 }
}

// checkProcess checks that no process of m answers. After the cure, it checks that a
// process answers that has started since the injection. After a loss of power, it also
// checks that an unsynced write is lost.
func (o *observer) checkProcess(m *machine) {
	answer := o.question(m, true)
	begin := o.onsets[victim{o.fault.ID, string(m.id)}]
	ok, got := answer == refused, answer
	if !o.active {
		ok = answer == handled && m.life > begin.life
	}
	switch {
	case m.broke:
		got += ": it panicked"
	case answer == handled:
		got = fmt.Sprintf("answers, in life %d", m.life)
	}
	// A machine that was down before, and that another fault keeps down or paused,
	// proves nothing about this fault. A loss of power is different: the lost write
	// proves it.
	hides := on(m, nemesis.Kill, nemesis.Stop, nemesis.Power, nemesis.Pause)
	if o.active && ok && begin.down && o.fault.Kind != nemesis.Power {
		ok = len(o.others(hides)) == 0
	}
	o.check(string(m.id), "", expect("down", o.active), got, ok, hides)
	if o.active && o.fault.Kind == nemesis.Power && answer == refused {
		_, kept := m.disk.Read(marker)
		lost := m.marked && !kept
		o.check(string(m.id), "", "unsynced write lost", pick(lost, "lost", "kept"), lost, nil)
	}
}

// checkPause checks that m handles no message, no timer and no request. After the cure,
// it checks that m handles them again.
func (o *observer) checkPause(m *machine) {
	ends := []string{o.message(m.index, m.index), o.timer(m), o.question(m, true)}
	got := fmt.Sprintf("message %s, timer %s, request %s", ends[0], ends[1], ends[2])
	ok := !slices.ContainsFunc(ends, func(end string) bool { return end != waits })
	hides := on(m, nemesis.Kill, nemesis.Stop, nemesis.Power)
	if !o.active {
		ok, hides = !slices.Contains(ends, waits), on(m, nemesis.Pause)
	}
	o.check(string(m.id), "", expect("paused", o.active), got, ok, hides)
}

// checkClients checks that requests of clients do not reach m, and that its answers do
// not reach them. After the cure, both must work.
func (o *observer) checkClients(m *machine) {
	check := func(want, end string) {
		o.check(string(m.id), "client", expect(want, o.active), end, (end == lost) == o.active, on(m, nemesis.Client))
	}
	check("requests lost", o.question(m, false))
	if m.running() { // otherwise it answers nothing
		check("answers lost", o.reply(m))
	}
}

// checkClock compares the clock of m with a copy that the fault does not affect. The
// difference must be as large as the fault requires, or zero after the cure.
func (o *observer) checkClock(m *machine) {
	bare := m.clock
	bare.set(o.now, ledger.On(o.rest, string(m.id), nemesis.Clock), o.began)
	p := o.fault.Params
	offset := func(t histories.Time) time.Duration {
		_, with := m.clock.read(t)
		_, without := bare.read(t)
		return with - without
	}
	second := func(c *clock) time.Duration {
		from, _ := c.read(o.now)
		to, _ := c.read(o.now.Add(time.Second))
		return to - from
	}
	what, got, want := "offset %v", offset(o.now), time.Duration(p.Offset)
	switch p.Shape {
	case "strobe":
		what, got, want = "swings %v", (offset(o.now.Add(time.Duration(p.Period))) - got).Abs(), want.Abs()
	case "drift":
		what, got, want = "gains %v in a second", second(&m.clock)-second(&bare), time.Duration(float64(second(&bare))*p.Drift)
	}
	seen := (got - want).Abs() <= want.Abs()/2
	o.check(string(m.id), "", expect("clock "+p.Shape, o.active), fmt.Sprintf(what, got), seen == o.active, nil)
}

// pick returns yes if b is true, and no otherwise.
func pick(b bool, yes, no string) string {
	if b {
		return yes
	}
	return no
}
