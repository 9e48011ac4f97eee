package programs

import (
	"encoding/json"
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A message is a line of Maelstrom's protocol. Between nodes, its body is the program's own business.
type message struct {
	src, dest string
	body      []byte
}

// parse returns the message in a line. ok is false unless the line is an object with the texts src and dest, and the object body.
func parse(line []byte) (m message, ok bool) {
	if !jsontext.Valid(line) {
		return m, false
	}
	jsontext.Members(line, func(name, value []byte) bool {
		switch string(name) {
		case "src":
			m.src = textOf(value)
		case "dest":
			m.dest = textOf(value)
		case "body":
			m.body = value
		}
		return true
	})
	return m, m.src != "" && m.dest != "" && len(m.body) > 0 && m.body[0] == '{'
}

// textOf returns the JSON string in value, or "" for any other value.
func textOf(value []byte) string {
	if len(value) == 0 || value[0] != '"' {
		return ""
	}
	return string(jsontext.Unquote(value))
}

// withBody returns a message with the encoded body.
func withBody(src, dest string, body any) message { return message{src, dest, histories.Encode(body)} }

// encode returns m as its receiver reads it, with the number id. The names of parties need no escapes.
func (m message) encode(id int) encoded {
	b := strconv.AppendInt(append(make([]byte, 0, len(m.body)+64), `{"id":`...), int64(id), 10)
	b = append(append(b, `,"src":"`...), m.src...)
	b = append(append(b, `","dest":"`...), m.dest...)
	return append(append(append(b, `","body":`...), m.body...), '}')
}

// encoded is a message on its way through the simulator.
type encoded []byte

// String returns the type of the message and the other fields of its body, for diagrams.
func (e encoded) String() string {
	fields := map[string]json.RawMessage{}
	jsontext.Members(jsontext.Field(e, "body"), func(name, value []byte) bool {
		fields[string(name)] = value
		return true
	})
	for _, name := range []string{"type", "msg_id", "in_reply_to"} {
		delete(fields, name)
	}
	if len(fields) == 0 {
		return codec{}.Name(e)
	}
	return codec{}.Name(e) + " " + string(histories.Encode(fields))
}

// codec implements node.Codec for values of the type encoded.
type codec struct{}

// typeMax is the length of the longest type of a message that serves as its name.
const typeMax = 40

func (codec) Append(dst []byte, m any) []byte { return append(dst, m.(encoded)...) }

func (codec) Decode(b []byte) (any, error) { return encoded(b), nil }

func (codec) Name(b []byte) string {
	if name := textOf(jsontext.Field(jsontext.Field(b, "body"), "type")); name != "" && len(name) <= typeMax {
		return name
	}
	return "message"
}
