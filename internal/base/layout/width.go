// Package layout fits the text of results to a terminal. It breaks lines between words, and never
// within a command that the user may copy.
package layout

import (
	"strings"
	"unicode"

	"github.com/torture-harness/torture/internal/base/ansi"
)

// Columns returns the number of columns that a terminal needs for r: 0 for a
// combining character, 2 for a wide one such as 分, else 1.
func Columns(r rune) int {
	switch {
	case unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf):
		return 0
	case unicode.In(r, unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana),
		0x3000 <= r && r <= 0x303e, 0xff01 <= r && r <= 0xff60, 0x1f300 <= r && r <= 0x1faff: // punctuation, full width, pictures
		return 2
	}
	return 1
}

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
