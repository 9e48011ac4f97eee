// Package plural writes numbers with their nouns, for messages.
package plural

import "fmt"

// Count returns n with a noun whose plural ends in s: "1 node", "2 nodes".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
