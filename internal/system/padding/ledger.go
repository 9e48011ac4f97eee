package padding

import (
	"bytes"
	"encoding/json"
	"sync"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A Ledger pads the values of a run, and remembers their sizes. Without it, a value that has lost all
// its padding would look like one that never had any. The zero Ledger is empty. All clients of a run
// share one, and may use it concurrently.
type Ledger struct {
	sizes sync.Map // int by entry, only of padded values
}

// An entry is a value without quotes or padding, with the key of the operation that wrote it.
type entry struct{ key, name string }

// resized returns the JSON value that a client returned for a key, or the description of a damaged
// value if it was written with another size.
func (l *Ledger) resized(key, value []byte) []byte {
	text := bytes.Trim(value, `"`)
	name, _, _ := bytes.Cut(text, []byte(":"))
	if size, isPadded := l.sizes.Load(entry{string(key), string(name)}); isPadded && size != len(text) {
		return describe(value)
	}
	return value
}

// mapReturned returns the result of op after f has replaced each stored value in it. f also gets the key
// of the operation that wrote the value. A result of the wrong shape stays as it is.
func mapReturned(op histories.Op, result []byte, f func(key, value []byte) []byte) []byte {
	switch op.F {
	case "read", "dequeue":
		return f(op.Key, result)
	case "watch":
		return mapElements(result, func(event []byte) []byte {
			var members map[string]json.RawMessage
			if json.Unmarshal(event, &members) != nil || members["value"] == nil {
				return event
			}
			key := op.Key
			if key == nil { // it watches a prefix
				key = members["key"]
			}
			members["value"] = f(key, members["value"])
			return histories.Encode(members)
		})
	case "poll", "txn":
		return mapElements(result, func(step []byte) []byte {
			part, n := jsontext.Parts(step)
			if n != 3 || string(part[0]) != `"poll"` {
				return step
			}
			return array(part[0], part[1], mapElements(part[2], func(record []byte) []byte {
				if pair, n := jsontext.Parts(record); n == 2 {
					return array(pair[0], f(op.Key, pair[1]))
				}
				return record
			}))
		})
	}
	return result
}

// mapElements returns the JSON array list after f has replaced each element. Any other value stays as it is.
func mapElements(list []byte, f func(element []byte) []byte) []byte {
	var elements [][]byte
	if !jsontext.Elements(list, func(e []byte) { elements = append(elements, f(e)) }) {
		return list
	}
	return array(elements...)
}

func array(elements ...[]byte) []byte {
	return append(append([]byte("["), bytes.Join(elements, []byte(","))...), ']')
}
