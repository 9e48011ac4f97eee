package layout

import (
	"fmt"
	"slices"
	"strings"
)

// Abridge returns the phrases of a list as s shows them. Unless s is nil or Verbose, a list of more than two
// rows keeps only its first phrase, followed by the number of the others.
func (s *Screen) Abridge(phrases []string) []string {
	const rows = 2
	if s == nil || s.Verbose || len(phrases) < 3 || Width(strings.Join(phrases, "; ")) <= rows*(s.Width-LabelWidth) {
		return phrases
	}
	return append(slices.Clip(phrases[:1]), fmt.Sprintf("and %d more (--verbose)", len(phrases)-1))
}
