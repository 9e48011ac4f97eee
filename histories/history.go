package histories

import (
	"encoding/json"
	"iter"
	"sync/atomic"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// History is the list of a run's ops, in the order of their indices. It is immutable and
// safe for concurrent use. The zero History is empty.
//
// Ops are stored in columns, one for each field. At(i) assembles the whole op i. Code that
// reads millions of ops is faster if it reads only the fields it needs, such as Type(i) and
// Value(i). Do not modify the returned bytes: they belong to the history.
type History struct{ c *columns }

// Len returns the number of ops.
func (h History) Len() int {
	if h.c == nil {
		return 0
	}
	return h.c.len()
}

// At returns op i.
func (h History) At(i int) Op {
	return Op{
		Index: i, Time: h.Time(i), Process: h.Process(i), Type: h.Type(i), F: h.F(i), Value: h.Value(i),
		Key: h.Key(i), Node: h.Node(i), Final: h.Final(i), Error: h.Error(i), Lamport: h.Lamport(i),
		Ext: jsontext.MemberMap(h.c.bytes(h.c.ext.at(h.c.row(i)))),
	}
}

// Time returns the time of op i since the run began.
func (h History) Time(i int) Time {
	if h.c.sparse {
		i, _ = h.c.rows.last(i)
	}
	return h.c.time[i]
}

// Process returns the actor of op i: a client, a nemesis, a node, or World for the
// harness itself.
func (h History) Process(i int) Process { return h.c.proc[h.c.row(i)] }

// Type returns the type of op i: Invoke, OK, Fail or Info.
func (h History) Type(i int) Type { return Type(h.c.meta[h.c.row(i)] & metaType) }

// F returns the name of op i's operation, such as "read". If op i is an event that a node
// or the harness reported, F returns the name of the event, such as "crash".
func (h History) F(i int) string { return h.string(h.c.f[h.c.row(i)]) }

// Value returns the value of op i as JSON: the argument of an invocation, or the result of
// a completion. It returns nil for null. For a transaction that read long lists, Value
// assembles a new copy; AppendMops does not.
func (h History) Value(i int) json.RawMessage {
	row := h.c.row(i)
	if h.c.meta[row]&metaLists != 0 {
		return h.c.fullValue(row)
	}
	return h.c.bytes(h.c.value[row])
}

// Key returns the key of op i as JSON, or nil if it has none. Operations with different
// keys act on independent objects.
func (h History) Key(i int) json.RawMessage { return h.key(h.c.key.at(h.c.row(i))) }

// KeyID returns the index of op i's key in Keys, or -1 if op i has no key.
func (h History) KeyID(i int) int { return int(h.c.key.at(h.c.row(i))) - 1 }

// Keys returns the distinct keys of all ops as JSON, in the order of their first
// appearance.
func (h History) Keys() []json.RawMessage {
	if h.c == nil || len(h.c.keys) == 0 {
		return nil
	}
	return h.c.keys[1:len(h.c.keys):len(h.c.keys)]
}

// Node returns the node to which the client of op i sent its request, or "".
func (h History) Node(i int) string { return h.string(h.c.node.at(h.c.row(i))) }

// Final reports whether op i belongs to the final phase: the operations after the last
// fault was cured.
func (h History) Final(i int) bool { return h.c.meta[h.c.row(i)]&metaFinal != 0 }

// Error returns why the operation of op i failed or has an unknown outcome, or "".
func (h History) Error(i int) string { return h.string(h.c.err.at(h.c.row(i))) }

// Lamport returns the Lamport timestamp of op i, or 0 if it has none.
func (h History) Lamport(i int) uint64 { return h.c.lamport.at(h.c.row(i)) }

// Clock returns the time of op i on a clock that clients and nodes share. In containers
// that is the Lamport clock, which is close to the time of day. Records of nodes have no
// other time there.
func (h History) Clock(i int) Time {
	if l := h.Lamport(i); l > 0 {
		return Time(l)
	}
	return h.Time(i)
}

// Ext returns the additional field called name of op i as JSON, or nil. Additional fields
// are those without a field in Op.
func (h History) Ext(i int, name string) json.RawMessage {
	return jsontext.Member(h.c.bytes(h.c.ext.at(h.c.row(i))), name)
}

// Pair returns the index of the other op of a call: of the completion if op i is an
// invocation, and of the invocation if op i is a completion. It returns -1 if h has no
// such op. Events that nodes and the harness report belong to no call: for them, too, the
// result is -1.
func (h History) Pair(i int) int {
	j := int(atomic.LoadInt32(&h.c.pair[h.c.row(i)]))
	if j >= h.Len() {
		return -1
	}
	return j
}

func (h History) string(id uint32) string {
	if id == 0 {
		return ""
	}
	return h.c.strings[id]
}

func (h History) key(id uint32) json.RawMessage {
	if id == 0 {
		return nil
	}
	k := h.c.keys[id]
	return k[:len(k):len(k)]
}

// All returns an iterator over the indices and ops, in order.
func (h History) All() iter.Seq2[int, Op] {
	return func(yield func(int, Op) bool) {
		for i := range h.Len() {
			if !yield(i, h.At(i)) {
				return
			}
		}
	}
}
