package histories

import (
	"fmt"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// row is an op that Builder.push adds to the history. The fields f, node and err stand
// for texts: they are the numbers that Builder.intern gave to them. push copies the bytes
// of value, key and ext.
type row struct {
	time       Time
	process    Process
	typ        Type
	final      bool
	lamport    uint64
	f          uint32
	node, err  uint32
	keyID      uint32 // number of the key, if it is known from the invocation
	line       int32  // line in the file, or 0
	canonical  bool   // key and value are canonical; with mops, the value is not used
	value, key []byte
	mops       []Mop  // micro-operations of a client's value, if it is a transaction in the usual form
	ext        []byte // additional fields: JSON members without braces, sorted by name
}

// canon converts the value and the key to canonical JSON, so that equal values have equal
// text. It is not used for records, the events that nodes report. These are never
// compared as a whole.
func (r *row) canon() error {
	value, err := jsontext.Canon(r.value)
	if err != nil {
		return fmt.Errorf("value %.80s: %w", r.value, err)
	}
	key, err := jsontext.Canon(r.key)
	if err != nil {
		return fmt.Errorf("key %.80s: %w", r.key, err)
	}
	r.value, r.key = jsontext.NotNull(value), jsontext.NotNull(key)
	return nil
}

// text returns the value of r, in canonical form if r.canonical is set.
func (r *row) text() []byte {
	if r.mops != nil {
		return txnText(r.mops)
	}
	return r.value
}

// addFrom is like Add(h.At(i)), but neither assembles a value nor parses it again.
func (b *Builder) addFrom(h History, i int) error {
	c, at := h.c, h.c.row(i)
	if !h.Process(i).Client() {
		return b.Add(h.At(i))
	}
	r := row{
		time: h.Time(i), process: h.Process(i), typ: h.Type(i), final: h.Final(i), lamport: h.Lamport(i),
		f: b.intern(h.F(i)), node: b.intern(h.Node(i)), err: b.intern(h.Error(i)),
		value: c.bytes(c.value[at]), key: h.Key(i), ext: c.bytes(c.ext.at(at)), canonical: true,
	}
	if c.meta[at]&metaMops != 0 {
		b.txn.mops = c.appendMops(b.txn.mops[:0], at)
		r.mops = b.txn.mops
	}
	return b.push(&r)
}
