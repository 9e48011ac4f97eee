package group

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

const (
	tick     = 100 * time.Millisecond // interval at which a node asks a peer for missing messages
	batchMax = 128                    // most broadcast messages in one network message
)

// entry is a message with its place among those of its sender.
type entry struct {
	Message
	By node.ID `json:"by"` // the sender
	N  uint64  `json:"n"`  // number among the sender's messages, from 1
	// After has messages of other nodes that had caused this one, for causal order. See
	// member.causes.
	After kit.Vector `json:"after,omitempty"`
	// Key is set if the message writes its value to a register. Time is then its Lamport timestamp.
	Key  json.RawMessage `json:"key,omitempty"`
	Time uint64          `json:"time,omitempty"`
}

// NeverChangedInMemory implements reload.Immutable.
func (entry) NeverChangedInMemory() {}

// dot returns the name of e in version vectors.
func (e entry) dot() kit.Dot { return kit.Dot{By: e.By, N: e.N} }

// These are the messages between nodes.
type (
	// news carries broadcast messages, in an order in which they can be delivered. If More is
	// set, the sender has further ones that the receiver lacks.
	news struct {
		Entries []entry `json:"entries"`
		More    bool    `json:"more,omitempty"`
	}
	// have tells a peer which messages the sender has delivered. The peer answers with those
	// that are missing, if it has any.
	have struct {
		Known kit.Vector `json:"known"`
	}
)

// Messages returns a codec for the messages between nodes, and for further types of messages.
func Messages(further ...any) node.Codec {
	return node.Messages(append([]any{news{}, have{}}, further...)...)
}

// member is a node of the group. It delivers its own messages at once, and sends them to all
// others. Nodes ask each other for messages that they miss, so a message reaches all nodes
// even if its sender is down.
type member struct {
	bug    string
	causal bool // messages wait for those that had caused them

	log   Log[entry]
	known kit.Vector // messages in log
	sent  uint64     // number of the latest message of this node
	told  kit.Vector // messages in log up to that one

	registers registers // the writes in log, applied

	early  []entry // messages that wait for an earlier one, in order of arrival
	asking bool    // a peer was asked for missing messages since the last tick

	arrived kit.Vector // messages that have arrived, which the planted bug counts-on-receipt takes for delivered
}

// NewFIFO returns a node that delivers messages in the order of each sender.
func NewFIFO(o node.Options) node.Node { return &member{bug: o.Bug} }

// NewCausal returns a node that delivers messages in causal order. Before a message, it
// delivers all those that the sender had delivered or sent before.
func NewCausal(o node.Options) node.Node { return &member{bug: o.Bug, causal: true} }

func (m *member) Start(env *node.Env) {
	m.log.Load(env)
	all := m.log.All()
	m.known = latest(all, len(env.Peers))
	for i, e := range slices.Backward(all) {
		if e.By == env.ID {
			m.sent, m.told = e.N, latest(all[:i+1], len(env.Peers))
			break
		}
	}
	for _, e := range all {
		m.registers.apply(e)
	}
	switch m.bug {
	case "counter-reset-on-restart":
		m.sent = 0
	case "clock-written-apart":
		env.Read("told", &m.told)
	}
	env.Sync() // also writes that a crash left unsynced
	env.After(tick, "tick")
}

// latest returns the last message of each sender in log, which stands for the earlier ones. It
// reads the log from its end, so that a restart does not take longer as the log grows.
func latest(log []entry, senders int) (v kit.Vector) {
	for i := len(log) - 1; i >= 0 && len(v) < senders; i-- {
		if v.Last(log[i].By) == 0 {
			v = v.With(log[i].dot())
		}
	}
	return v
}

func (m *member) Request(env *node.Env, r node.Request) {
	switch {
	case r.F == "read" && r.Key != nil:
		env.Reply(r, m.registers.read(r.Key))
	case r.F == "write" && r.Key != nil:
		m.broadcast(env, r)
	default:
		m.log.Serve(env, r, m.broadcast)
	}
}

// broadcast delivers a client's message at this node, and sends it to all others. The client
// need not wait for them: once the message is on disk, they will get it.
func (m *member) broadcast(env *node.Env, r node.Request) {
	e := entry{Message: Message{ID: kit.Name(env, r), Value: r.Value}, By: env.ID, N: m.sent + 1}
	if r.F == "write" {
		e.Key, e.Time = r.Key, m.registers.clock+1
	}
	if m.causal {
		e.After = m.causes(env.ID)
	}
	if m.bug == "clock-written-apart" {
		env.Write("told", m.known)
	}
	env.Batch(append([]node.Change{e.Accepted()}, m.deliver(env, e)...)...)
	env.Sync()
	env.Reply(r, r.Value, node.Ext{Name: "id", Value: e.ID})
	env.BroadcastOthers(news{Entries: []entry{e}})
}

