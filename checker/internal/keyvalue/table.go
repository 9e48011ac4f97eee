package keyvalue

import (
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// none stands for a missing operation.
const none = -1

// Values of op.source that are no operation. With none, they are all negative.
const (
	fromInitial = -2 - iota // the read returned the initial value
	fromNowhere             // no call wrote the value
	fromFailed              // only failed calls wrote the value
	ambiguous               // the value has several writers, or it is unknown whether the read happened
)

// op is a read or a write. A cas is two adjacent ops: a read of the old value, and a write of
// the new one.
type op struct {
	begin, end int32 // indices in the history; they are equal if the call has only one op there
	session    int32
	key        int32
	value      int32 // index in table.values
	// prev is the operation that directly precedes this one in its session, or none. It is always
	// smaller than the operation's own index.
	prev int32
	// source is the write whose value a read returned, or one of the constants above. For a write
	// it is none.
	source int32
	write  bool
	// unsure marks a call of unknown outcome. It may take effect at any later time, so it is the
	// prev of no later call.
	unsure bool
	cas    bool
}

// value is a value of one key. Equal values of different keys are distinct.
type value struct {
	text    int32 // index in table.texts
	writer  int32 // first write of the value in table.ops, or none
	writers int32 // number of such writes
	reader  int32 // a read that certainly returned the value, or none
	failed  int32 // index in the history of a failed call that tried to write the value, or none
	initial bool
}

// table has the operations of a history that constrain a model, in the order of their
// invocations. It lacks failed calls, reads of unknown outcome, and writes of unknown outcome
// whose value no call found: those can be taken never to have happened.
type table struct {
	h        histories.History
	ops      []op
	values   []value
	texts    []string // JSON of the values
	keys     []string // JSON of each key; "" for operations without a key
	sessions []string // name of each session, such as "process 3"
	// ambiguous is the first read whose source is ambiguous because its value has several
	// writers, or none. The initial state counts as a writer.
	ambiguous int32
	hasCas    bool
	paired    bool // operations without the field key have values [key, value]

	// position has the place of each operation in a topological order of the causal order, or is nil.
	position   []int32
	pathStates []pathState // memory of the searches for paths; zero between them
}

// len returns the number of operations.
func (t *table) len() int32 { return int32(len(t.ops)) }

// version returns the field version of an operation's completion, if that is a whole number.
// Both ops of a cas have the same.
func (t *table) version(i int32) (int64, bool) {
	return jsontext.Integer(t.h.Ext(int(t.ops[i].end), versionField))
}

// sessionBefore reports whether the operation a precedes b in their session.
func (t *table) sessionBefore(a, b int32) bool {
	x, y := &t.ops[a], &t.ops[b]
	return x.session == y.session && a < b && (!x.unsure || y.prev == a)
}
