package kinds

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Keys returns the distinct keys that an invocation names, as JSON: its own key, those of its steps, or the accounts of a
// transfer. With written, it leaves out the steps that only read.
func Keys(f string, key, value []byte, written bool) []string {
	keys := []string{string(key)}
	switch {
	case key != nil:
	case f == "transfer":
		keys = []string{string(jsontext.Field(value, "from")), string(jsontext.Field(value, "to"))}
	case bytes.HasPrefix(value, []byte("[[")):
		jsontext.Elements(value, func(step []byte) {
			if part, n := jsontext.Parts(step); n > 1 && !(written && ReadOnly(f, step)) {
				keys = append(keys, string(part[1]))
			}
		})
	}
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return key == "" })
}

// Pairs returns a name, such as "3 and 4", for each two neighbors among the keys that an invocation writes. A write that
// spans two shards may fail although each of them serves, and then has such a pair. So may the transfers in one direction.
func Pairs(f string, key, value []byte) (pairs []string) {
	keys := Keys(f, key, value, true)
	if f == "transfer" && len(keys) > 0 && keys[0] != string(jsontext.Field(value, "from")) {
		slices.Reverse(keys)
	}
	for i := 1; i < len(keys); i++ {
		pairs = append(pairs, keys[i-1]+" and "+keys[i])
	}
	return pairs
}

// Parts returns the Keys of an invocation, its Pairs, and a further name for each key that it both reads and writes.
func Parts(f string, key, value []byte, written bool) []string {
	parts := append(Keys(f, key, value, written), Pairs(f, key, value)...)
	if key == nil && bytes.HasPrefix(value, []byte("[[")) {
		writtenKeys := Keys(f, key, value, true)
		jsontext.Elements(value, func(step []byte) {
			part, _ := jsontext.Parts(step)
			name := string(part[1]) + " read and written"
			if ReadOnly(f, step) && slices.Contains(writtenKeys, string(part[1])) && !slices.Contains(parts, name) {
				parts = append(parts, name)
			}
		})
	}
	return parts
}

// WithKey returns the key and the value of a write that goes to another key, which is JSON. The write must have a key of
// its own, or be a transaction of one step.
func WithKey(key, value []byte, other string) (newKey, newValue []byte) {
	if key != nil {
		return []byte(other), value
	}
	steps, _ := jsontext.Parts(value)
	step, _ := jsontext.Parts(steps[0])
	return nil, fmt.Appendf(nil, "[[%s,%s,%s]]", step[0], other, step[2])
}
