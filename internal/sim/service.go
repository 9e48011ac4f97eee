package sim

import (
	"github.com/torture-harness/torture/histories"
)

// Without Config.Service and Config.Sync, nodes handle events in no time, and the
// throughput of a run has no meaning. With them, a node handles one event at a time,
// and others wait in its inbox. Each event takes the service time, and each sync of the
// disk the sync time. Messages and answers leave the node after the syncs that the node
// requested before them.

// inboxMax is the number of events that can wait for a busy node. If there are more,
// messages are lost, and requests fail.
const inboxMax = 1000

// waits reports whether the node of m cannot handle ev yet, because handling an event
// takes time. It then puts ev into the inbox of m, once for each event. If the inbox is
// full, a message is lost, and a request fails.
func (w *World) waits(m *machine, ev *event) bool {
	switch full := len(m.inbox) >= inboxMax; {
	case ev.turn || w.cfg.Service+w.cfg.Sync == 0:
		return false
	case full && ev.kind == request:
		w.finish(ev.call, histories.Fail, nil, histories.QueueFull, nil)
	case full && ev.kind == arrive:
	default:
		ev.turn = true
		m.inbox = append(m.inbox, *ev)
		w.serve(m)
	}
	return true
}

// serve lets the node of m begin with the first event in its inbox, unless the node is
// busy or paused.
func (w *World) serve(m *machine) {
	if m.busy || m.paused || len(m.inbox) == 0 {
		return
	}
	m.busy = true
	w.agenda.push(max(w.now, m.free).Add(w.cfg.Service), event{kind: served, to: m.index, life: m.life})
}

// served lets the node of m handle the first event in its inbox, after its service
// time. life is the life of the node in which that time began: a restart makes the call
// void.
func (w *World) served(m *machine, life uint32) {
	if m.life != life || m.proc == nil {
		return // the crash has emptied the inbox
	}
	if m.busy = false; m.paused {
		return // resume continues
	}
	ev := m.inbox[0]
	m.inbox = m.inbox[1:]
	w.happen(&ev)
	w.serve(m)
}

// departs returns when messages and answers leave the node of m that it sends now:
// after the syncs that it has requested before.
func (w *World) departs(m *machine) histories.Time { return max(w.now, m.free) }
