package histories

import (
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// The files of Jepsen's tools differ from an Op in two ways:
//
//   - All ops of a nemesis have the type info, also invocations.
//   - The key of an independent object is in the value: [key, value].
//
// Files for these tools follow this. Two additional fields mark the ops that were changed,
// so that torture reads the original history from them. Jepsen's tools ignore unknown
// fields.
const (
	TypeMark = "torture/type"  // field with the original type of an op whose type was changed for Jepsen's tools
	KeyMark  = "torture/keyed" // field that is true if the op's key was moved into the value for Jepsen's tools: [key, value]
)

// ForJepsen returns how a file for Jepsen's tools represents op. t is the type there:
// always info, unless op belongs to a client. keyed reports whether the value there is
// [key, value], because op belongs to a client and has a key.
//
// If t is not op.Type, the file must also have the field TypeMark. If keyed is true, it
// must have KeyMark.
func (op Op) ForJepsen() (t Type, keyed bool) {
	if !op.Process.Client() {
		return Info, false
	}
	return op.Type, jsontext.NotNull(op.Key) != nil
}

// AppendForJepsen appends op as JSON for Jepsen's tools, with the changes that ForJepsen
// describes.
func AppendForJepsen(dst []byte, op Op) []byte {
	was := op.Type
	t, keyed := op.ForJepsen()
	if op.Type = t; keyed {
		value := append(append([]byte{'['}, op.Key...), ',')
		if op.Value == nil {
			op.Value = []byte("null")
		}
		op.Value, op.Key = append(append(value, op.Value...), ']'), nil
	}
	dst = AppendJSON(dst, op)
	dst = dst[:len(dst)-1]
	if t != was {
		dst = append(append(append(dst, `,"`+TypeMark+`":"`...), was.String()...), '"')
	}
	if keyed {
		dst = append(dst, `,"`+KeyMark+`":true`...)
	}
	return append(dst, '}')
}

// unmark restores the original type and key of an op by its fields TypeMark and KeyMark.
func (p *parser) unmark() error {
	if p.marked != 0 {
		p.typ = p.marked
		p.has |= hasType
	}
	if !p.keyed {
		return nil
	}
	if p.key != nil || p.value == nil {
		return scan.BadField(KeyMark, "want the value [key, value], and no field key")
	}
	return p.splitTuple()
}
