package histories

import "github.com/torture-harness/torture/internal/jsontext"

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
