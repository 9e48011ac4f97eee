package linear

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// MultiRegister returns the model of a map of registers, which transactions read and
// write atomically: txn [["r", key, value], ["w", key, value], …]. All registers
// initially hold null. Ops with different keys share the map.
func MultiRegister() Model[string, MultiCall] {
	return multiRegister(initial.Values{}, func(histories.Op) string { return "" })
}

func declareMultiRegister() NamedModel {
	return NamedModel{
		Name:    "multi-register",
		Doc:     `txn [["w", k, v], ["r", k, v], …], atomic; one map of registers for each key of an op`,
		Example: `--option init='{"x":0,"y":0}'`,
		checker: modelByName(func() Model[string, MultiCall] {
			return multiRegister(initial.Values{}, func(op histories.Op) string { return string(op.Key) })
		}),
	}
}

// multiRegister returns MultiRegister with initial values. part is its Model.Part.
func multiRegister(init initial.Values, part func(histories.Op) string) Model[string, MultiCall] {
	first := func(key string) string {
		if v := init.Of([]byte(key)); v != nil {
			return string(v)
		}
		return "null"
	}
	return Model[string, MultiCall]{
		Name:   "multi-register",
		Decode: decodeMulti,
		Part:   part,
		Step: func(s string, c MultiCall) (string, bool) {
			for _, m := range c.mops {
				from, to := findRegister(s, m.key)
				switch {
				case m.write:
					s = s[:from] + m.key + "\t" + m.value + "\n" + s[to:]
				case c.unknown:
				case from == to && m.value != first(m.key), from < to && m.value != s[from+len(m.key)+1:to-1]:
					return s, false
				}
			}
			return s, true
		},
		queries:  spread.Transactions,
		Reads:    func(c MultiCall) bool { return !slices.ContainsFunc(c.mops, func(m mop) bool { return m.write }) },
		Describe: MultiCall.String,
		DescribeState: func(s string) string {
			return "{" + strings.ReplaceAll(strings.TrimSuffix(strings.ReplaceAll(s, "\t", ": "), "\n"), "\n", ", ") + "}"
		},
		withInit: func(init json.RawMessage) (Model[string, MultiCall], error) {
			var values initial.Values
			if err := json.Unmarshal(init, &values); err != nil || init[0] == '[' {
				return Model[string, MultiCall]{}, fmt.Errorf(`init %s: want one initial value for all keys, such as 0, or values by key, such as {"x":0,"y":0}`, init)
			}
			return multiRegister(values, part), nil
		},
		guessInit: guessMulti,
		evident:   multiCells(first).replaced,
		values: &values[MultiCall]{
			ofRegisters: true,
			found:       func(v string) string { return strings.Replace(v, " to ", " in ", 1) },
			finds: func(to []string, c MultiCall) []string {
				for _, m := range c.mops {
					if !m.write && m.value != first(m.key) {
						to = append(to, m.value+" to "+m.key)
					}
				}
				return to
			},
			writes: func(to []string, c MultiCall) []string {
				for _, m := range c.mops {
					if m.write {
						to = append(to, m.value+" to "+m.key)
					}
				}
				return to
			},
		},
	}
}

// findRegister returns the line of a key in a state, or the place for it. A state has a line for
// each register that was written, with a tab between key and value, sorted by key.
func findRegister(state, key string) (from, to int) {
	for line := range strings.Lines(state) {
		switch k, _, _ := strings.Cut(line, "\t"); {
		case k == key:
			return from, from + len(line)
		case k > key:
			return from, from
		}
		from += len(line)
	}
	return from, from
}

// guessMulti returns a guess of the initial values: for each register, the first value
// that was read but never written.
func guessMulti(part []span[MultiCall]) json.RawMessage {
	wrote := map[string]map[string]bool{}
	for _, s := range part {
		for _, m := range s.call.mops {
			if wrote[m.key] == nil {
				wrote[m.key] = map[string]bool{"null": true}
			}
			if m.write {
				wrote[m.key][m.value] = true
			}
		}
	}
	init := map[string]json.RawMessage{}
	for _, s := range part {
		for _, m := range s.call.mops {
			name := strings.TrimPrefix(display.Name(m.key), ":")
			if _, known := init[name]; !known && !m.write && !s.call.unknown && !wrote[m.key][m.value] {
				init[name] = json.RawMessage(m.value)
			}
		}
	}
	if len(init) == 0 {
		return nil
	}
	return histories.Encode(init)
}

// MultiCall is a transaction on the registers of MultiRegister.
type MultiCall struct {
	mops    []mop // reads and writes, in their order
	unknown bool  // the outcome is unknown, so the reads have no results
}

// mop is one read or write of a transaction.
type mop struct {
	write      bool
	key, value string
}

// String returns the transaction as text: "txn x := 1, y → 2".
func (c MultiCall) String() string {
	var all []string
	for _, m := range c.mops {
		sign := " → "
		if m.write {
			sign = " := "
		}
		all = append(all, m.key+sign+m.value)
	}
	return "txn " + strings.Join(all, ", ")
}

// decodeMulti converts a transaction from the history, for Model.Decode.
func decodeMulti(c histories.Call) (MultiCall, error) {
	m := MultiCall{unknown: c.Complete.Type != histories.OK}
	op := c.Invoke
	if c.Complete.Type == histories.OK {
		op = c.Complete
	}
	wrong := func() error {
		return fmt.Errorf("op %d (%s): value %s: want a txn, a list of [\"r\" or \"w\", key, value]", op.Index, op.F, op.Value)
	}
	var mops [][]json.RawMessage
	if err := json.Unmarshal(op.Value, &mops); err != nil || op.F != "txn" {
		return m, wrong()
	}
	for _, raw := range mops {
		if m.unknown && len(raw) == 2 { // a read that was not answered
			raw = append(raw, nil)
		}
		if len(raw) != 3 {
			return m, wrong()
		}
		kind := strings.Trim(string(raw[0]), `"`)
		if err := option.OneOf("operation", kind, []string{"r", "w", "read", "write"}); err != nil {
			return m, fmt.Errorf("op %d (txn): %w", op.Index, err)
		}
		m.mops = append(m.mops, mop{write: kind[0] == 'w', key: jsontext.Text(raw[1]), value: jsontext.Text(raw[2])})
	}
	return m, nil
}
