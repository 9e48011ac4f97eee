package linear

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker/internal/scan"
	"github.com/torture-harness/torture/histories"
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
// If all written values are different, checking takes linear time. Otherwise it needs a
// search.
func Register(o RegisterOptions) Model[string, RegisterCall] {
	initial := "null"
	if o.Init != nil {
		initial = scan.Text(o.Init)
	}
	m := Model[string, RegisterCall]{
		Name:          "register",
		Init:          initial,
		Decode:        o.decode,
		Step:          func(s string, c RegisterCall) (string, bool) { return c.step(s) },
		Reads:         RegisterCall.reads,
		Describe:      RegisterCall.String,
		DescribeState: func(s string) string { return s },
		unobserved:    unobservedUpdates,
		repeats:       func(part []span[RegisterCall]) []repeat { return repeatedWrites(part, initial) },
		fast: func(part []span[RegisterCall]) (decision, bool) {
			w, fits := decideByChains(part, initial)
			return decision{found: w}, fits
		},
	}
	if o.Mismatch != "" {
		m.Observes = func(c histories.Call) bool {
			return c.Invoke.F == "cas" && (o.Mismatch == AnyError || c.Complete.Error == string(o.Mismatch))
		}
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
	put := map[string]bool{}
	for _, s := range part {
		if !s.call.reads() {
			put[s.call.val] = true
		}
	}
	for _, s := range part {
		if v := s.call.val; s.call.kind == registerRead && !put[v] && v != "null" {
			return json.RawMessage(v)
		}
	}
	return nil
}

// decideByChains decides whether the calls on a register are linearizable, if the fast
// function chains can. w is the proof that they are not, or nil.
//
// chains cannot handle a cas that failed because it found another value, nor a value that
// was written twice. Such calls are left out first. If the other calls are not
// linearizable, neither are all calls together. If they are, fits is false, so that a
// search decides.
func decideByChains(part []span[RegisterCall], initial string) (w *witness, fits bool) {
	repeated := repeatedValues(part, initial)
	var rest []span[RegisterCall]
	var place []int
	for i, s := range part {
		if s.call.kind != registerMismatch && !repeated[s.call.val] {
			rest, place = append(rest, s), append(place, i)
		}
	}
	if len(rest) == len(part) {
		return chains(part, initial)
	}
	if w, _ = chains(rest, initial); w == nil {
		return nil, false
	}
	for i, s := range w.spans {
		w.spans[i] = place[s]
	}
	return w, true
}

// repeatedValues returns the values that were written more than once, counting the initial
// value as written, without those that a cas expected or wrote. Without the reads and writes of
// such a value, an order of the other calls stays legal: each read still follows the write of its
// value, with no other write in between.
func repeatedValues(part []span[RegisterCall], initial string) map[string]bool {
	written, swapped := map[string]bool{initial: true}, map[string]bool{}
	var repeated map[string]bool
	for _, s := range part {
		switch s.call.kind {
		case registerCAS:
			swapped[s.call.old], swapped[s.call.val] = true, true
		case registerWrite:
			if written[s.call.val] {
				if repeated == nil {
					repeated = map[string]bool{}
				}
				repeated[s.call.val] = true
			}
			written[s.call.val] = true
		}
	}
	for v := range swapped { // the order makes no difference
		delete(repeated, v)
	}
	return repeated
}

// decode converts a call from the history, for Model.Decode.
func (o RegisterOptions) decode(c histories.Call) (RegisterCall, error) {
	switch c.Invoke.F {
	case "read":
		if o.Siblings {
			return RegisterCall{kind: registerRead, val: siblings(c.Complete.Value)}, nil
		}
		return RegisterCall{kind: registerRead, val: scan.Text(c.Complete.Value)}, nil
	case "delete":
		return RegisterCall{kind: registerWrite, val: "null"}, nil
	case "write":
		return RegisterCall{kind: registerWrite, val: scan.Text(c.Invoke.Value)}, nil
	case "cas":
		var pair [2]string
		n := 0
		array := scan.Elements(c.Invoke.Value, func(e []byte) {
			if n < 2 {
				pair[n] = scan.Text(e)
			}
			n++
		})
		if !array || n != 2 {
			return RegisterCall{}, fmt.Errorf("op %d (cas): value %s: want [old, new]", c.Invoke.Index, c.Invoke.Value)
		}
		kind := registerCAS
		if c.Complete.Type == histories.Fail {
			kind = registerMismatch
		}
		return RegisterCall{kind: kind, old: pair[0], val: pair[1]}, nil
	}
	return RegisterCall{}, fmt.Errorf("op %d: f %q: want read, write or cas; or delete, which writes null", c.Invoke.Index, c.Invoke.F)
}

// siblings returns the value of a read that returned a JSON array of concurrent values. It is null
// if there are none. Several values have a text that no write has, such as "1 and 2 at once".
func siblings(value []byte) string {
	var all []string
	if !scan.Elements(value, func(e []byte) { all = append(all, scan.Text(e)) }) {
		return scan.Text(value)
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

// unobservedUpdates reports for each call whether it is an update of unknown outcome that
// the search can leave out. That is so if no call reads or expects its value: if the
// calls have a legal order, it stays legal without the update.
//
// If a cas failed because it found another value than expected, the result is nil: an
// update that no call observed may have written that value.
func unobservedUpdates(part []span[RegisterCall]) []bool {
	observers := map[string]int{}
	watch := func(c RegisterCall, by int) {
		switch c.kind {
		case registerRead:
			observers[c.val] += by
		case registerCAS:
			observers[c.old] += by
		}
	}
	for _, s := range part {
		if s.call.kind == registerMismatch {
			return nil
		}
		watch(s.call, 1)
	}
	drop := make([]bool, len(part))
	for again := true; again; {
		again = false
		for i, s := range part {
			if !drop[i] && s.open() && observers[s.call.val] == 0 {
				drop[i], again = true, true
				watch(s.call, -1)
			}
		}
	}
	return drop
}
