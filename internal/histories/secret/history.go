package secret

import (
	"encoding/json"
	"regexp"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// jsonString matches a string of JSON, with the colon after it if it is the name of a member.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"(?:\s*:)?`)

// JSON returns a JSON text whose strings are masked as by Text. Names of members, numbers and the layout stay as they are.
func (s *Set) JSON(text []byte) []byte { return s.Strings(text, s.Text) }

// Strings is like JSON, but masks each string with a method of s, such as CommandLine.
func (s *Set) Strings(text []byte, mask func(string) string) []byte {
	if s == nil || text == nil {
		return text
	}
	return jsonString.ReplaceAllFunc(text, func(literal []byte) []byte {
		var value string
		if json.Unmarshal(literal, &value) != nil { // a name is no valid value, because of its colon
			return literal
		}
		if shown := mask(value); shown != value {
			return jsontext.AppendString(nil, shown)
		}
		return literal
	})
}

// Op returns op without secrets in its error, and in its value unless it is a client's. The keys and values of clients
// stay as they are, since checkers compare them.
func (s *Set) Op(op histories.Op) histories.Op {
	op.Error = s.Text(op.Error)
	if !op.Process.Client() {
		op.Value = s.JSON(op.Value)
	}
	return op
}
