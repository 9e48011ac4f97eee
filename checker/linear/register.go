package linear

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// RegisterOptions adapts the model Register to a history. The zero value is for a
// register that initially holds null.
type RegisterOptions struct {
	// Init is the initial value as JSON; nil means null.
	Init json.RawMessage `json:"init,omitempty"`
	// Mismatch is the error of a cas that failed because the register held another value
	// than expected. The checker then verifies that the register could hold another value
	// at that time. Other failed cas are ignored.
	Mismatch Mismatch `json:"mismatch,omitempty"`
	// Siblings means that a read returns a list of all concurrent values. A list with one
	// element is read as that element, and an empty one as null. No register can hold several
	// values, so a longer list is a violation.
	Siblings bool `json:"siblings,omitempty"`
}

// Mismatch is the error with which a cas fails if the register holds another value than
// expected. "" means that there is no such error.
type Mismatch string

// AnyError as a Mismatch means that every failed cas found another value than expected.
const AnyError Mismatch = "*"

// UnmarshalJSON accepts the text of the error, or true for AnyError.
func (m *Mismatch) UnmarshalJSON(b []byte) error {
	var any bool
	if json.Unmarshal(b, &any) == nil {
		if *m = ""; any {
			*m = AnyError
		}
		return nil
	}
	return json.Unmarshal(b, (*string)(m))
}

// matches reports whether a cas that failed with this error found another value than expected.
func (m Mismatch) matches(err string) bool { return m == AnyError || m != "" && err == string(m) }

// compares reports whether s is a cas whose outcome shows if the register had the expected value.
func (o RegisterOptions) compares(h histories.History, s histories.Span) bool {
	return h.F(s.Begin) == "cas" && (s.Outcome == histories.OK || s.Outcome == histories.Fail && o.Mismatch.matches(h.At(s.End).Error))
}

// RegisterCall is a read, write or cas on a register. Values are JSON text.
type RegisterCall struct {
	kind registerKind // read, write or cas
	old  string       // value that a cas expects
	val  string       // value that is read or written
}

type registerKind uint8

const (
	registerRead registerKind = iota + 1
	registerWrite
	registerCAS
	registerMismatch // kind of a cas that failed because it found another value than expected
)

// Register returns the model of a register with the operations read() → v, write(v),
// cas([old, new]) and delete(), which writes null. There is one register for each key. Values
// are compared as JSON, not as text: 1 equals 1.0, and the order of an object's members does
// not matter.
//
// If all written values are different, checking takes n log n time. Otherwise it needs a
// search. So do failed cas that RegisterOptions.Mismatch makes observations.
func Register(o RegisterOptions) Model[string, RegisterCall] {
	initial := "null"
	if o.Init != nil {
		initial = jsontext.Text(o.Init)
	}
	m := Model[string, RegisterCall]{
		Name:          "register",
		Init:          initial,
		Decode:        o.decode,
		Step:          func(s string, c RegisterCall) (string, bool) { return c.step(s) },
		queries:       spread.Reads("read").Telling(o.compares),
		Reads:         RegisterCall.reads,
		Describe:      RegisterCall.String,
		DescribeState: func(s string) string { return s },
		reduce:        func(p *plan[string, RegisterCall]) { reduceRegister(p, initial) },
		repeats:       func(part []span[RegisterCall]) []repeat { return repeatedWrites(part, initial) },
		fast:          func(part []span[RegisterCall]) (decision, bool) { return decideRegister(part, initial) },
		evident:       registerCells(initial).replaced,
		values: &values[RegisterCall]{
			initial: []string{initial},
			finds: func(to []string, c RegisterCall) []string {
				if v, ok := c.finds(); ok {
					return append(to, v)
				}
				return to
			},
			writes: func(to []string, c RegisterCall) []string {
				if c.kind == registerRead {
					return to
				}
				return append(to, c.val)
			},
			plain: func(c RegisterCall) (RegisterCall, string, string) {
				return RegisterCall{kind: registerWrite, val: c.val}, "write", c.val
			},
			inFast:      true,
			ofRegisters: !o.Siblings, // several siblings are no single written value either
		},
	}
	m.quick = newQuickDecoder(m.Decode, o.decodeFields)
	if o.Mismatch != "" {
		m.Observes = func(c histories.Call) bool { return c.Invoke.F == "cas" && o.Mismatch.matches(c.Complete.Error) }
	}
	m.withInit = func(init json.RawMessage) (Model[string, RegisterCall], error) {
		other := o
		other.Init = init
		return Register(other), nil
	}
	m.guessInit = guessRegister
	return m
}

