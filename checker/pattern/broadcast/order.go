package broadcast

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// fifo reports the anomaly fifo-order if node n delivered the message id without an
// earlier message of the same sender.
func (g *group) fifo(op int, n, id int32) {
	msg := g.messages[id]
	g.pass(op, n, msg)
	switch had := g.members[n].delivered(msg.sender); {
	case had+1 < msg.number:
		g.With(fact.Nodes.Are(g.nodes.Names[msg.sender])).With(fact.Overtaken.Is(g.after(msg.sender, had))).
			Addf("fifo-order", []int{op}, "%s delivered %s in op %d, message %d of %s, without message %d before it",
				g.nodes.Names[n], g.ids.Name(id), op, msg.number, g.nodes.Names[msg.sender], had+1)
	case had >= msg.number: // it was taken for lost
		g.With(fact.Nodes.Are(g.nodes.Names[msg.sender])).Addf("fifo-order", []int{op}, "%s delivered %s in op %d, message %d of %s, after message %d",
			g.nodes.Names[n], g.ids.Name(id), op, msg.number, g.nodes.Names[msg.sender], had)
	default:
		g.causes(op, n, id)
	}
}

// pass reports the messages between those that node n has delivered and msg, a later one of
// the same sender, if they were lost with a connection. They then count as delivered.
func (g *group) pass(op int, n int32, msg message) {
	m, sender := g.members[n], g.members[msg.sender]
	for next := m.delivered(msg.sender); next+1 < msg.number; next = m.delivered(msg.sender) {
		ended := g.lostAt(n, sender.sent[next])
		if ended < 0 {
			return
		}
		g.lost(n, sender.sent[next], ended)
		m.advance(msg.sender, next+1)
	}
}

// lostAt returns the index of the record that the connection on which the message id went to
// node n has ended. It returns -1 if there is none, or without the option Connections.
func (g *group) lostAt(n, id int32) int {
	msg := g.messages[id]
	if ends := g.members[msg.sender].ended[g.nodes.Names[n]]; g.o.Connections && len(ends) > 0 && ends[len(ends)-1] > msg.op {
		return ends[len(ends)-1]
	}
	return -1
}

// after returns the message of a sender that follows its first n messages.
func (g *group) after(sender, n int32) fact.Message {
	return fact.Message{Sender: g.nodes.Names[sender], Number: int(n) + 1}
}

// lost reports the anomaly lost-at-disconnect: the message id did not arrive at node n before
// the connection ended in op ended.
func (g *group) lost(n, id int32, ended int) {
	msg := g.messages[id]
	sender := g.nodes.Names[msg.sender]
	g.With(fact.Nodes.Are(g.nodes.Names[n])).
		Addf("lost-at-disconnect", []int{msg.op, ended}, "%s broadcast %s in op %d, and lost its connection to %s in op %d, before the message arrived",
			sender, g.ids.Name(id), msg.op, g.nodes.Names[n], ended)
}

// causal reports the anomaly causal-order if node n delivered the message id without a
// message that its sender had delivered or broadcast before. Only direct causes are
// compared. Indirect ones follow, as each cause was compared when n delivered it.
func (g *group) causal(op int, n, id int32) {
	msg, m := g.messages[id], g.members[n]
	if had := m.delivered(msg.sender); had+1 < msg.number {
		g.uncaused = true
		g.With(fact.Overtaken.Is(g.after(msg.sender, had))).
			Addf("causal-order", []int{msg.op, op}, "%s delivered %s too early: %s broadcast it in op %d after its own message %d, which %s had not delivered by op %d",
				g.nodes.Names[n], g.ids.Name(id), g.nodes.Names[msg.sender], msg.op, had+1, g.nodes.Names[n], op)
		return
	}
	g.causes(op, n, id)
}

// causes reports the anomaly causal-order if node n delivered the message id without a
// message of another node that its sender had delivered before.
func (g *group) causes(op int, n, id int32) {
	msg, m := g.messages[id], g.members[n]
	for sender, needs := range msg.after {
		if had := m.delivered(int32(sender)); had < needs {
			g.uncaused = true
			g.With(fact.Nodes.Are(g.nodes.Names[sender])).With(fact.Overtaken.Is(g.after(int32(sender), had))).
				Addf("causal-order", []int{msg.op, op}, "%s delivered %s too early: %s broadcast it in op %d after delivering message %d of %s, which %s had not delivered by op %d",
					g.nodes.Names[n], g.ids.Name(id), g.nodes.Names[msg.sender], msg.op, had+1, g.nodes.Names[sender], g.nodes.Names[n], op)
			return
		}
	}
}

