package record

import (
	"encoding/json"
	"strconv"

	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/node"
)

// Effects are the changes that a log entry makes: ["w", key, value] sets a register, and
// ["append", key, value] appends to a list. The reader decodes each part as a json.RawMessage.
type Effects [][3]any

// Write returns the key and the value if the only effect of a decoded record is a write of a register.
func (e Effects) Write() (key, value json.RawMessage, ok bool) {
	if len(e) != 1 {
		return nil, nil, false
	}
	if f, _ := e[0][0].(json.RawMessage); string(f) != `"w"` {
		return nil, nil, false
	}
	key, _ = e[0][1].(json.RawMessage)
	value, _ = e[0][2].(json.RawMessage)
	return key, value, true
}

// Keys are the names of objects.
type Keys []string

// plain returns the content of a JSON string, or the text of any other value.
func plain(text json.RawMessage) (s string) {
	if json.Unmarshal(text, &s) != nil {
		return string(text)
	}
	return s
}

// Pair is a dot [replica, n] or a timestamp [time, node].
type Pair [2]json.RawMessage

// Dot returns the name of the n-th update that a replica accepted.
func Dot(replica node.ID, n uint64) Pair {
	text := jsontext.AppendString(make([]byte, 0, 16), string(replica))
	split := len(text)
	text = strconv.AppendUint(text, n, 10) // both parts share one allocation
	return Pair{text[:split:split], text[split:]}
}

// Timestamp returns a time by the clock of a node.
func Timestamp(time uint64, clock node.ID) *Pair {
	dot := Dot(clock, time)
	return &Pair{dot[1], dot[0]}
}

// Dot returns the parts of a dot. A malformed number is 0.
func (p Pair) Dot() (replica node.ID, n uint64) {
	n, _ = strconv.ParseUint(string(p[1]), 10, 64)
	return node.ID(plain(p[0])), n
}

// Timestamp returns the parts of a timestamp. A malformed time is 0.
func (p Pair) Timestamp() (time uint64, clock node.ID) {
	clock, time = Pair{p[1], p[0]}.Dot()
	return time, clock
}