func declareRegister() NamedModel {
	return NamedModel{
		Name:    "register",
		Doc:     "write v, read → v, cas [old, new]; one for each key",
		Example: "--option init=0",
		checker: registerByName,
	}
}

// declareCASRegister declares the model Register under a second name, cas-register. It
// has this name in Knossos, Jepsen's checker.
func declareCASRegister() NamedModel {
	return NamedModel{Name: "cas-register", Doc: "the same as register", Example: "--option mismatch=true", checker: registerByName}
}

// guessRegister returns the first value that was read but never written, as a guess of
// the initial value.
func guessRegister(part []span[RegisterCall]) json.RawMessage {
	x := indexRegister(part, "null")
	for i, s := range part {
		if s.call.kind == registerRead && x.writers[x.found[i]] == 0 {
			return json.RawMessage(s.call.val)
		}
	}
	return nil
}

// decode converts a call from the history, for Model.Decode.
func (o RegisterOptions) decode(c histories.Call) (RegisterCall, error) {
	return o.decodeFields(c.Invoke.Index, c.Invoke.F, c.Invoke.Value, c.Complete.Value, c.Complete.Type, jsontext.Text)
}

// decodeFields converts the call that begins with the op at index. text converts a value.
func (o RegisterOptions) decodeFields(index int, f string, argument, result []byte, outcome histories.Type, text func([]byte) string) (RegisterCall, error) {
	switch f {
	case "read":
		if o.Siblings {
			return RegisterCall{kind: registerRead, val: siblings(result)}, nil
		}
		return RegisterCall{kind: registerRead, val: text(result)}, nil
	case "delete":
		return RegisterCall{kind: registerWrite, val: "null"}, nil
	case "write":
		return RegisterCall{kind: registerWrite, val: text(argument)}, nil
	case "cas":
		var pair [2]string
		n := 0
		array := jsontext.Elements(argument, func(e []byte) {
			if n < 2 {
				pair[n] = text(e)
			}
			n++
		})
		if !array || n != 2 {
			return RegisterCall{}, fmt.Errorf("op %d (cas): value %s: want [old, new]", index, argument)
		}
		kind := registerCAS
		if outcome == histories.Fail {
			kind = registerMismatch
		}
		return RegisterCall{kind: kind, old: pair[0], val: pair[1]}, nil
	}
	return RegisterCall{}, fmt.Errorf("op %d: f %q: want read, write or cas; or delete, which writes null", index, f)
}

// siblings returns the value of a read that returned a JSON array of concurrent values. It is null
// if there are none. Several values have a text that no write has, such as "1 and 2 at once".
func siblings(value []byte) string {
	var all []string
	if !jsontext.Elements(value, func(e []byte) { all = append(all, jsontext.Text(e)) }) {
		return jsontext.Text(value)
	}
	switch len(all) {
	case 0:
		return "null"
	case 1:
		return all[0]
	}
	return strings.Join(all, " and ") + " at once"
}

// step returns the value of the register after the call, given the value s before it. It
// returns false if the call cannot have its result then.
func (c RegisterCall) step(s string) (string, bool) {
	switch c.kind {
	case registerRead:
		return s, s == c.val
	case registerMismatch:
		return s, s != c.old
	case registerCAS:
		return c.val, s == c.old
	}
	return c.val, true
}

// reads reports whether the call never changes the register.
func (c RegisterCall) reads() bool { return c.kind == registerRead || c.kind == registerMismatch }

// String returns the call as text: "read → 3".
func (c RegisterCall) String() string {
	switch c.kind {
	case registerRead:
		return "read → " + c.val
	case registerCAS:
		return "cas " + c.old + " to " + c.val
	case registerMismatch:
		return "cas " + c.old + " to " + c.val + " → mismatch"
	}
	return "write " + c.val
}

// finds returns the value that the register had before the call, if the call shows it.
func (c RegisterCall) finds() (value string, ok bool) {
	if c.kind == registerCAS {
		return c.old, true
	}
	return c.val, c.kind == registerRead
}
