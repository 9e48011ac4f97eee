package chain

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
)

// identity has what updates and log positions stand for. An update is committed once the tail
// has it. Its position is then its own for ever.
type identity struct {
	committed   number.Table[entry]     // by position
	committedAt number.Table[placement] // by update: its first committed entry
	acked       number.Table[int]       // by update: 1 + the index of its acknowledgement to a client
	first       number.Table[int]       // by update: 1 + the index of its first append record, at any node

	// Requests are compared if append records show the request of the client.
	compared  bool
	requests  number.Dictionary   // numbers the requests: f, key and value
	requested []int               // by request: how many clients have invoked it so far
	requestOf number.Table[int32] // by update: 1 + the number of its request
	updates   [][]int32           // by request: its committed updates
	parts     []requestParts      // by request
	results   []result            // what clients got, in the order of their completions
}

// requestParts are the function, key and value of a client's request.
type requestParts struct {
	f          string
	key, value []byte
}

// A placement is an update's place in the log.
type placement struct {
	seq    uint64
	record int // 1 + index of the append record, or 0 without one
}

// request returns the number of the request with the given function, key and value.
func (d *identity) request(f string, key, value []byte) int32 {
	text := slices.Concat([]byte(f), []byte{' '}, key, []byte{' '}, value)
	if jsontext.Null(key) {
		text = slices.Concat([]byte(f), []byte("  "), value)
	}
	r := d.requests.Of(text)
	for int(r) >= len(d.requested) {
		d.requested, d.updates, d.parts = append(d.requested, 0), append(d.updates, nil), append(d.parts, requestParts{f, key, value})
	}
	return r
}

// invoked counts the request that a client invoked in op i.
func (c *check) invoked(i int) {
	if c.compared && c.h.Type(i) == histories.Invoke {
		c.requested[c.request(c.h.F(i), c.h.Key(i), c.h.Value(i))]++
	}
}

// identify notes which request the update op is for, if append record i shows it. The argument
// shown has the fields of the record.
func (c *check) identify(i int, op int32, shown *record.ChainAppend) {
	if c.first.Get(uint64(op)) == 0 {
		c.first.Put(uint64(op), i+1)
	}
	if !c.reader.Has("f") {
		return
	}
	r := c.request(shown.F, shown.Key, shown.Value) + 1
	switch was := c.requestOf.Get(uint64(op)); was {
	case 0:
		c.requestOf.Put(uint64(op), r)
	case r:
	default:
		c.Addf("id-reused", []int{c.first.Get(uint64(op)) - 1, i}, "%s names two updates: %.80s (op %d) and %.80s (op %d)",
			c.ops.Name(op), c.requests.Texts[was-1], c.first.Get(uint64(op))-1, c.requests.Texts[r-1], i)
	}
}

// checkPosition judges the position seq that node n gave to the update op in record i. It reports
// the anomaly id-reused if the position belongs to another update:
//   - A tail has committed the other update there.
//   - The node is the head, which issues positions, and has the other update there itself.
//
// The argument place is the index of the node in the chain e.
func (c *check) checkPosition(i int, e chainEpoch, n int32, place int, seq uint64, op int32) {
	had := c.committed.Get(seq)
	committedToOther := had.record != 0 && had.op != op && c.chains[had.chain].epoch <= e.epoch
	if !committedToOther {
		had = c.logs[n].entries.Get(seq)
		if issuedToOther := place == 0 && had.record != 0 && had.op != op; !issuedToOther {
			return
		}
	}
	c.Addf("id-reused", []int{had.record - 1, i}, "%s appended %s at log position %d in op %d, but this position belongs to %s since op %d",
		c.nodes.Names[n], c.entryName(op), seq, i, c.entryName(had.op), had.record-1)
}

// promote makes node n the tail of the current chain. It commits what only the nodes behind n
// lacked.
func (c *check) promote(n int32) {
	m := c.logs[n]
	c.tail = n
	for seq := m.last; !m.outdated && seq > 0 && c.committed.Get(seq).record == 0 && m.entries.Get(seq).record > 0; seq-- {
		c.commit(n, seq, m.entries.Get(seq))
	}
}

// commit notes that the tail n of the chain has the entry e at seq. It reports the anomaly
// applied-twice if the update had been committed at another position, or if its client had
// requested it less often than it was committed.
func (c *check) commit(n int32, seq uint64, e entry) {
	id, i := uint64(e.op), e.record-1
	if c.committed.Get(seq).record == 0 {
		c.committed.Put(seq, e)
	}
	first := c.committedAt.Get(id)
	was := first
	if own := c.logs[n].positionOf.Get(id); own != seq && own > 0 && (first.record == 0 || first.seq == seq) {
		was = placement{own, c.logs[n].entries.Get(own).record}
	}
	if was.record > 0 && was.seq != seq {
		c.Addf("applied-twice", []int{was.record - 1, i}, "%s committed %s at log position %d in op %d, but the log has it at log position %d already (op %d)",
			c.nodes.Names[n], c.ops.Name(e.op), seq, i, was.seq, was.record-1)
	}
	if first.record > 0 {
		return
	}
	c.committedAt.Put(id, placement{seq, e.record})
	r := c.requestOf.Get(id) - 1
	if r < 0 {
		return
	}
	all := append(c.updates[r], e.op)
	c.updates[r] = all
	if times := c.requested[r]; 0 < times && times < len(all) {
		before := c.committedAt.Get(uint64(all[0]))
		c.With(fact.IDs.Are(c.ops.Name(e.op))).
			Addf("applied-twice", []int{before.record - 1, i}, "%s committed %s in op %d and %s in op %d: both are the request %.80s, which clients had sent %d×",
				c.nodes.Names[n], c.ops.Name(e.op), i, c.ops.Name(all[0]), before.record-1, c.requests.Texts[r], times)
	}
}

// checkName reports the anomaly id-reused if the acknowledgement in op i names an update that
// stands for another request. The argument begin is the index of the client's invocation.
func (c *check) checkName(i, begin int, op int32) {
	if before := c.acked.Get(uint64(op)); before > 0 {
		c.Addf("id-reused", []int{before - 1, i}, "%s names two updates: op %d and op %d acknowledged different requests by this name", c.ops.Name(op), before-1, i)
		return
	}
	c.acked.Put(uint64(op), i+1)
	r := c.requestOf.Get(uint64(op)) - 1
	if begin < 0 || r < 0 || c.requested[r] == 0 {
		return
	}
	if mine := c.request(c.h.F(begin), c.h.Key(begin), c.h.Value(begin)); mine != r {
		c.Addf("id-reused", []int{c.first.Get(uint64(op)) - 1, begin, i}, "%s names two updates: %.80s (op %d), and %.80s, which op %d requested and op %d acknowledged",
			c.ops.Name(op), c.requests.Texts[r], c.first.Get(uint64(op))-1, c.requests.Texts[mine], begin, i)
	}
}
