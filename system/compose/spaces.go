package compose

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

var (
	// indentingTab matches a line up to a tab in its indentation, or after the dash of an item.
	indentingTab = regexp.MustCompile(`(?m)^[ -]*\t`)
	// wideSpace matches a line up to a character that looks like a space or like nothing. Quotes and
	// comments may have one.
	wideSpace = regexp.MustCompile(`(?m)^(?:[^#"'\n]|"[^"\n]*"|'[^'\n]*')*?[\x{a0}\x{2000}-\x{200b}\x{202f}\x{3000}\x{feff}]`)
)

// noteFalseSpace adds to r.falseSpaces the first character of a file that seems to stand for a
// space. YAML takes a no-break space for a letter, so the mistake that it causes may be of any kind.
// A text may also have one on purpose, so Load names it only beside a mistake.
func (r *reader) noteFalseSpace(path, text string) {
	at := indentingTab.FindStringIndex(text)
	if at == nil || yaml.Unmarshal([]byte(text), new(yaml.Node)) == nil { // a block of text may have tabs
		at = wideSpace.FindStringIndex(text)
	}
	if at == nil || !r.first("false space in "+path) {
		return
	}
	before := text[at[0]:at[1]]
	c, _ := utf8.DecodeLastRuneInString(before)
	r.falseSpaces = errors.Join(r.falseSpaces, fmt.Errorf("%s:%d: YAML takes no tab or no-break space for a space. Replace the character %U in column %d",
		path, 1+strings.Count(text[:at[0]], "\n"), c, utf8.RuneCountInString(before)))
}
