package sim

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// clientLatency is the time that an answer takes from a node to its client. It is
// short, because with a longer time, sequential operations would look concurrent, which
// hides anomalies. It is not zero: a client that repeats failing requests without pause
// would keep virtual time from advancing.
const clientLatency = 10 * time.Microsecond

// A call is an operation that was sent to a node.
type call struct {
	op      histories.Op
	over    bool               // the call is complete; later answers are ignored
	admin   bool               // the call is an administrative operation, which faults of clients do not affect
	then    func(histories.Op) // is called with the completion; nil: World.Wait returns the completion
	departs histories.Time     // when the answer leaves the node, after the syncs that the node requested before it
	probe   *probe             // not nil: nobody sent this call; the simulator only tests how far it would get
}

// call sends c to the node of m. If no answer comes within Config.Timeout, c completes
// as info: its outcome is unknown.
func (w *World) call(m *machine, c *call) {
	if c.probe == nil {
		w.agenda.push(w.now.Add(w.cfg.Timeout), event{kind: expire, call: c})
	}
	if m.deaf && !c.admin {
		c.probe.ends(lost)
		return
	}
	w.request(&event{kind: request, to: m.index, call: c, probe: c.probe})
}

// request lets a node handle the operation of ev.call. If no process runs, the
// operation fails.
func (w *World) request(ev *event) {
	m, c := w.machines[ev.to], ev.call
	switch {
	case m.proc == nil:
		w.finish(c, histories.Fail, nil, histories.NotReceived, nil)
	case m.paused:
		w.hold(m, ev)
	case c.probe != nil:
		c.probe.ends(handled)
	case w.waits(m, ev):
	default:
		m.reqSeq++
		r, err := node.NewRequest(m.reqSeq, c.op.F, c.op.Key, c.op.Value)
		if err != nil {
			w.finish(c, histories.Fail, nil, "not understood: "+err.Error(), nil)
			return
		}
		m.reqs[r.ID] = c
		w.begin(m)
		w.step(m, w.gaps.handler(request, r.F), func() { m.proc.Request(m.env, r) })
	}
}

// answer completes the call to which e belongs, an answer by the node of m. If a fault
// cuts the node off from its clients, the answer is lost, and the call times out.
func (w *World) answer(m *machine, e *node.Effect) {
	c := m.reqs[e.Req]
	if c == nil {
		w.unclaimed(m, e)
		return
	}
	delete(m.reqs, e.Req)
	c.departs = w.departs(m)
	switch {
	case m.deaf && !c.admin && w.cfg.Sabotage != OneWay:
		c.probe.ends(lost)
	case e.OK:
		w.finish(c, histories.OK, e.Value, "", e.Ext)
	default:
		w.finish(c, histories.Fail, nil, e.Error, nil)
	}
}

// unclaimed records an answer that belongs to no open request: the node answered a
// request twice, or answered one that never was. After a restart, the latter may be a
// request of an earlier life, and is ignored.
func (w *World) unclaimed(m *machine, e *node.Effect) {
	switch {
	case e.Req > 0 && e.Req <= m.reqSeq:
		w.record(m.process, histories.AnsweredTwiceRecord, e.Unclaimed())
	case m.life == 1:
		w.record(m.process, histories.AnsweredUnaskedRecord, e.Unclaimed())
	}
}

// finish completes c with type t and the other values. Only the first call has an
// effect. If t is ok, but value is not valid JSON, c completes as info.
func (w *World) finish(c *call, t histories.Type, value json.RawMessage, why string, ext map[string]json.RawMessage) {
	if c.over || c.probe.ends(pick(t == histories.OK, handled, refused)) {
		return
	}
	c.over = true
	if t == histories.OK {
		if canonical, err := node.Canon(value); err != nil {
			t, why, ext = histories.Info, fmt.Sprintf("answer %.80q: %v", value, err), nil
		} else {
			c.op.Value = canonical
		}
	}
	c.op.Type, c.op.Error, c.op.Ext = t, why, ext
	at := max(w.now, c.departs).Add(clientLatency)
	if c.then != nil {
		w.agenda.push(at, event{kind: act, act: func() { c.then(c.op) }})
		return
	}
	w.agenda.push(at, event{kind: deliver, call: c})
}
