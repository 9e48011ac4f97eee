package report

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// keySize is the largest size of a transaction's key in the explorer, in bytes.
const keySize = 200

// transactionKeys returns the keys of the micro-operations in a call's request and result, each once, sorted,
// and separated by tabs. The explorer cannot take them from its values, which are shortened.
func transactionKeys(request, result json.RawMessage) string {
	var keys []string
	add := func(microOp []byte) {
		part, n := jsontext.Parts(microOp)
		switch f := bytes.Trim(part[0], `":`); string(f) {
		case "r", "w", "append", "send":
			if n == 3 {
				keys = append(keys, value(part[1], keySize))
			}
		case "poll": // its result has the messages of each key
			jsontext.Members(part[1], func(key, _ []byte) bool {
				keys = append(keys, Plain(string(key), keySize))
				return true
			})
		}
	}
	for _, list := range []json.RawMessage{request, result} {
		if bytes.Contains(list[:min(len(list), 20)], []byte(`"`)) { // skips long lists of numbers
			jsontext.Elements(list, add)
		}
	}
	slices.Sort(keys)
	return strings.Join(slices.Compact(keys), "\t")
}
