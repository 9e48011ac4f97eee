package crashlog

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// variable matches a part of a message that differs between runs: a duration, a number with its separators, or an address.
	variable = regexp.MustCompile(`\b(?:\d+(?:\.\d+)?(?:[nuµm]?s|[mh]))+\b|\b(?:0x)?[0-9a-fA-F]*[0-9][0-9a-fA-F]*(?:[-:.,/T][0-9a-fA-F]+)*Z?\b|[0-9]+`)
	longWord = regexp.MustCompile(`[0-9A-Za-z]{8,}`)
	// generated matches a long word that is a hash or a random name. A word such as segment12 is neither.
	generated = regexp.MustCompile(`^[0-9a-fA-F]+$|\d[A-Za-z]+\d`)
)

// detailMax limits the length of the message in a name, in characters.
const detailMax = 100

// generalized returns a message with N in place of each number, duration and generated name.
func generalized(message string) string {
	message = longWord.ReplaceAllStringFunc(message, func(word string) string {
		if generated.MatchString(word) {
			return "0" // it may be a part of a longer number, such as a UUID
		}
		return word
	})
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

// isIndented reports whether a line begins with a space or a tab, as the later lines of a trace do.
func isIndented(line string) bool {
	return strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t")
}
