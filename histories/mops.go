package histories

import (
	"bytes"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// MopKind is the kind of a micro-operation.
type MopKind uint8

const (
	ReadMop   MopKind = iota // ["r", key, value or list]
	WriteMop                 // ["w", key, value]
	AppendMop                // ["append", key, element]
)

// Mop is a micro-operation of a transaction. Its bytes are canonical JSON, and belong to
// the history.
type Mop struct {
	Kind MopKind
	List bool // the micro-operation is a read that returned an array
	Key  []byte
	// Value is the value written or read, or nil for null. If List is true, Value has the
	// array's elements and the commas between them, without the brackets. So a list that is
	// a prefix of another has a text that is a prefix too.
	Value []byte
}

// AppendMops appends the micro-operations of op i to mops. ok reports whether the op's
// value is an array of micro-operations. A read without a place for its result, ["r", key],
// has the Value nil. AppendMops is faster than Value, and allocates nothing but mops.
func (h History) AppendMops(mops []Mop, i int) (_ []Mop, ok bool) {
	if row := h.c.row(i); h.c.meta[row]&metaMops != 0 {
		return h.c.appendMops(mops, row), true
	}
	value := h.Value(i)
	if len(value) == 0 || value[0] != '[' {
		return mops, false
	}
	ok = true
	jsontext.Elements(value, func(text []byte) {
		name, key, value, n := microOp(text)
		m := Mop{Key: key, Value: jsontext.NotNull(value)}
		switch {
		case string(name) == `"r"` && (n == 2 || n == 3):
			if m.List = len(value) > 0 && value[0] == '['; m.List {
				m.Value = value[1 : len(value)-1]
			}
		case string(name) == `"w"` && n == 3:
			m.Kind = WriteMop
		case string(name) == `"append"` && n == 3:
			m.Kind = AppendMop
		default:
			ok = false
		}
		mops = append(mops, m)
	})
	return mops, ok
}

// appendMops appends the micro-operations of a row with the flag metaMops.
func (c *columns) appendMops(mops []Mop, row int) []Mop {
	b := c.bytes(c.value[row])
	for i := 1; i < len(b); i += len("],") {
		mops = append(mops, Mop{})
		m := &mops[len(mops)-1]
		switch b[i+len(`["`)] {
		case 'w':
			m.Kind = WriteMop
		case 'a':
			m.Kind, i = AppendMop, i+len("ppend")
		}
		from := i + len(`["r",`)
		i = storedEnd(b, from)
		m.Key, from = b[from:i:i], i+1
		switch first := b[from]; {
		case first == 'n':
			i = from + len("null")
		case first == listMark:
			m.List, m.Value, i = true, c.bytes(reference(b[from:])), from+referenceSize
		case first == '[' && m.Kind == ReadMop:
			i = storedEnd(b, from)
			m.List, m.Value = true, b[from+1:i-1:i-1]
		default:
			i = storedEnd(b, from)
			m.Value = b[from:i:i]
		}
	}
	return mops
}

// storedEnd returns the index after the part of a stored micro-operation that begins at b[i].
func storedEnd(b []byte, i int) int {
	end := jsontext.SkipDigits(b, i)
	if b[end] != ',' && b[end] != ']' {
		end, _ = jsontext.SkipValue(b, i, 0)
	}
	return end
}

// txnText returns the canonical JSON of a transaction with at least one micro-operation.
func txnText(mops []Mop) []byte {
	size := 1
	for _, m := range mops {
		size += len(`["append",,null],`) + len(m.Key) + len(m.Value)
	}
	text := append(make([]byte, 0, size), '[')
	for i := range mops {
		text = append(mops[i].appendValue(mops[i].appendHead(text)), ']', ',')
	}
	text[len(text)-1] = ']'
	return text[:len(text):len(text)]
}

// appendHead appends the JSON text of m up to its value.
func (m *Mop) appendHead(dst []byte) []byte {
	switch m.Kind {
	case ReadMop:
		dst = append(dst, `["r",`...)
	case WriteMop:
		dst = append(dst, `["w",`...)
	default:
		dst = append(dst, `["append",`...)
	}
	return append(append(dst, m.Key...), ',')
}

// appendValue appends the JSON text of m's value.
func (m *Mop) appendValue(dst []byte) []byte {
	switch {
	case m.List:
		return append(append(append(dst, '['), m.Value...), ']')
	case m.Value == nil:
		return append(dst, "null"...)
	}
	return append(dst, m.Value...)
}

// answers reports whether done has the micro-operations of asked, apart from the results of
// reads.
func answers(asked, done []Mop) bool {
	if len(asked) != len(done) {
		return false
	}
	for i := range asked {
		a, d := &asked[i], &done[i]
		if a.Kind != d.Kind || !bytes.Equal(a.Key, d.Key) || a.Kind != ReadMop && !bytes.Equal(a.Value, d.Value) {
			return false
		}
	}
	return true
}
