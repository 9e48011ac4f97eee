package chain

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// An answer is a node's answer to a client.
type answer struct {
	op        int   // index of the node's record, or of the client's completion
	requested int   // index of an op before which the request had not arrived
	node      int32 // number of the node that answered, or number.NotNode
	chain     int32 // index in check.chains of the epoch that the answer names
}

// readAnswer judges the answer in op i, the completion of a client's operation. It
// ignores answers without the field epoch, which names the epoch of the chain. The field
// named "by" has the node that answered. Without it, that is the node that the client
// asked.
func (c *check) readAnswer(i int) error {
	raw := c.h.Ext(i, "epoch")
	if c.h.Type(i) != histories.OK || jsontext.Null(raw) {
		return nil
	}
	epoch, ok := jsontext.Integer(raw)
	if !ok || epoch < 0 {
		return fmt.Errorf("op %d (%s): field epoch %s: want a whole number", i, c.h.F(i), raw)
	}
	in, known := c.byEpoch[uint64(epoch)]
	if !known {
		c.unknownEpoch(i)
		return nil
	}
	a := answer{op: i, requested: i, node: number.NotNode, chain: in}
	if begin := c.h.Pair(i); begin >= 0 {
		a.requested = begin
	}
	node := c.h.Node(i)
	if raw := c.h.Ext(i, "by"); !jsontext.Null(raw) && json.Unmarshal(raw, &node) != nil {
		return fmt.Errorf("op %d (%s): field by %s: want the name of a node", i, c.h.F(i), raw)
	}
	if node != "" {
		a.node = c.nodes.Of(histories.Named(node))
	}
	op, seq := c.h.Ext(i, "op"), c.h.Ext(i, "seq")
	c.noteResult(i, op, seq)
	return c.judgeAnswer(a, op, seq)
}

// judgeAnswer judges an answer to a client. If op is not null, it names an update that
// the answer acknowledges. If op is null, the answer returns a read of the log up to
// position seq. A client may receive an acknowledgement from any node, as nodes forward
// it.
func (c *check) judgeAnswer(a answer, op, seq []byte) error {
	c.answers++
	e := c.chains[a.chain]
	write := !jsontext.Null(op)
	if write {
		id := c.ops.Of(op)
		if c.h.Process(a.op).Client() {
			c.checkName(a.op, c.h.Pair(a.op), id)
		}
		if seq := c.checkAcknowledged(a, e, id); seq > 0 {
			c.ackedUpTo = records.Further(c.ackedUpTo, a.op, seq)
		}
	}
	if a.node == number.NotNode || write && c.h.Process(a.op).Client() {
		return nil
	}
	who, place := c.nodes.Names[a.node], slices.Index(e.members, a.node)
	switch {
	case place < 0:
		c.With(fact.Nodes.Are(who)).
			Addf("answer-not-at-tail", []int{e.record, a.op}, "%s answered a client in op %d, in epoch %d, but is not in its chain (op %d)", who, a.op, e.epoch, e.record)
		return nil
	case place == len(e.members)-1:
		if n, ok := records.Optional(c.Findings, a.op, "seq", seq); ok && n >= 0 && !write {
			c.checkTailRead(a, uint64(n))
		}
	case write || c.Reads != "craq":
		c.With(fact.Nodes.Are(who, c.nodes.Names[e.members[len(e.members)-1]])).
			Addf("answer-not-at-tail", []int{e.record, a.op}, "%s answered a client in op %d, in epoch %d, but the tail is %s", who, a.op, e.epoch, c.nodes.Names[e.members[len(e.members)-1]])
	default:
		n, ok := jsontext.Integer(seq)
		if !ok || n < 0 {
			return records.Missing(c.h.At(a.op), "want seq, the position up to which the log was read")
		}
		c.checkClean(a, e, uint64(n))
	}
	// A former tail may still acknowledge an update: all other nodes of its chain have it and
	// keep it. But its reads may be stale.
	if m := c.logOf(a.node); !write && records.Before(m.epochs, a.requested) > e.epoch {
		by := records.Passed(m.epochs, e.epoch)
		c.With(fact.Nodes.Are(who)).
			Addf("stale-epoch-answer", []int{e.record, by, a.op}, "%s answered a read in op %d by the chain of epoch %d, but a later epoch had begun before the request (op %d)",
				who, a.op, e.epoch, by)
	}
	return nil
}