// agreement judges which messages nodes lack at the end of the history. A node is correct if it
// is up then.
//   - agreement: a correct node delivered the message, and another correct node did not.
//   - uniform-agreement: only crashed nodes delivered it.
//   - validity: the sender is correct and did not deliver its own message.
func (g *group) agreement() {
	if !g.end.Judged {
		return
	}
	for id, msg := range g.messages {
		if msg.op < 0 || msg.op >= g.end.From {
			continue
		}
		by, without, crashed := number.NotNode, number.NotNode, number.NotNode
		for n, m := range g.members {
			switch has := m.positionOf(int32(id)) > 0; {
			case has && m.down:
				crashed = n
			case has && by == number.NotNode:
				by = n
			case has || m.down:
			case g.lostAt(int32(n), int32(id)) >= 0:
				if m.delivered(msg.sender) < msg.number { // otherwise it was reported before
					g.lost(int32(n), int32(id), g.lostAt(int32(n), int32(id)))
				}
			case without == number.NotNode:
				without = n
			}
		}
		name := g.ids.Name(int32(id))
		switch sender := g.members[msg.sender]; {
		case without == number.NotNode:
		case by != number.NotNode:
			op := g.members[by].ops[g.members[by].positionOf(int32(id))-1]
			g.With(fact.Nodes.Are(g.nodes.Names[without])).With(fact.AtEnd.Holds()).
				Addf("agreement", []int{msg.op, op}, "%s never delivered %s (broadcast in op %d), but %s delivered it in op %d",
					g.nodes.Names[without], name, msg.op, g.nodes.Names[by], op)
		case crashed != number.NotNode:
			op := g.members[crashed].ops[g.members[crashed].positionOf(int32(id))-1]
			g.With(fact.Nodes.Are(g.nodes.Names[without])).With(fact.AtEnd.Holds()).
				Addf("uniform-agreement", []int{msg.op, op}, "%s never delivered %s (broadcast in op %d), but %s delivered it in op %d, before it crashed",
					g.nodes.Names[without], name, msg.op, g.nodes.Names[crashed], op)
		case !sender.down:
			g.With(fact.AtEnd.Holds()).
				Addf("validity", []int{msg.op}, "%s broadcast %s in op %d and is up at the end, but no node delivered it", g.nodes.Names[msg.sender], name, msg.op)
		}
		if by != number.NotNode && !g.members[msg.sender].down && g.members[msg.sender].positionOf(int32(id)) == 0 {
			g.With(fact.AtEnd.Holds()).
				Addf("validity", []int{msg.op}, "%s broadcast %s in op %d and is up at the end, but never delivered it itself", g.nodes.Names[msg.sender], name, msg.op)
		}
	}
}

// total judges total order: of any two nodes' logs, one must be a prefix of the other. With
// causal order, it reports only messages that two nodes have in opposite order.
func (g *group) total() {
	if g.o.Order != "total" && (g.o.Order != "causal" || g.uncaused) {
		return
	}
	var logs []deliveryLog
	for n, m := range g.members {
		logs = append(logs, deliveryLog{name: g.nodes.Names[n], ids: m.log, ops: m.ops, position: func(id int32) int32 { return m.positionOf(id) - 1 }})
	}
	for i, a := range logs {
		for _, b := range logs[i+1:] {
			reportInversion(g.Findings, a, b, g.ids)
		}
	}
	if g.o.Order == "causal" {
		return
	}
	longest := 0
	for i, a := range logs {
		if len(a.ids) > len(logs[longest].ids) {
			longest = i
		}
	}
	for i, a := range logs {
		if i != longest {
			reportGap(g.Findings, a, logs[longest], g.ids)
		}
	}
}

// A deliveryLog is the log of one node, from its records or as clients read it.
type deliveryLog struct {
	name     string
	ids      []int32              // delivered messages, in order
	ops      []int                // by index in ids: the op that shows the delivery
	position func(id int32) int32 // returns the index of id in ids, or -1
}

// reportInversion reports two messages that the logs a and b have in opposite order, if
// there are any.
func reportInversion(f *checker.Findings, a, b deliveryLog, names number.Dictionary) {
	last, lastID := int32(-1), int32(-1)
	for i, id := range b.ids {
		p := a.position(id)
		if p < 0 || b.position(id) != int32(i) {
			continue
		}
		if p < last {
			ops := []int{a.ops[p], a.ops[last], b.ops[b.position(lastID)], b.ops[b.position(id)]}
			f.Addf("total-order", records.Compact(ops), "%s delivered %s before %s (in op %d and in op %d), but %s delivered them in the opposite order (in op %d and in op %d)",
				a.name, names.Name(id), names.Name(lastID), ops[0], ops[1], b.name, ops[2], ops[3])
			return
		}
		last, lastID = p, id
	}
}

// reportGap reports the first position at which the logs a and b have different messages.
// The log a must not be longer than b.
func reportGap(f *checker.Findings, a, b deliveryLog, names number.Dictionary) {
	for i, id := range a.ids {
		if b.ids[i] != id {
			f.Addf("order-gap", records.Compact([]int{a.ops[i], b.ops[i]}), "%s delivered %s as message %d (op %d), but %s delivered %s there (op %d)",
				a.name, names.Name(id), i+1, a.ops[i], b.name, names.Name(b.ids[i]), b.ops[i])
			return
		}
	}
}
