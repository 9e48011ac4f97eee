package programs

import (
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/misconduct"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
)

// straysMax is the number of messages that a process may send to clients that do not wait for them. It may also
// send one for each request of the run, since several replicas may answer a request.
const straysMax = 100_000

// A client sends requests to one process, one at a time, as in Maelstrom. One whose request is never answered is not used again.
type client struct {
	name string
	at   *program
	last int64 // msg_id of its latest request

	awaits string // the type of the reply that would be a success
	// done gets the body of the reply, and returns an error if its shape is wrong. env is nil unless the client's own
	// process has replied. done is nil if the client has no request.
	done func(env *node.Env, reply []byte) error
}

// call sends a request to p from a client that has none. The names of clients are unique in the run.
func (p *program) call(request maelstrom.Body, done func(env *node.Env, reply []byte) error) {
	var c *client
	if last := len(p.idle) - 1; last >= 0 {
		c, p.idle = p.idle[last], p.idle[:last]
	} else {
		c = &client{name: "c" + strconv.Itoa(len(p.clients)), at: p}
		p.clients[c.name] = c
	}
	c.last++
	p.World.requests++
	c.awaits, c.done, request["msg_id"] = request["type"].(string)+"_ok", done, c.last
	p.write(p.numbered(withBody(c.name, p.name, request)))
}

// setUp sends the requests one after the other, and then passes on the messages and requests that were held back.
func (p *program) setUp(requests []maelstrom.Body) {
	if len(requests) == 0 {
		p.release()
		for _, r := range p.held {
			p.ask(r)
		}
		p.awaited, p.held = "", nil
		return
	}
	p.awaited = requests[0]["type"].(string)
	p.call(requests[0], func(_ *node.Env, reply []byte) error {
		err := maelstrom.CheckReply(requests[0], reply)
		if err == nil {
			p.setUp(requests[1:])
		}
		return err
	})
}

// ask sends the operation of a simulated client to p.
func (p *program) ask(r node.Request) {
	p.call(maelstrom.Request(p.cfg.Workload, r), func(env *node.Env, reply []byte) error {
		done, err := maelstrom.Complete(p.cfg.Workload, r, reply)
		if err != nil {
			return err
		}
		// An effect of env keeps its place among the messages of the process, so a crash cannot spare it and drop an earlier one.
		switch p.recordTraffic(); {
		case env != nil && done.Type == histories.OK:
			env.Reply(r, done.Value)
		case env != nil && done.Type == histories.Fail:
			env.Fail(r, done.Error)
		default:
			p.host.Answer(r.ID, done.Type, done.Value, done.Error)
		}
		return nil
	})
}

// answer passes a message of p to a client. Any node may answer any client, and no partition is in the way.
// env is nil if a service answers for p.
func (p *program) answer(env *node.Env, m message) {
	c := p.clients[m.dest]
	id, numbered := jsontext.Integer(jsontext.Field(m.body, "in_reply_to"))
	switch {
	case c.done != nil && numbered && id == c.last:
		if c.at != p {
			env = nil
		}
		done := c.done
		c.done, c.at.idle = nil, append(c.at.idle, c)
		if err := done(env, m.body); err != nil {
			p.fail(misconduct.Reply, "%v", err)
		} else if env == nil && c.at.input != nil {
			c.at.host.Wake(wakeTimer)
		}
	case c.done != nil && !numbered && textOf(jsontext.Field(m.body, "type")) == c.awaits:
		p.fail(misconduct.Reply, "answered with %.*s, which lacks the request's msg_id as the number in_reply_to", quoteMax, m.body)
	default: // Maelstrom ignores it too
		if p.strays++; p.strays > straysMax+p.World.requests {
			p.fail(misconduct.Protocol, "sent %d messages that no client waited for, such as %.*s", p.strays, quoteMax, m.body)
		}
	}
}