// checkTailRead judges a read that the tail answered from its log up to position seq:
//   - dirty-answer: the tail does not have this entry.
//   - stale-read: an update with a higher position was acknowledged before the request.
func (c *check) checkTailRead(a answer, seq uint64) {
	who := c.nodes.Names[a.node]
	if seq > 0 && c.logOf(a.node).lacks(seq, entry{}) {
		c.With(fact.Nodes.Are(who)).Addf("dirty-answer", []int{a.op}, "%s answered a read in op %d from entry %d, which it did not have", who, a.op, seq)
	}
	if records.Before(c.ackedUpTo, a.requested) > seq {
		by := records.Passed(c.ackedUpTo, seq)
		c.With(fact.Nodes.Are(who)).With(fact.BehindAck.Holds()).
			Addf("stale-read", []int{by, a.op}, "%s answered a read in op %d from its log up to %d, but op %d had acknowledged a later update before the request",
				who, a.op, seq, by)
	}
}

// checkAcknowledged reports the anomaly ack-before-tail if the answer a acknowledged the update
// op before every node of the chain e had it. An update that a node appended only in a later
// epoch counts as missing. The result is the position of the update, or 0 if it is unknown.
func (c *check) checkAcknowledged(a answer, e chainEpoch, op int32) (seq uint64) {
	i, last := a.op, len(e.members)-1
	unseen := c.first.Get(uint64(op)) == 0 && a.requested < i
	for k, n := range e.members {
		if m := c.logs[n]; !m.replaced(e, k == last) {
			seq = max(seq, m.positionOf.Get(uint64(op)))
		}
	}
	for k, n := range e.members {
		m := c.logs[n]
		lacks := m.unrecorded == 0 && m.interrupted == 0 ||
			unseen && c.unrecorded == 0 && max(m.crashed, m.copied) <= a.requested // it would have recorded the update
		if seq > 0 {
			has := m.entries.Get(seq)
			lacks = m.lacks(seq, entry{op: op, record: 1}) || has.record > 0 && c.chains[has.chain].epoch > e.epoch
		}
		if !lacks || m.replaced(e, k == last) {
			continue
		}
		c.With(fact.Nodes.Are(c.nodes.Names[n])).With(fact.Lacking.Is(c.nodes.Names[n])).
			Addf("ack-before-tail", []int{e.record, i}, "%s did not have %s yet in epoch %d, but op %d acknowledged it", c.nodes.Names[n], c.ops.Name(op), e.epoch, i)
		break
	}
	return seq
}

// checkClean judges a read that a node other than the tail answered, as CRAQ allows. It
// reports the anomaly dirty-answer if no tail had the entry at position seq yet.
func (c *check) checkClean(a answer, e chainEpoch, seq uint64) {
	mine := c.logs[a.node].entries.Get(seq)
	reached := func(t *log) bool {
		if has := t.entries.Get(seq); has.record > 0 {
			return t.tailEpoch > c.chains[has.chain].epoch && !t.lacks(seq, mine)
		}
		return t.tailEpoch > 0 && !t.lacks(seq, mine) && (seq <= t.last || mine.record <= t.interrupted)
	}
	if seq == 0 || slices.ContainsFunc(c.logs, reached) || slices.ContainsFunc(c.formerTails, reached) {
		return
	}
	ops := []int{e.record, a.op}
	if mine.record > 0 {
		ops = []int{e.record, mine.record - 1, a.op}
	}
	c.With(fact.Nodes.Are(c.nodes.Names[a.node])).With(fact.Uncommitted.Holds()).
		Addf("dirty-answer", ops, "%s answered a read in op %d from entry %d, which no tail had yet in epoch %d",
			c.nodes.Names[a.node], a.op, seq, e.epoch)
}
