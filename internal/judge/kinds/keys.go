package kinds

import (
	"bytes"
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
