package sim

import (
	"encoding/json"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/sim/guest"
)

// A guestHost implements guest.Host for one life of a machine.
type guestHost struct {
	w    *World
	m    *machine
	life uint32
}

// welcome attaches the new node of m, if it has a process of its own.
func (w *World) welcome(m *machine) {
	if m.guest, _ = m.proc.(guest.Node); m.guest != nil {
		m.guest.Attach(guestHost{w, m, m.life})
	}
}

// guestLatency returns the time that a message from one node to another takes beyond the delay of its link.
func (w *World) guestLatency(from, to int32) time.Duration {
	m := w.machines[from]
	if m.guest == nil {
		return 0
	}
	return m.guest.Latency(m.env.Rand("latency/" + w.names[to]))
}

func (h guestHost) alive() bool { return h.m.life == h.life && h.m.proc != nil }

func (h guestHost) Wake(name string) {
	if !h.alive() {
		return
	}
	t := h.m.timers[name]
	if t == nil {
		t = &timer{name: name}
		h.m.timers[name] = t
	}
	t.version++
	t.deadline, _ = h.m.clock.read(h.w.now)
	t.set = true
	h.w.arm(h.m, t)
}

func (h guestHost) Answer(request uint64, outcome histories.Type, value json.RawMessage, why string) {
	if c := h.m.reqs[request]; h.alive() && c != nil {
		delete(h.m.reqs, request)
		h.w.finish(c, outcome, value, why, nil)
	}
}

func (h guestHost) Carry(from, to string, message []byte, delay time.Duration, arrive func()) {
	w := h.w
	if from == string(h.m.id) { // a large value in a store is no storm, so the message counts as one
		w.charge(h.m, message, 1)
	}
	if w.tracer == nil {
		w.after(delay, arrive)
		return
	}
	w.tracer.sent++
	number := w.tracer.sent
	w.traceEvent(trace.Event{Kind: trace.Send, Node: from, To: to, Message: number, Text: w.messageText(message)})
	w.after(delay, func() {
		w.traceEvent(trace.Event{Kind: trace.Deliver, Node: from, To: to, Message: number})
		arrive()
	})
}

func (h guestHost) Record(name string, value any) { h.w.record(histories.World, name, value) }

func (h guestHost) Stop(record string, value any) { h.w.end(h.m, record, value) }
