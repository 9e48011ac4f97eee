package crashlog

import (
	"regexp"
	"slices"
	"strings"
)

// variable matches a part of a message that differs between runs: a number with its separators, an address or a hash.
var variable = regexp.MustCompile(`\b(?:0x)?[0-9a-fA-F]*[0-9][0-9a-fA-F]*(?:[-:.,/T][0-9a-fA-F]+)*Z?\b|[0-9]+`)

// detailMax limits the length of the message in a name, in characters.
const detailMax = 100

// generalized returns a message with N in place of each number.
func generalized(message string) string {
	return clip(strings.Join(strings.Fields(variable.ReplaceAllString(message, "N")), " "), detailMax)
}

// clip returns the first n characters of s.
func clip(s string, n int) string {
	characters := []rune(s)
	return strings.TrimSpace(string(characters[:min(len(characters), n)]))
}

// withoutBrackets returns s without the brackets of one kind, and without their content.
func withoutBrackets(s string, opening, closing rune) string {
	depth := 0
	return strings.Map(func(r rune) rune {
		switch {
		case r == opening:
			depth++
		case r == closing && depth > 0:
			depth--
		case depth == 0:
			return r
		}
		return -1
	}, s)
}

// lineAt returns lines[i], or "" if there is no such line.
func lineAt(lines []string, i int) string {
	if i < 0 || i >= len(lines) {
		return ""
	}
	return lines[i]
}

// containsAny reports whether s contains one of the parts. It spares most lines a regular expression.
func containsAny(s string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s, part) })
}