// causes returns the messages of others that this node has delivered since its own latest
// message. Earlier ones need not be named: receivers first deliver that message, which had
// named them. So vector clocks stay small (Singhal and Kshemkalyani, "An efficient
// implementation of vector clocks", Information Processing Letters 43(1), 1992).
func (m *member) causes(self node.ID) (after kit.Vector) {
	for _, d := range m.known {
		if d.By != self && !m.told.Has(d) {
			after = append(after, d)
		}
	}
	return after
}

// deliver appends e to the log. It returns the changes to write to disk.
func (m *member) deliver(env *node.Env, e entry) []node.Change {
	if m.known = m.known.With(e.dot()); e.By == env.ID {
		m.sent, m.told = e.N, m.known
	}
	m.registers.apply(e)
	return m.log.Add(e, m.log.Len())
}

func (m *member) Receive(env *node.Env, from node.ID, message any) {
	switch message := message.(type) {
	case news:
		m.learn(env, from, message)
	case have:
		if n := m.missing(env.ID, message.Known); len(n.Entries) > 0 {
			env.Send(from, n)
		}
	}
}

// learn delivers the received messages that are ready, and others that have waited for them.
// If messages are still missing, it asks the sender for them, which has delivered all that
// come before those that it sent.
//
// A request that brought further messages is followed by the next one at once. Otherwise
// there is at most one request in each tick. Thus duplicated messages cannot multiply.
func (m *member) learn(env *node.Env, from node.ID, n news) {
	for _, e := range n.Entries {
		if !m.seen(e) {
			m.early = append(m.early, e)
		}
	}
	progress := m.deliverReady(env)
	if progress && n.More || len(m.early) > 0 && !m.asking {
		m.asking = true
		env.Send(from, m.have())
	}
}

// have returns a request for missing messages.
func (m *member) have() have {
	if m.bug == "counts-on-receipt" {
		return have{m.known.With(m.arrived...)}
	}
	return have{m.known}
}

// seen reports whether e has arrived before.
func (m *member) seen(e entry) bool {
	switch {
	case m.bug == "duplicate-on-retransmit" && e.N == m.known.Last(e.By):
		return false
	case m.bug == "counts-on-receipt":
		before := m.known.With(m.arrived...)
		m.arrived = m.arrived.With(e.dot())
		return before.Has(e.dot())
	}
	return m.known.Has(e.dot()) || slices.ContainsFunc(m.early, func(o entry) bool { return o.dot() == e.dot() })
}

// deliverReady delivers all messages that wait for no other one. It reports whether there
// were any.
func (m *member) deliverReady(env *node.Env) bool {
	var changes []node.Change
	for {
		i := slices.IndexFunc(m.early, m.ready)
		if i < 0 {
			break
		}
		e := m.early[i]
		m.early = slices.Delete(m.early, i, i+1)
		changes = append(changes, m.deliver(env, e)...)
	}
	if len(changes) == 0 {
		return false
	}
	env.Batch(changes...)
	env.Sync() // before clients read them
	return true
}

// ready reports whether this node has delivered everything that must come before e: the
// earlier messages of its sender, and those in e.After.
func (m *member) ready(e entry) bool {
	last := m.known.Last(e.By)
	switch m.bug {
	case "no-resend-gap", "deliver-on-arrival":
		return e.N > last
	case "duplicate-on-retransmit":
		return e.N == last || e.N == last+1
	case "own-entry-missing":
		return e.N > last && m.known.Covers(e.After)
	case "compare-any":
		return e.N == last+1 && (len(e.After) == 0 || slices.ContainsFunc(e.After, m.known.Has))
	}
	return e.N == last+1 && m.known.Covers(e.After)
}

// missing returns messages for a node that has delivered only those in known.
func (m *member) missing(self node.ID, known kit.Vector) (n news) {
	var wanted []kit.Dot // of each sender, the first message that the node lacks
	for _, d := range m.known {
		if last := known.Last(d.By); last < d.N {
			wanted = append(wanted, kit.Dot{By: d.By, N: last + 1})
		}
	}
	first := m.log.Len()
	for first > 0 && len(wanted) > 0 {
		first--
		e := m.log.All()[first]
		wanted = slices.DeleteFunc(wanted, func(d kit.Dot) bool { return d.By == e.By && e.N <= d.N })
	}
	for _, e := range m.log.All()[first:] {
		if known.Has(e.dot()) || m.bug == "relays-only-own" && e.By != self {
			continue
		}
		if len(n.Entries) == batchMax {
			n.More = true
			break
		}
		n.Entries = append(n.Entries, e)
	}
	return n
}

func (m *member) Timer(env *node.Env, _ string) {
	m.asking = false
	if others := len(env.Peers) - 1; others > 0 {
		i := env.Rand("peer").IntN(others)
		if env.Peers[i] == env.ID {
			i = others
		}
		env.Send(env.Peers[i], m.have())
	}
	env.After(tick, "tick")
}
