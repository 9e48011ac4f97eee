package sim

import (
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// A link carries the messages from one node to another, in this direction only.
type link struct {
	draws stream // random numbers for the messages of the link

	floor, mean time.Duration // a message takes the time floor, plus a random time with the average mean
	loss, twice float64       // probabilities that a message is lost, and that it arrives twice, without faults
	fifo        bool          // messages arrive in the order in which they were sent, as on a TCP connection

	last histories.Time // arrival of the latest message; later ones must not arrive earlier if fifo is true
	free histories.Time // time at which the link can send again, if a fault limits the bandwidth

	fault trouble  // effect of the active faults
	held  [][]byte // messages that a partition holds until its cure
}

// A trouble is the combined effect of all active faults on one link.
type trouble struct {
	cut       bool          // a partition stops all messages
	held      bool          // a partition holds messages until its cure; false: it drops them
	loss      float64       // probability that a message is lost
	twice     float64       // probability that a message arrives twice
	overtaken float64       // probability that a message is held back, and overtaken by others
	hold      time.Duration // how long such a message is held back
	delay     time.Duration // additional time that each message takes
	jitter    time.Duration // a random time from -jitter to jitter is added to delay
	rate      int64         // bandwidth in bytes per second; 0: not limited
}

// add adds the effect of f, a fault that acts on the link.
func (t *trouble) add(f nemesis.Fault) {
	p := f.Params
	switch f.Kind {
	case nemesis.Partition:
		t.held = p.Held && (t.held || !t.cut)
		t.cut = true
	case nemesis.Bandwidth:
		if t.rate == 0 || p.Rate < t.rate {
			t.rate = p.Rate
		}
	case nemesis.Loss:
		t.loss = either(t.loss, p.Probability)
	case nemesis.Duplicate:
		t.twice = either(t.twice, p.Probability)
	case nemesis.Reorder:
		t.overtaken = either(t.overtaken, p.Probability)
		t.hold = max(t.hold, time.Duration(p.Delay))
	case nemesis.Delay:
		t.delay += time.Duration(p.Delay)
		t.jitter += time.Duration(p.Jitter)
	}
}

// actsOn reports for each link, by its index, whether f acts on it. The result is
// cached, because each change of any fault needs it for all active faults.
func (w *World) actsOn(f nemesis.Fault) []bool {
	acts, known := w.acts[f.ID]
	if !known || w.cfg.Sabotage != "" { // which changes f, but not its id
		acts = make([]bool, len(w.links))
		for from, a := range w.names {
			for to, b := range w.names {
				acts[from*len(w.names)+to] = f.ActsOn(a, b)
			}
		}
		w.acts[f.ID] = acts
	}
	return acts
}

// trouble returns a function that computes the combined effect of faults on a link. Its
// argument is the index of the link.
func (w *World) trouble(faults []nemesis.Fault) func(link int) trouble {
	acts := make([][]bool, len(faults))
	for k, f := range faults {
		acts[k] = w.actsOn(f)
	}
	return func(link int) (t trouble) {
		for k := range faults {
			if acts[k][link] {
				t.add(faults[k])
			}
		}
		return t
	}
}

// either returns the probability that at least one of two independent events happens. p
// and q are their probabilities.
func either(p, q float64) float64 { return 1 - (1-p)*(1-q) }

// queueMax is the longest time that a message waits for earlier ones when a fault
// limits the bandwidth. A message that would wait longer is lost.
const queueMax = 2 * time.Second

// A fate is what happens to one message: how many copies arrive, from 0 to 2, and how
// long each takes.
type fate struct {
	copies int
	delay  [2]time.Duration
}

// losing returns the probability that the link loses a message, with the active faults.
func (l *link) losing() float64 { return either(l.loss, l.fault.loss) }

// doubling returns the probability that the link delivers a message twice, with the
// active faults.
func (l *link) doubling() float64 { return either(l.twice, l.fault.twice) }

// admit decides how many copies of a message arrive. bytes is its size. queue is how
// long the message waits for earlier ones, if a fault limits the bandwidth.
func (l *link) admit(d *dice, now histories.Time, bytes int) (copies int, queue time.Duration) {
	lost, twice := d.chance(l.losing()), d.chance(l.doubling())
	if lost {
		return 0, 0
	}
	if rate := l.fault.rate; rate > 0 {
		free := max(l.free, now).Add(time.Duration(int64(bytes) * int64(time.Second) / rate))
		if queue = time.Duration(free - now); queue > queueMax {
			return 0, 0
		}
		l.free = free
	}
	if twice {
		return 2, queue
	}
	return 1, queue
}

// decide draws the fate of a message that is sent now. bytes is its size.
func (l *link) decide(d dice, now histories.Time, bytes int) (f fate) {
	t := &l.fault
	copies, queue := l.admit(&d, now, bytes)
	f.copies = copies
	for i := range f.copies {
		delay := queue + l.floor + time.Duration(d.exponential()*float64(l.mean))
		delay += t.delay + time.Duration(d.between(-1, 1)*float64(t.jitter))
		if d.chance(t.overtaken) {
			delay += t.hold
		} else if l.fifo {
			delay = max(delay, time.Duration(l.last-now))
			l.last = now.Add(delay)
		}
		f.delay[i] = delay
	}
	return f
}

// send sends a message from one node to another, given by their indices. The link and
// the active faults decide when it arrives, and whether.
func (w *World) send(from, to int32, body []byte) {
	l, now := w.link(from, to), w.departs(w.machines[from])
	d := l.draws.draw(w.now)
	f := l.decide(d, now, len(body))
	if w.tracer != nil {
		w.traceSend(from, to, body, f.copies, d)
	}
	now = now.Add(w.guestLatency(from, to))
	for i := range f.copies {
		w.agenda.push(now.Add(f.delay[i]), event{kind: arrive, from: from, to: to, body: body})
	}
}

// arrive delivers the message of ev. If a partition cuts the link at this time, the
// message is lost, or held until the cure.
func (w *World) arrive(ev *event) {
	l := w.link(ev.from, ev.to)
	m := w.machines[ev.to]
	if w.tracer != nil {
		w.traceArrival(ev)
	}
	switch {
	case l.fault.cut && l.fault.held:
		if !ev.probe.ends(held) {
			l.held = append(l.held, ev.body)
		}
	case l.fault.cut:
		ev.probe.ends(cut)
	case m.proc == nil:
		ev.probe.ends(refused)
	case m.paused:
		w.hold(m, ev)
	case ev.probe != nil:
		ev.probe.ends(handled)
	case w.waits(m, ev):
	default:
		if w.tracer != nil {
			w.traceEnd(ev.from, ev.to, ev.body, trace.Event{Kind: trace.Deliver})
		}
		w.receive(m, w.machines[ev.from].id, ev.body)
	}
}

// release delivers the messages that a partition has held on a link. They keep their
// order, as on a TCP connection.
func (w *World) release(from, to int32) {
	l := w.link(from, to)
	for _, body := range l.held {
		w.agenda.push(w.now, event{kind: arrive, from: from, to: to, body: body})
	}
	l.held = nil
}

// drain speeds up the messages that wait on a link for bandwidth, because the fault
// that limited it is over.
func (w *World) drain(from, to int32) {
	l := w.link(from, to)
	soon := w.now.Add(l.floor)
	w.agenda.hasten(soon, func(ev *event) bool { return ev.kind == arrive && ev.from == from && ev.to == to })
	l.last, l.free = min(l.last, soon), w.now
}

// way returns the index of the link between two nodes, in World.links.
func (w *World) way(from, to int32) int { return int(from)*len(w.machines) + int(to) }

// link returns the link from one node to another, given by their indices.
func (w *World) link(from, to int32) *link { return &w.links[w.way(from, to)] }

// receive lets the node of m handle a message. body is its encoding. The codec is part of
// the node's code, so the node panics if the message cannot be decoded.
func (w *World) receive(m *machine, from node.ID, body []byte) {
	w.begin(m)
	w.step(m, w.gaps.handler(arrive, w.cfg.Messages.Name(body)), func() {
		msg, err := w.cfg.Messages.Decode(body)
		if err != nil {
			panic(err)
		}
		m.proc.Receive(m.env, from, msg)
	})
}
