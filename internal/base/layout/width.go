// Package layout fits the text of results to a terminal. It breaks lines between words, and never
// within a command that the user may copy.
package layout

import (
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/torture-harness/torture/internal/base/ansi"
)

// Columns returns the number of columns that a terminal needs for r: 0 for a
// combining character, 2 for a wide one such as 分, else 1.
func Columns(r rune) int { return widths.RuneWidth(r) }

// widths ignores the locale, so that a text has the same layout on each machine.
var widths = &runewidth.Condition{StrictEmojiNeutral: true}

// Width returns the number of columns that a terminal needs for s, which may have colours.
func Width(s string) (columns int) {
	for _, r := range colourless(s) {
		columns += Columns(r)
	}
	return columns
}

func colourless(s string) string {
	if !strings.Contains(s, "\x1b") {
		return s
	}
	return string(ansi.Strip([]byte(s)))
}
