// Package broadcast judges broadcasts to a group of nodes: every message must arrive once, in
// the promised order.
package broadcast

import (
	"context"
	"errors"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// Declarations returns the description of the checker broadcast: its name, options and
// kinds of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the guarantees of the broadcast under test.
type Options struct {
	// Order in which nodes deliver messages: total, fifo or causal. Empty: any order.
	Order string `json:"order"`
	// Volatile: a restarted node has forgotten its deliveries and repeats them. The checker
	// then judges only the log since the node's last restart.
	Volatile bool `json:"volatile,omitempty"`
	// Acks: a node acknowledges a broadcast only after it has delivered the message itself.
	// Later reads at that node must then return the message.
	Acks bool `json:"acks,omitempty"`
	// Connections: nodes send each message once, over a connection to each other node. With
	// order fifo, messages that have not arrived when the connection ends are then lost.
	Connections bool `json:"connections,omitempty"`
	// Progress is the time within which a node must get a message while it is in contact with
	// a node that has it. The times with several such nodes add up. 0: not judged.
	Progress time.Duration `json:"progress,omitempty"`
	// Patience is the time without an acknowledgement after which a sender may give up a
	// connection. It needs Connections and Progress. 0: not judged.
	Patience time.Duration `json:"patience,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// orders are the values that Options.Order can have.
var orders = []string{"", "total", "fifo", "causal"}

// Check returns a checker of reliable broadcast in the promised order. The properties are those
// of Hadzilacos and Toueg, "A modular approach to fault-tolerant broadcasts and related
// problems", 1994. For total order, see Défago, Schiper and Urbán, ACM Computing Surveys 36(4),
// 2004.
//
// The checker reads these records of the nodes, and their crash and restart records:
//
//	bcast      {"id", "value"?}          the node broadcasts a message
//	deliver    {"id", "seq"?, "value"?}  the node delivers it, at position seq of its log
//	held       {"len"}                   the node's log on disk has len messages
//	disconnect {"to"}                    the node's connection to another one has ended
//
// It also reads the operations of clients:
//
//	broadcast v
//	read → [v, …]           all messages that the node has delivered; in order, if one is promised
//
// Records or operations suffice. If operations do not name a node, each client counts as a node
// of its own. If records have the field value, the checker compares what a node recorded with
// what it told its clients. The field id of an acknowledgement names the message, too.
//
// Three rules decide which missing messages are anomalies:
//   - agreement, uniform-agreement and validity are judged only if clients read the final state
//     after all faults have ended. A history without clients is always judged.
//   - lost is judged by these final reads. With the option Acks, earlier reads are judged, too.
//   - A node that crashed and has restarted counts as correct.
//
// Some anomalies are permitted, because a stronger order would prevent them:
//   - With order fifo, causal-order: a node delivered a message without one of another sender
//     that had caused it.
//   - With order causal, total-order: two nodes delivered concurrent messages in opposite order.
//     It is reported only if there is no causal-order, which can have the same reason.
//   - With the option Connections, lost-at-disconnect.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := checker.Find(declare())
		if err := option.OneOf("order", o.Order, orders); err != nil {
			return f.Unknown(err)
		}
		end := checker.EndingOf(h)
		o.permit(f)
		g := group{Findings: f, o: o, end: end}
		if err := g.read(ctx, h); err != nil {
			return f.Unknown(err)
		}
		g.agreement()
		g.total()
		g.checkProgress(h)
		c := clientLogs{Findings: f, o: o, end: end, uncaused: g.uncaused}
		if err := c.read(h); err != nil {
			return f.Unknown(err)
		}
		c.judge()
		f.Stats["messages"], f.Stats["deliveries"], f.Stats["nodes"] = len(g.ids.Texts), g.deliveries, len(g.nodes.Names)
		f.Stats["broadcasts"], f.Stats["reads"] = len(c.sent), len(c.reads)
		f.Stats["end-judged"] = end.Judged
		g.compare(h, &c)
		if g.deliveries == 0 {
			c.weigh(h)
		}
		return f.Result()
	})
}

// permit declares the anomalies that the guarantees allow.
func (o Options) permit(f *checker.Findings) {
	switch o.Order {
	case "fifo":
		f.Permit("causal-order")
	case "causal":
		f.Permit("total-order")
	}
	if o.Connections {
		f.Permit("lost-at-disconnect")
	}
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "broadcast",
		Doc:     "every node delivers every message once, in the promised order",
		Kinds:   kinds.Names("broadcast"),
		Timely:  []string{"agreement", "uniform-agreement", "validity", "stalled"},
		Looks:   "broadcast: delivery order, lost and duplicate messages",
		Records: true,
		Fields:  []string{"id"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"order":       "delivery order: total, fifo or causal; without it, any order",
			"volatile":    "true if nodes forget their deliveries at a restart",
			"acks":        "true if a node acknowledges a message only after it has delivered it",
			"connections": "true if nodes rely on connections, and messages on their way are lost when one ends",
			"progress":    `time within which a node must get a message from nodes in contact with it, even during faults, such as "5s"`,
			"patience":    "time without an acknowledgement after which a sender may give up a connection; needs connections and progress",
		},
		Example: "--option order=total",
	}
}

// A group judges a broadcast by the messages that its nodes recorded as sent and
// delivered.
type group struct {
	*checker.Findings
	o          Options
	end        checker.Ending
	nodes      number.Nodes
	ids        number.Dictionary
	messages   []message // by the number of the message
	members    []*member // by the number of the node
	deliveries int       // number of deliver records, including duplicates
	numbered   numbers   // with total order: the message that has each number
	uncaused   bool      // a node delivered a message without one that had caused it
}

// A message is one message of the broadcast, as the records of the nodes show it.
type message struct {
	op     int     // index of its bcast record, or -1 if there is none
	sender int32   // number of the node that broadcast it, or number.NotNode if that is unknown
	number int32   // 1 for the sender's first message, 2 for its second
	value  []byte  // field value of its records, as JSON; empty without one
	shown  int     // index of the record with that value
	after  []int32 // with fifo and causal order, by sender: how many of its messages caused this one
}

// A member is a node with its delivery log.
type member struct {
	down     bool             // crashed and not restarted
	crashes  []int            // indices of its crash records
	held     int64            // length of its log, as its last held record tells
	heldIn   int              // index of that record
	sent     []int32          // messages that it broadcast, in order
	ended    map[string][]int // by node: indices of the records that a connection to it ended
	log      []int32          // numbers of the delivered messages, in order
	ops      []int            // by index in log: index of the deliver record
	seqs     []int64          // by index in log: field seq of the record, or 0 without it
	position []int32          // by message: 1 + its index in log, or 0 if it is not delivered
	early    [][]int32        // by sender: numbers of messages delivered before an earlier message of that sender
	inOrder  []int32          // by sender: the greatest n for which its messages 1 to n are delivered
}

// read reads the records of the nodes and judges each delivery against those before it.
func (g *group) read(ctx context.Context, h histories.History) error {
	in := recordreader.New(h, record.BroadcastDeliver{}, record.Broadcast{}, record.BroadcastHeld{}, record.BroadcastDisconnect{}).Judging(g.Findings)
	for i := range h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		n := g.nodes.Of(h.Process(i))
		if n == number.NotNode {
			continue
		}
		for int(n) >= len(g.members) {
			g.members = append(g.members, &member{})
		}
		m := g.members[n]
		switch h.F(i) {
		case histories.CrashRecord:
			m.down = true
			m.crashes = append(m.crashes, i)
		case histories.RestartRecord:
			m.down = false
			if g.o.Volatile {
				*m = member{sent: m.sent, ended: m.ended}
			}
		}
		v, err := in.Read(i)
		if err != nil {
			return err
		}
		switch v := v.(type) {
		case *record.Broadcast:
			g.broadcast(i, n, g.messageOf(i, v.ID, v.Value))
		case *record.BroadcastDeliver:
			g.deliver(i, n, g.messageOf(i, v.ID, v.Value), int64(v.Seq), in.Has("seq"))
		case *record.BroadcastHeld:
			g.checkHeld(i, n, int64(v.Len))
		case *record.BroadcastDisconnect:
			if m.ended == nil {
				m.ended = map[string][]int{}
			}
			name := string(v.To)
			m.ended[name] = append(m.ended[name], i)
		}
	}
	return nil
}

// messageOf returns the number of the message that record i names, and notes its value.
func (g *group) messageOf(i int, name string, value []byte) int32 {
	id := g.ids.Of([]byte(name))
	for int(id) >= len(g.messages) {
		g.messages = append(g.messages, message{op: -1, sender: number.NotNode})
	}
	g.identify(i, id, value)
	return id
}

// broadcast notes that node n broadcast the message id. Further records of the same message are
// retries, and ignored.
func (g *group) broadcast(op int, n, id int32) {
	if g.messages[id].op >= 0 {
		return // a retry
	}
	m := g.members[n]
	m.sent = append(m.sent, id)
	msg := &g.messages[id]
	msg.op, msg.sender, msg.number = op, n, int32(len(m.sent))
	if g.o.Order == "causal" || g.o.Order == "fifo" {
		msg.after = append(make([]int32, 0, len(m.inOrder)), m.inOrder...)
	}
}

// checkHeld reports the anomaly durability-lost if node n has fewer messages on disk than
// it had delivered.
func (g *group) checkHeld(op int, n int32, held int64) {
	m := g.members[n]
	if m.held, m.heldIn = held, op; held < int64(len(m.log)) {
		g.Addf("durability-lost", []int{m.ops[held], op}, "%s lost %s from its log: op %d had delivered it, but in op %d the log has length %d",
			g.nodes.Names[n], g.ids.Name(m.log[held]), m.ops[held], op, held)
	}
}

// deliver adds a delivery to the log of node n and judges it. A duplicate is reported and not
// added. The argument numbered reports whether the record has the field seq.
func (g *group) deliver(op int, n, id int32, seq int64, numbered bool) {
	g.deliveries++
	m, msg := g.members[n], &g.messages[id]
	if numbered && g.o.Order == "total" && !g.o.Volatile {
		g.checkIssued(op, n, id, seq)
		g.checkKept(op, n, id, seq)
	}
	if first := m.positionOf(id) - 1; first >= 0 {
		if !numbered || seq != m.seqs[first] {
			g.Addf("applied-twice", []int{m.ops[first], op}, "%s put %s into its log twice, in op %d and in op %d",
				g.nodes.Names[n], g.ids.Name(id), m.ops[first], op)
		}
		g.Addf("duplicate-delivery", []int{m.ops[first], op}, "%s delivered %s twice, in op %d and in op %d",
			g.nodes.Names[n], g.ids.Name(id), m.ops[first], op)
		return
	}
	if last := len(m.log) - 1; numbered && last >= 0 && g.o.Order == "total" {
		g.checkNumber(op, n, id, seq, m.seqs[last], m.ops[last])
	}
	if msg.op < 0 {
		g.Addf("no-creation", []int{op}, "%s delivered %s in op %d, but no node had broadcast it", g.nodes.Names[n], g.ids.Name(id), op)
	} else if numbered && seq < m.held && m.heldIn < msg.op {
		g.Addf("no-creation", []int{m.heldIn, msg.op, op}, "%s reported a log that it did not have: in op %d the log has length %d, but its message %d is %s, which was broadcast later, in op %d",
			g.nodes.Names[n], m.heldIn, m.held, seq, g.ids.Name(id), msg.op)
	}
	m.position = causal.Extend(m.position, int(id))
	m.log, m.ops = append(m.log, id), append(m.ops, op)
	m.seqs = append(m.seqs, seq)
	m.position[id] = int32(len(m.log))
	if msg.op < 0 {
		return
	}
	switch g.o.Order {
	case "fifo":
		g.fifo(op, n, id)
	case "causal":
		g.causal(op, n, id)
	default:
		return
	}
	m.advance(msg.sender, msg.number)
}

// checkNumber judges seq, the position in its log that node n gave to the message id. It
// must directly follow last, the position of the delivery before it. The argument before
// is the index of the op with that delivery. A restart does not reset positions, as the
// log is durable.
func (g *group) checkNumber(op int, n, id int32, seq, last int64, before int) {
	switch name := g.ids.Name(id); {
	case seq > last+1:
		g.Addf("order-gap", []int{before, op}, "%s skipped a position of its log: op %d delivered message %d, and op %d delivered %s as message %d",
			g.nodes.Names[n], before, last, op, name, seq)
	case seq <= last:
		g.Addf("total-order", []int{before, op}, "%s went back in its log: op %d delivered message %d, and op %d delivered %s as message %d",
			g.nodes.Names[n], before, last, op, name, seq)
	}
}

// positionOf returns 1 + the index of the message in the node's log, or 0 if the node has not
// delivered it.
func (m *member) positionOf(id int32) int32 {
	return causal.Entry(m.position, int(id))
}

// delivered returns the greatest n for which the node has delivered the sender's messages 1 to
// n.
func (m *member) delivered(sender int32) int32 {
	return causal.Entry(m.inOrder, int(sender))
}

// advance notes the delivery of a sender's message by its number. After messages 1 and 3 of a
// sender, delivered returns 1; after 2 arrives, it returns 3.
func (m *member) advance(sender, number int32) {
	m.inOrder, m.early = causal.Extend(m.inOrder, int(sender)), causal.Extend(m.early, int(sender))
	if number != m.inOrder[sender]+1 {
		m.early[sender] = append(m.early[sender], number)
		return
	}
	m.inOrder[sender]++
	for again := true; again; {
		again = false
		for i, early := range m.early[sender] {
			if early == m.inOrder[sender]+1 {
				m.inOrder[sender]++
				m.early[sender][i] = m.early[sender][len(m.early[sender])-1]
				m.early[sender] = m.early[sender][:len(m.early[sender])-1]
				again = true
				break
			}
		}
	}
}

// errNoList is the error of a read whose value is not a list.
var errNoList = errors.New("want a list of messages")
