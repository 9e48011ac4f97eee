package sim

import "slices"

// resume lets m handle the events that came during its pause, all at the present time.
// Events of one connection keep their order. The order among connections is random,
// because a real process may read them in any.
func (w *World) resume(m *machine) {
	held := m.held
	m.held = nil
	d := w.stream("resume/" + string(m.id)).draw(w.now)
	for _, i := range interleaved(&d, w.connections(held)) {
		w.happen(&held[i])
	}
	w.serve(m)
}

// A connection identifies a source of events that reach a machine in order.
type connection struct {
	kind uint8 // kind of the events: message, timer or request
	from int32 // index of the peer, or number of the client; 0 for timers
}

// connections groups events that arrived during a pause by connection, and returns
// their indices in held. Events of one group must be handled in order. All timers are
// one group. On a link that is no TCP connection, each message is a group of its own,
// because such a link keeps no order.
func (w *World) connections(held []event) (queues [][]int) {
	at := map[connection]int{}
	for i, ev := range held {
		c := connection{kind: ev.kind}
		switch ev.kind {
		case arrive:
			if c.from = ev.from; !w.link(ev.from, ev.to).fifo {
				queues = append(queues, []int{i})
				continue
			}
		case request:
			c.from = int32(ev.call.op.Process)
		}
		k, known := at[c]
		if !known {
			k = len(queues)
			at[c], queues = k, append(queues, nil)
		}
		queues[k] = append(queues[k], i)
	}
	return queues
}

// interleaved merges queues into one at random. Elements of the same queue keep their
// order. Half of the time, the next element comes from the same queue as the one
// before, because a real process often reads several messages from a connection at
// once.
func interleaved(d *dice, queues [][]int) (merged []int) {
	last := -1
	for len(queues) > 0 {
		if last < 0 || d.chance(0.5) {
			last = d.intn(len(queues))
		}
		merged = append(merged, queues[last][0])
		if queues[last] = queues[last][1:]; len(queues[last]) == 0 {
			queues, last = slices.Delete(queues, last, last+1), -1
		}
	}
	return merged
}
