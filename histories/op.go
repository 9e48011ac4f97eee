// Package histories holds the history of a run: the operations of clients, the faults, and
// the records of nodes, in the order in which the harness observed them.
//
// Terms and field names are those of Jepsen. Jepsen's own tools cannot read JSON Lines: for
// them, store.WriteFile writes EDN or a JSON array.
package histories

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Time is the number of nanoseconds since the run began. It is virtual time in the
// simulator, and the control host's monotonic clock in containers. It is never wall-clock
// time.
type Time int64

// Add returns t plus d.
func (t Time) Add(d time.Duration) Time { return t + Time(d) }

// Duration returns t as a time.Duration since the run began.
func (t Time) Duration() time.Duration { return time.Duration(t) }

// String returns t as a duration, such as "1.5s".
func (t Time) String() string { return time.Duration(t).String() }

// Type is the type of an Op: an invocation, or the outcome that a completion reports. The
// zero Type is invalid in a history.
type Type uint8

const (
	Invoke Type = iota + 1 // the operation began
	OK                     // the operation succeeded
	Fail                   // the operation had no effect, and never will
	Info                   // the outcome is unknown, and the operation may still take effect. Also the type of events that nodes and the harness report
)

var typeNames = [...]string{"none", "invoke", "ok", "fail", "info"}

// String returns the type's name in files: invoke, ok, fail or info.
func (t Type) String() string {
	if int(t) < len(typeNames) {
		return typeNames[t]
	}
	return fmt.Sprintf("type(%d)", uint8(t))
}

// ParseType returns the type called s: invoke, ok, fail or info.
func ParseType(s string) (Type, error) {
	for t := Invoke; t <= Info; t++ {
		if typeNames[t] == s {
			return t, nil
		}
	}
	return 0, fmt.Errorf("type %q: want invoke, ok, fail or info", s)
}

// MarshalText returns the type's name. It fails on a type that is invalid in a history.
func (t Type) MarshalText() ([]byte, error) {
	if t < Invoke || t > Info {
		return nil, fmt.Errorf("type %s: want invoke, ok, fail or info", t)
	}
	return []byte(typeNames[t]), nil
}

// UnmarshalText sets t to the type called b.
func (t *Type) UnmarshalText(b []byte) (err error) {
	*t, err = ParseType(string(b))
	return err
}

// Op is one event of a history: an invocation, a completion, or a record that a node or the
// harness wrote. It is immutable.
//
// Values stay encoded as JSON, in memory as on disk. So checkers treat the history of a run
// that just ended and one read from a file alike.
type Op struct {
	Index   int             // position in the history, from 0 without gaps. It defines the order of events
	Time    Time            // for measurements only. It does not define the order of events
	Process Process         // the actor: a client, a nemesis, a node, or World for the harness itself
	Type    Type            // Invoke, OK, Fail or Info
	F       string          // name of the operation, such as "write", or of the event that a node or the harness reports
	Value   json.RawMessage // argument of an invocation, result of a completion; nil is null
	Key     json.RawMessage // the independent object that the operation acts on, or nil
	Node    string          // the node to which the client sent its request
	Final   bool            // the op belongs to the final phase, after the last fault was cured
	Error   string          // why the operation failed, or why its outcome is unknown

	// Lamport is a Lamport timestamp: an event that could have caused another one has the
	// smaller timestamp. It is 0 where Index gives the exact order already, as in the
	// simulator.
	Lamport uint64

	// Ext holds additional fields by name. In JSON they are members of the op itself,
	// beside its own fields. Fields that torture does not know survive reading and writing.
	Ext map[string]json.RawMessage
}

// Encode returns v as JSON. It panics if v cannot be encoded, so use it only for values
// that the program itself made.
func Encode(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", v, err))
	}
	return b
}

// Decode decodes the value of op into a T. An error names the op and its value.
func Decode[T any](op Op) (T, error) {
	var v T
	if err := decode(op.Value, &v); err != nil {
		return v, fmt.Errorf("op %d (%s): cannot decode the value %s: %w", op.Index, op.F, op.Value, err)
	}
	return v, nil
}

// DecodeExt decodes the additional field of op called name into a T. ok reports whether op
// has that field.
func DecodeExt[T any](op Op, name string) (v T, ok bool, err error) {
	raw, ok := op.Ext[name]
	if !ok {
		return v, false, nil
	}
	if err := json.Unmarshal(raw, &v); err != nil {
		return v, true, fmt.Errorf("op %d (%s): cannot decode the field %s, which is %s: %w", op.Index, op.F, name, raw, jsontext.Reworded(err))
	}
	return v, true, nil
}

func decode(raw json.RawMessage, v any) error {
	if raw == nil {
		raw = json.RawMessage("null")
	}
	return jsontext.Reworded(json.Unmarshal(raw, v))
}
