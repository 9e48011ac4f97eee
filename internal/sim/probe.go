package sim

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// A probe tests how far a message, a timer or a request would get now. It follows the
// same code, and end says where it stopped. The node does not see it, and it changes
// nothing in the run.
type probe struct{ end string }

// Ends of a probe.
const (
	handled = "handled" // the event would reach the node, or the answer its client
	waits   = "waits"   // the event would wait until the paused process continues
	refused = "refused" // no process could handle the event
	cut     = "cut"     // a partition would drop the message
	held    = "held"    // a partition would hold the message until its cure
	lost    = "lost"    // the message, request or answer would be lost for another reason
)

// ends notes how the probe ended, and reports true. If p is nil, the caller handles a
// real event: ends does nothing, and reports false.
func (p *probe) ends(how string) bool {
	if p != nil {
		p.end = how
	}
	return p != nil
}

// message returns how far a message from one node to another would get now: one of the
// ends of a probe, such as cut. If the link loses messages at random, it tries several
// times.
func (w *World) message(from, to int32) string {
	l := *w.link(from, to) // a copy: nobody waits behind a probe
	l.free, l.last = 0, 0
	draws := w.stream(fmt.Sprintf("probe/%d/%d", from, to))
	p := probe{lost}
	for range 100 {
		if l.decide(draws.draw(w.now), w.now, 1).copies > 0 {
			w.happen(&event{kind: arrive, from: from, to: to, probe: &p})
			break
		}
	}
	return p.end
}

// timer returns what would happen to a timer of m that is due now: one of the ends of a
// probe, such as waits.
func (w *World) timer(m *machine) string {
	p := probe{}
	w.happen(&event{kind: ring, to: m.index, life: m.life, timer: &timer{set: true}, probe: &p})
	return p.end
}

// question returns how far a request to m would get now: one of the ends of a probe,
// such as refused. If admin is true, the request is an administrative operation, else
// it comes from a client.
func (w *World) question(m *machine, admin bool) string {
	p := probe{}
	w.call(m, &call{admin: admin, probe: &p})
	return p.end
}

// reply returns how far an answer from m to a client would get now: handled, or lost.
// The process of m must run.
func (w *World) reply(m *machine) string {
	p := probe{}
	const id = 0 // no request has this
	m.reqs[id] = &call{probe: &p}
	w.answer(m, &node.Effect{Kind: node.Answer, Req: id, OK: true})
	return p.end
}

// members asks the node of m for the members of its group. ok is false if the node does
// not run, or does not answer at once. The run does not change: other effects of the
// request, such as messages, are dropped.
func (w *World) members(m *machine) (names []string, ok bool) {
	if !m.running() {
		return nil, false
	}
	w.begin(m)
	asked := w.attempt(m, asking, func() { m.proc.Request(m.env, node.Request{F: w.cfg.Members}) })
	if !asked {
		return nil, false
	}
	for _, e := range m.env.End() {
		if e.Kind == node.Answer && e.OK {
			names, err := histories.Decode[[]string](histories.Op{Value: e.Value})
			return names, err == nil
		}
	}
	return nil, false
}
