package linear

import (
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// FetchAndAdd returns the model of a number, initially 0: fetch-and-add(n) → [n, the number
// before] and read() → the number. It has 64 bits and wraps around on overflow.
// The number null counts as 0.
func FetchAndAdd() Model[int64, ObjectCall] { return fetchAndAddFrom(0) }

func declareFetchAndAdd() NamedModel {
	return NamedModel{
		Name:    "fetch-and-add",
		Doc:     "fetch-and-add n → [n, the number before], read → n",
		Example: "--option init=10",
		checker: modelByName(FetchAndAdd),
	}
}

// fetchAndAddFrom returns the model FetchAndAdd with an initial value. A call has its amount
// in number, which is 0 for a read, and the number that it found in result.
func fetchAndAddFrom(init int64) Model[int64, ObjectCall] {
	decode := decodeObject("fetch-and-add", "fetch-and-add", "read")
	return Model[int64, ObjectCall]{
		Name: "fetch-and-add",
		Init: init,
		Decode: func(c histories.Call) (ObjectCall, error) {
			o, err := decode(c)
			if err != nil {
				return o, err
			}
			ok, want := true, "a whole number"
			if o.f != "read" {
				want = "n in the invocation and [n, the number before] in the completion, with whole numbers"
				if part, n := jsontext.Parts([]byte(o.arg)); n == 2 {
					o.arg = string(part[0])
				}
				o.number, ok = jsontext.Integer([]byte(o.arg))
				part, n := jsontext.Parts([]byte(o.result))
				o.result, ok = string(part[1]), ok && (o.unknown || n == 2 && string(part[0]) == o.arg)
			}
			o.result = zeroIfNull(o.result)
			if _, whole := jsontext.Integer([]byte(o.result)); !ok || !whole && !o.unknown {
				return o, fmt.Errorf("op %d (%s): value %s: want %s of 64 bits", c.Complete.Index, o.f, jsontext.Text(c.Complete.Value), want)
			}
			return o, nil
		},
		Step: func(n int64, c ObjectCall) (int64, bool) {
			found, _ := jsontext.Integer([]byte(c.result))
			return n + c.number, c.unknown || found == n
		},
		queries:  spread.Reads("read").Telling(spread.Succeeded),
		Reads:    func(c ObjectCall) bool { return c.f == "read" },
		Describe: ObjectCall.String,
		evident: tally{init: init, of: func(c ObjectCall) (by, found int64, finds bool) {
			found, finds = jsontext.Integer([]byte(c.result))
			return c.number, found, finds
		}}.outOfRange,
		withInit: func(raw json.RawMessage) (Model[int64, ObjectCall], error) {
			n, ok := jsontext.Integer(raw)
			if !ok {
				return fetchAndAddFrom(init), fmt.Errorf("init %s: want a whole number", raw)
			}
			return fetchAndAddFrom(n), nil
		},
	}
}
