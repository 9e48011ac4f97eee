package histories

import (
	"bytes"
	"encoding/binary"
)

// Transactions read ever longer lists, so that the sum of their lengths is quadratic in the
// appends to a key. A history therefore stores the text of each key's list once. The value of a
// transaction is canonical JSON, in which a reference stands for each long list that it read:
// the byte listMark and a piece. The piece is a prefix of the key's list.
const (
	listMark      = 0 // occurs nowhere in JSON
	referenceSize = 13
	inlineMax     = 24 // length of the longest list that stays in the value
)

func appendReference(dst []byte, p piece) []byte {
	le := binary.LittleEndian
	return le.AppendUint32(le.AppendUint32(le.AppendUint32(append(dst, listMark), p.chunk), p.from), p.len)
}

// reference returns the piece of the reference with which b begins.
func reference(b []byte) piece {
	le := binary.LittleEndian
	return piece{le.Uint32(b[1:]), le.Uint32(b[5:]), le.Uint32(b[9:])}
}

// lists finds the stored list of which a read is a prefix. It knows two lists for each key,
// the most recently used one first. So neither a stray read nor two diverged replicas make
// all later reads take memory of their own.
//
// A read that matches neither list is stored in full, and replaces the less recently used one.
type lists struct {
	keys table
	of   [][2]storedList // by the number of the key
	key  []byte
}

// storedList is the text of a list. It can grow in place up to room bytes: a History that is
// being read refers to none of the bytes that this changes.
type storedList struct {
	piece
	room uint32
}

// storeList returns a piece that holds text, the elements of a list. The list was read under
// key, in the independent object with the given number.
func (b *Builder) storeList(object uint32, key, text []byte) piece {
	l := &b.lists
	if object != 0 {
		l.key = binary.LittleEndian.AppendUint32(append(append(l.key[:0], key...), 0), object)
		key = l.key
	}
	id := int(l.keys.number(b, key)) - 1
	if id == len(l.of) {
		l.of = append(l.of, [2]storedList{})
	}
	known := &l.of[id]
	if !b.agrees(known[0], text) {
		if known[0], known[1] = known[1], known[0]; !b.agrees(known[0], text) {
			known[0] = storedList{}
		}
	}
	s, n := &known[0], uint32(len(text))
	switch {
	case n > s.room:
		if s.room = n; s.len > 0 { // the list grows, and will probably go on
			s.room *= 2
		}
		s.piece = b.arena.reserve(&b.c, int(s.room))
		s.len = 0
		fallthrough
	case n > s.len:
		copy(b.c.chunks[s.chunk][s.from+s.len:], text[s.len:])
		s.len = n
	}
	return piece{s.chunk, s.from, n}
}

// agrees reports whether one of the lists s and text is a prefix of the other.
func (b *Builder) agrees(s storedList, text []byte) bool {
	n := min(int(s.len), len(text))
	return n > 0 && bytes.Equal(b.c.bytes(s.piece)[:n], text[:n])
}

// storedTxn returns the value that stands for mops in the history, and its flags for
// columns.meta. The value is valid until the next call. object is the number of the op's key.
func (b *Builder) storedTxn(object uint32, mops []Mop) (value []byte, meta uint8) {
	value, meta = append(b.stored[:0], '['), metaMops
	for i := range mops {
		m := &mops[i]
		if value = m.appendHead(value); m.List && len(m.Value) > inlineMax {
			value, meta = appendReference(value, b.storeList(object, m.Key, m.Value)), meta|metaLists
		} else {
			value = m.appendValue(value)
		}
		value = append(value, ']', ',')
	}
	value[len(value)-1] = ']'
	b.stored = value
	return value, meta
}

// fullValue returns the JSON text of the transaction in a row with the flag metaLists.
func (c *columns) fullValue(row int) []byte {
	var few [8]Mop
	return txnText(c.appendMops(few[:0], row))
}
