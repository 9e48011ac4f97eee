// Package filechecktest has a history for the tests of filecheck and of the command check.
package filechecktest

import (
	"fmt"
	"strings"
)

// StaleReads returns a history of registers as JSON Lines, in which each key has a stale read.
// With tuples, the keys are in the values.
func StaleReads(keys int, tuples bool) string {
	var b strings.Builder
	for key := range keys {
		for _, op := range [][3]string{{"invoke", "write", "1"}, {"ok", "write", "1"}, {"invoke", "write", "2"}, {"ok", "write", "2"}, {"invoke", "read", "null"}, {"ok", "read", "1"}} {
			value := fmt.Sprintf(`%s,"key":%d`, op[2], key)
			if tuples {
				value = fmt.Sprintf("[%d,%s]", key, op[2])
			}
			fmt.Fprintf(&b, `{"process":%d,"type":%q,"f":%q,"value":%s}`+"\n", key%5, op[0], op[1], value)
		}
	}
	return b.String()
}
