package linear

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Log returns the model of a log, initially empty: append(v) → [v, offset] and read() → [v,
// …]. The first offset is 0, and there are no gaps. The state is the JSON text of the entries,
// each followed by a newline.
func Log() Model[string, ObjectCall] { return logFrom(nil) }

func declareLog() NamedModel {
	return NamedModel{
		Name:    "log",
		Doc:     "append v → [v, offset], from offset 0 without gaps; read → [v, …]",
		Example: "--option init=[1,2]",
		checker: modelByName(Log),
	}
}

// logFrom returns the model of a log with initial entries.
func logFrom(init []string) Model[string, ObjectCall] {
	return Model[string, ObjectCall]{
		Name:   "log",
		Init:   joinLines(init),
		Decode: decodeLog,
		Step: func(s string, c ObjectCall) (string, bool) {
			if c.f == "read" {
				return s, c.result == "["+strings.ReplaceAll(strings.TrimSuffix(s, "\n"), "\n", ",")+"]"
			}
			if !c.unknown && c.number != int64(strings.Count(s, "\n")) {
				return s, false
			}
			return s + c.arg + "\n", true
		},
		queries:       spread.Reads("read").Telling(spread.Succeeded),
		Reads:         func(c ObjectCall) bool { return c.f == "read" },
		Describe:      ObjectCall.String,
		DescribeState: describeLines,
		values: &values[ObjectCall]{
			initial: init,
			finds: func(to []string, c ObjectCall) []string {
				if c.f == "read" {
					jsontext.Elements([]byte(c.result), func(e []byte) { to = append(to, string(e)) })
				}
				return to
			},
			writes: func(to []string, c ObjectCall) []string { return append(to, c.arg) },
		},
		evident: tally{init: int64(len(init)), noun: "the length ", of: func(c ObjectCall) (by, found int64, finds bool) {
			if c.f == "append" {
				return 1, c.number, true
			}
			jsontext.Elements([]byte(c.result), func([]byte) { found++ })
			return 0, found, true
		}}.outOfRange,
		withInit: func(raw json.RawMessage) (Model[string, ObjectCall], error) {
			var held []string
			if !jsontext.Elements(raw, func(e []byte) { held = append(held, jsontext.Text(e)) }) {
				return logFrom(init), fmt.Errorf("init %s: want the entries of a log, such as [1,2]", raw)
			}
			return logFrom(held), nil
		},
	}
}

// decodeLog is the Decode of a log. An append has its offset in result and number.
func decodeLog(c histories.Call) (ObjectCall, error) {
	o, err := decodeObject("log", "append", "read")(c)
	switch {
	case err != nil || c.Complete.Type != histories.OK:
		return o, err
	case o.f == "read":
		if o.result == "null" {
			o.result = "[]"
		}
		if o.result[0] != '[' {
			err = fmt.Errorf("op %d (read): value %s: want the entries of the log, such as [1,2]", c.Complete.Index, o.result)
		}
		return o, err
	}
	part, n := jsontext.Parts([]byte(o.result))
	offset, ok := jsontext.Integer(part[1])
	if compact := c.Invoke.Index == c.Complete.Index; n != 2 || !ok || !compact && string(part[0]) != o.arg {
		return o, fmt.Errorf("op %d (append): value %s: want [%s, its offset]", c.Complete.Index, o.result, o.arg)
	}
	o.arg, o.result, o.number = string(part[0]), string(part[1]), offset
	return o, nil
}
