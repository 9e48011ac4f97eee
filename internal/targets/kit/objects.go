package kit

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/node"
)

// Objects holds the registers and lists that clients read and change, each under a key.
// Keys are JSON texts. The list under the key null is a set, which operations without a
// key use. Replicas that applied the same changes have equal Objects, also as JSON. The
// zero Objects is empty.
type Objects struct {
	Registers map[string]json.RawMessage `json:"registers"`
	Lists     map[string]json.RawMessage `json:"lists"`
}

// Op is a client's operation on Objects. Key and Value are JSON texts; a missing key or
// value is null. Without a key, read and add use the set that is part of each Objects.
//
//	F      Value               effect
//	read                       returns a register, a list or the set
//	write  new                 sets a register
//	cas    [old, new]          sets a register that holds old, otherwise fails
//	add    element             appends to the set or to a list
//	txn    [[f, key, value]…]  appends to lists if f is "append", and reads them if it is "r"
//
// In a txn, a read sees the earlier appends of the same txn.
type Op struct{ F, Key, Value string }

// ErrMismatch is the error of a cas whose register does not hold the old value.
var ErrMismatch = errors.New("mismatch")

// ParseOp parses a client's request. It fails if the operation is unknown or its value
// has the wrong form. The error text is meant for the client.
func ParseOp(r node.Request) (Op, error) {
	op := Op{r.F, text(r.Key), text(r.Value)}
	if !utf8.ValidString(op.Key) || !utf8.ValidString(op.Value) {
		return op, fmt.Errorf("%s: key or value is not valid UTF-8", r.F)
	}
	switch r.F {
	case "read", "write", "add":
		return op, nil
	case "cas":
		var pair []json.RawMessage
		if json.Unmarshal(r.Value, &pair) != nil || len(pair) != 2 {
			return op, fmt.Errorf("cas of %s: want [old, new]", r.Value)
		}
		return op, nil
	case "txn":
		var all [][]json.RawMessage
		ok := json.Unmarshal(r.Value, &all) == nil
		for _, m := range all {
			ok = ok && len(m) == 3 && (string(m[0]) == `"append"` || string(m[0]) == `"r"`)
		}
		if !ok {
			return op, fmt.Errorf(`txn of %s: want a list of ["append", key, value] and ["r", key, null]`, r.Value)
		}
		return op, nil
	}
	return op, fmt.Errorf("there is no operation %q", r.F)
}

// text returns raw as a string, or null if raw is empty.
func text(raw json.RawMessage) string {
	if len(raw) == 0 {
		return "null"
	}
	return string(raw)
}

// ReadOnly reports whether op can never change an object.
func (op Op) ReadOnly() bool {
	return op.F == "read" || op.F == "txn" && !strings.Contains(op.Value, `["append",`)
}

// Change sets a register to a value or, with Append, appends the value to a list.
type Change struct {
	Key    string          `json:"k"`
	Value  json.RawMessage `json:"v"`
	Append bool            `json:"a,omitempty"`
}

// Effects returns the changes in the form that records in histories have: ["w", key,
// value] sets a register, ["append", key, value] appends to a list.
func Effects(changes []Change) [][3]any {
	all := make([][3]any, 0, len(changes))
	for _, c := range changes {
		f := "w"
		if c.Append {
			f = "append"
		}
		all = append(all, [3]any{f, json.RawMessage(c.Key), c.Value})
	}
	return all
}

// Do computes what op would change and what its client gets as result. It does not change
// o: call Apply for that. The error is the reason why op has no effect. Do panics if op
// does not come from ParseOp.
func (o *Objects) Do(op Op) (changes []Change, result json.RawMessage, err error) {
	result = json.RawMessage(op.Value)
	switch op.F {
	case "read":
		return nil, o.Read(op.Key), nil
	case "write":
		return []Change{{Key: op.Key, Value: result}}, result, nil
	case "add":
		return []Change{{Key: op.Key, Value: result, Append: true}}, result, nil
	case "cas":
		var pair [2]json.RawMessage
		decode(op.Value, &pair)
		if string(orNull(o.Registers[op.Key])) != string(pair[0]) {
			return nil, nil, ErrMismatch
		}
		return []Change{{Key: op.Key, Value: pair[1]}}, result, nil
	case "txn":
		var all [][3]json.RawMessage
		decode(op.Value, &all)
		own := map[string]json.RawMessage{} // lists with the transaction's own appends
		for i, m := range all {
			key := string(m[1])
			list := own[key]
			if list == nil {
				list = o.Lists[key]
			}
			if string(m[0]) == `"append"` {
				own[key] = longer(list, m[2])
				changes = append(changes, Change{Key: key, Value: m[2], Append: true})
			} else {
				all[i][2] = orNull(list)
			}
		}
		return changes, transaction(all), nil
	}
	panic("kit: operation " + op.F + " was not read by ParseOp")
}

// Read returns the value under a key: its list if it has one, otherwise its register. If
// there is no value, it returns null. Under the key null is a set, for which it then
// returns [].
func (o *Objects) Read(key string) json.RawMessage {
	switch list, ok := o.Lists[key]; {
	case ok:
		return list
	case key == "null":
		return json.RawMessage("[]")
	}
	return orNull(o.Registers[key])
}

// Apply makes the changes in their order.
func (o *Objects) Apply(changes ...Change) {
	for _, c := range changes {
		if c.Append {
			set(&o.Lists, c.Key, longer(o.Lists[c.Key], c.Value))
		} else {
			set(&o.Registers, c.Key, c.Value)
		}
	}
}

// set stores a value in *m. It creates the map only when needed: an empty map instead of
// nil would make equal Objects differ in JSON.
func set(m *map[string]json.RawMessage, key string, value json.RawMessage) {
	if *m == nil {
		*m = map[string]json.RawMessage{}
	}
	(*m)[key] = value
}

// longer returns a new list that also has v at its end. It never changes list, because
// earlier answers may share its memory.
func longer(list, v json.RawMessage) json.RawMessage {
	if list == nil {
		return slices.Concat([]byte{'['}, v, []byte{']'})
	}
	return slices.Concat(list[:len(list)-1], []byte{','}, v, []byte{']'})
}

func orNull(v json.RawMessage) json.RawMessage {
	if v == nil {
		return json.RawMessage("null")
	}
	return v
}

// transaction returns the JSON text of a transaction's result. The parameter has the
// function, key and value of each operation in the transaction.
func transaction(all [][3]json.RawMessage) json.RawMessage {
	b := []byte{'['}
	for i, m := range all {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, "[%s,%s,%s]", m[0], m[1], m[2])
	}
	return append(b, ']')
}

// decode parses JSON that ParseOp has already checked.
func decode(s string, v any) {
	if err := json.Unmarshal([]byte(s), v); err != nil {
		panic(err)
	}
}
