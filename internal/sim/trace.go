package sim

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// A tracer reports messages and disk accesses. It draws no random number, so it changes no run.
type tracer struct {
	note    func(trace.Event)
	numbers map[parcel]int
	sent    int
}

// A parcel identifies a message by its link and the address of its encoding.
type parcel struct {
	from, to int32
	body     *byte
}

func parcelOf(from, to int32, body []byte) parcel {
	if len(body) == 0 {
		return parcel{from, to, nil}
	}
	return parcel{from, to, &body[0]}
}

// A TraceEvent is a message between nodes that was sent, delivered or dropped, or a write or a sync of a disk.
type TraceEvent = trace.Event

// Trace makes w call note for each message between nodes, and for each write and sync. An event's Ops
// counts the ops that Wait has yet to return, so the caller adds those that it has recorded.
// Trace is meant for short runs, since w then keeps all messages.
func (w *World) Trace(note func(TraceEvent)) {
	w.tracer = &tracer{note: note, numbers: map[parcel]int{}}
}

func (w *World) traceEvent(e trace.Event) {
	e.Time, e.Ops = w.now, len(w.done)-w.head
	w.tracer.note(e)
}

// traceDisk reports a write or a sync of m.
func (w *World) traceDisk(m *machine, e *node.Effect) {
	switch isData := func(c node.Change) bool { return c.Kind != node.NoteChange }; {
	case e.Kind == node.Write && slices.ContainsFunc(e.Changes, isData):
		w.traceEvent(trace.Event{Kind: trace.Write, Node: string(m.id)})
	case e.Kind == node.Sync && m.disk.batches > 0:
		w.traceEvent(trace.Event{Kind: trace.Sync, Node: string(m.id)})
	}
}

// traceSend reports a message, and its loss if no copy will arrive. d are the dice of the message's fate.
func (w *World) traceSend(from, to int32, body []byte, copies int, d dice) {
	t := w.tracer
	t.sent++
	t.numbers[parcelOf(from, to, body)] = t.sent
	w.traceEvent(trace.Event{Kind: trace.Send, Node: w.names[from], To: w.names[to], Message: t.sent, Text: w.messageText(body)})
	if copies > 0 {
		return
	}
	// The link's draw is repeated on a copy of d, to tell a fault's loss from that of the network.
	loses := func(d dice, probability float64) bool { return d.chance(probability) }
	drop := trace.Event{Kind: trace.Drop, Why: "the network lost it"}
	if l := w.link(from, to); !loses(d, l.losing()) {
		drop.Fault = w.faultOnLink(from, to, nemesis.Bandwidth)
	} else if !loses(d, l.loss) {
		drop.Fault = w.faultOnLink(from, to, nemesis.Loss)
	}
	w.traceEnd(from, to, body, drop)
}

// messageText returns the type and the content of an encoded message, for a trace.
func (w *World) messageText(body []byte) string {
	text := w.cfg.Messages.Name(body)
	_ = node.Protect(func() { // the receiver reports a faulty codec
		if message, err := w.cfg.Messages.Decode(body); err == nil {
			text = trace.Text(text, message)
		}
	})
	return text
}

// traceArrival reports a message that a partition or a crash keeps from its receiver.
func (w *World) traceArrival(ev *event) {
	drop := trace.Event{Kind: trace.Drop}
	switch fault := w.link(ev.from, ev.to).fault; {
	case ev.probe != nil, fault.cut && fault.held:
		return
	case fault.cut:
		drop.Fault, drop.Why = w.faultOnLink(ev.from, ev.to, nemesis.Partition), "the link was cut"
	case w.machines[ev.to].proc == nil:
		drop.Why = w.names[ev.to] + " was not running"
		if down := ledger.On(w.faults.Enacted(), w.names[ev.to], ledger.Ending...); len(down) > 0 {
			drop.Fault = down[0].ID
		}
	default:
		return
	}
	w.traceEnd(ev.from, ev.to, ev.body, drop)
}

// traceEnd reports the delivery or the loss e of a message.
func (w *World) traceEnd(from, to int32, body []byte, e trace.Event) {
	e.Node, e.To, e.Message = w.names[from], w.names[to], w.tracer.numbers[parcelOf(from, to, body)]
	if e.Fault != "" {
		e.Why = ""
	}
	w.traceEvent(e)
}

// faultOnLink returns the id of an active fault of that kind that acts on a link, or "".
func (w *World) faultOnLink(from, to int32, kind nemesis.Kind) string {
	for _, f := range w.faults.Enacted() {
		if f.Kind == kind && f.ActsOn(w.names[from], w.names[to]) {
			return f.ID
		}
	}
	return ""
}
