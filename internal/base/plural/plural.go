// Package plural writes numbers with their nouns, and lists of words, for messages.
package plural

import (
	"fmt"
	"strconv"
	"strings"
)

// Count returns n with a noun whose plural ends in s: "1 node", "2 nodes".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Number returns n with commas between its groups of digits: "1,240".
func Number(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// List returns items as a phrase, with a conjunction before the last: "a", "a or b", "a, b and c".
func List(items []string, conjunction string) string {
	last := len(items) - 1
	if last < 1 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " " + conjunction + " " + items[last]
}

// Bytes returns a size such as "2460 kB" or "13.5 MB".
func Bytes(n int64) string {
	switch {
	case n < 10_000_000:
		return fmt.Sprintf("%d kB", (n+999)/1000)
	case n < 10_000_000_000:
		return fmt.Sprintf("%.1f MB", float64(n)/1e6)
	case n < 10_000_000_000_000:
		return fmt.Sprintf("%.1f GB", float64(n)/1e9)
	}
	return fmt.Sprintf("%.1f TB", float64(n)/1e12)
}
