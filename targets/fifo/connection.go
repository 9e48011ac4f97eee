package fifo

import (
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/group"
)

// A connection has the properties of TCP (RFC 9293), however the network treats its
// messages. What it carries arrives in order and once. It ends with the process at either
// end, or if an acknowledgement does not arrive in time. Its sender then does not know which
// of the last messages have arrived, and sends none of them again.

const (
	tick      = 100 * time.Millisecond // shortest time until a message is sent again
	patience  = time.Second            // time without an acknowledgement after which a connection ends
	windowMax = 128                    // most broadcast messages in one network message
	openMax   = 1_000_000              // more connections than one process opens
)

// These are the messages between nodes.
type (
	// segment carries messages of a connection. From is the number of the first of them,
	// from 0. Without messages, it asks the receiver to accept the connection.
	segment struct {
		Connection uint64          `json:"connection"` // a sender's later connection has a greater number, also after a restart
		Life       int             `json:"life,omitempty"`
		From       uint64          `json:"from,omitempty"`
		Messages   []group.Message `json:"messages,omitempty"`
	}
	// ack accepts a connection, and acknowledges its first messages. Life is that of the
	// process which accepted it. Closed means that this process no longer exists.
	ack struct {
		Connection uint64 `json:"connection"`
		Life       int    `json:"life,omitempty"`
		Received   uint64 `json:"received,omitempty"` // number of messages that have arrived
		Closed     bool   `json:"closed,omitempty"`
	}
)

// incoming is the receiving end of a connection.
type incoming struct {
	id       uint64 // 0: there was none yet
	received uint64 // number of messages that have arrived
}

// outgoing is the sending end of a connection.
type outgoing struct {
	id      uint64          // 0: there is no connection
	life    int             // process that has accepted the connection, or 0
	acked   uint64          // number of acknowledged messages
	unacked []group.Message // the following messages
	sent    int             // number of messages in unacked that were sent
	since   time.Duration   // time of the latest acknowledgement, or since which one is due
	retry   kit.Retry
}

// write passes e to the connection to a node. It opens one if there is none.
func (m *streamer) write(env *node.Env, to node.ID, e group.Message) {
	c := m.out[to]
	if c.id == 0 {
		m.opened++
		c.id = uint64(env.Life)*openMax + m.opened
	}
	if len(c.unacked) == 0 {
		c.since, c.retry = env.Now, kit.Retry{}
	}
	c.unacked = append(c.unacked, e)
	m.out[to] = c
	if c.life > 0 || len(c.unacked) == 1 {
		m.transmit(env, to)
	}
}

// transmit sends the messages that were not sent yet. If the connection is not accepted, it
// asks for that instead: a receiver that restarts could otherwise deliver them twice. The timer
// for retransmission keeps running if messages are under way already (RFC 6298, section 5.1).
func (m *streamer) transmit(env *node.Env, to node.ID) {
	c := m.out[to]
	if c.sent == 0 {
		c.retry.Sent(env.Now, tick)
	}
	s := segment{Connection: c.id}
	switch {
	case c.life > 0:
		s.Life, s.From = c.life, c.acked+uint64(c.sent)
		s.Messages = c.unacked[c.sent:min(c.sent+windowMax, len(c.unacked))]
		c.sent += len(s.Messages)
	case m.bug == "data-in-request" && env.Now > c.since:
		s.Messages = c.unacked[:1]
	}
	m.out[to] = c
	env.Send(to, s)
}

// retransmit sends messages again if no acknowledgement came, and ends the connection if none
// came for long.
func (m *streamer) retransmit(env *node.Env, to node.ID) {
	switch c := m.out[to]; {
	case len(c.unacked) == 0:
	case env.Now-c.since >= patience:
		m.disconnect(env, to)
	case c.retry.Due(env.Now):
		c.sent = 0
		m.out[to] = c
		m.transmit(env, to)
	}
}

// disconnect ends the connection to a node. The next message opens another one.
func (m *streamer) disconnect(env *node.Env, to node.ID) {
	delete(m.out, to)
	if to != env.ID {
		record.Add(env, record.BroadcastDisconnect{To: to})
	}
}

// acknowledged removes messages that have arrived from the sending end of a connection, and
// sends the next ones.
func (m *streamer) acknowledged(env *node.Env, from node.ID, a ack) {
	c := m.out[from]
	switch {
	case a.Connection != c.id:
		return
	case a.Closed:
		m.disconnect(env, from)
		return
	case c.life == 0:
		c.life = a.Life
	case c.life != a.Life || a.Received <= c.acked:
		return
	}
	if n := int(a.Received - c.acked); n > 0 {
		c.acked, c.unacked, c.sent = a.Received, c.unacked[n:], max(0, c.sent-n)
	}
	c.since, c.retry = env.Now, kit.Retry{}
	if c.sent > 0 {
		c.retry.Sent(env.Now, tick)
	}
	m.out[from] = c
	if c.sent < len(c.unacked) {
		m.transmit(env, from)
	}
}

// receive delivers the messages of a segment that come next on the connection.
func (m *streamer) receive(env *node.Env, from node.ID, s segment) {
	c := m.in[from]
	switch {
	case s.Connection < c.id:
		return // it belongs to an earlier connection
	case s.Life == 0 && s.Connection > c.id:
		c = incoming{id: s.Connection}
	case s.Life > 0 && (s.Life != env.Life || s.Connection != c.id):
		env.Send(from, ack{Connection: s.Connection, Closed: true})
		return
	}
	if had := c.received - s.From; s.From <= c.received && had < uint64(len(s.Messages)) {
		m.deliver(env, s.Messages[had:])
		c.received = s.From + uint64(len(s.Messages))
	}
	m.in[from] = c
	env.Send(from, ack{Connection: c.id, Life: env.Life, Received: c.received})
}
