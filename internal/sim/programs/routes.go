package programs

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/misconduct"
	"github.com/torture-harness/torture/internal/system/envsecret"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
)

const (
	// serviceDelay is the mean of the random time that a message to or from a service takes, beyond its latency. It is that of a link.
	serviceDelay = 500 * time.Microsecond
	// One such message in tailOdds has the mean tailDelay instead. A whole request of another node then fits between two
	// calls, which many races need.
	tailOdds  = 100
	tailDelay = 20 * time.Millisecond
	// quoteMax is the number of bytes of a line that an error quotes.
	quoteMax = 200
)

// route passes a line of the program to its receiver: a node, a service or a client.
func (p *program) route(env *node.Env, line []byte) {
	m, ok := parse(line)
	switch {
	case !ok:
		p.fail(misconduct.Protocol, "wrote a line to stdout that is no message with src, dest and body: %.*q. Logs belong on stderr", quoteMax, envsecret.Set().Log(string(line)))
	case !p.isNode(m.src) && p.clients[m.src] == nil: // a node that forwards a request may keep its client as the sender
		p.fail(misconduct.Protocol, "sent a message from %.40q, which is no node or client: %.*s", m.src, quoteMax, line)
	case p.isNode(m.dest):
		p.traffic, p.talks = p.traffic+1, true
		p.release()
		env.Send(node.ID(m.dest), p.numbered(m))
	case p.services.Has(m.dest):
		m.body = bytes.Clone(m.body)
		p.callService(env, m)
	case p.clients[m.dest] != nil:
		p.answer(env, m)
	default:
		p.fail(misconduct.Protocol, "sent a message to %.40q, which is no node, client or service: %.*s", m.dest, quoteMax, line)
	}
}

func (w *World) isNode(name string) bool { return slices.Contains(w.Nodes(), name) }

// numbered returns m as its receiver reads it.
func (w *World) numbered(m message) encoded {
	w.lastID++
	return m.encode(w.lastID)
}

// callService takes a request to its service, and the reply to the request's sender. No fault affects either, as in Maelstrom.
func (p *program) callService(env *node.Env, request message) {
	r := env.Rand("service/" + request.dest)
	delay := func() time.Duration {
		mean := serviceDelay
		if r.IntN(tailOdds) == 0 {
			mean = tailDelay
		}
		return p.latency(r) + time.Duration(r.ExpFloat64()*float64(mean))
	}
	there, back, choices := delay(), delay(), r.Uint64()
	p.carry(p.name, request, there, func(encoded) {
		body := p.services.Handle(request.dest, request.src, request.body, rand.New(rand.NewPCG(choices, 0)))
		if body == nil {
			return
		}
		reply := withBody(request.dest, request.src, body)
		p.carry(reply.src, reply, back, func(line encoded) {
			if p.clients[reply.dest] != nil {
				p.answer(nil, reply)
			} else if to := p.nodes[reply.dest]; to != nil && (to == p || reply.dest != p.name) { // a reply to an earlier life is lost
				to.write(line)
				to.host.Wake(wakeTimer)
			}
		})
	})
}

// carry takes a message to or from a service. Messages between two parties keep their order, on which correct programs rely.
func (p *program) carry(from string, m message, delay time.Duration, arrive func(encoded)) {
	way, line := [2]string{from, m.dest}, p.numbered(m)
	p.arrivals[way] = max(p.Now().Add(delay), p.arrivals[way]+1)
	p.traffic++
	p.host.Carry(from, m.dest, line, (p.arrivals[way] - p.Now()).Duration(), func() { arrive(line) })
}

// recordTraffic adds the number of messages to the history, at most once a second.
func (p *program) recordTraffic() {
	if p.traffic > p.recorded && p.Now() >= p.recordedAt.Add(time.Second) {
		p.recorded, p.recordedAt = p.traffic, p.Now()
		p.host.Record(maelstrom.TrafficRecord, maelstrom.Traffic{Messages: p.traffic})
	}
}
