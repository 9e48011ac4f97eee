// Package shell quotes the words of commands that torture prints, so that the user can paste them.
package shell

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Word returns s as one word of a shell command. If s has characters that a terminal cannot show,
// the word has the form $'…' of bash, zsh and POSIX.1-2024, with an escape for each of their bytes.
func Word(s string) string {
	special := func(r rune) bool {
		return !(r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r)) || strings.ContainsRune("-_./,:=+@", r))
	}
	switch {
	case s != "" && !strings.ContainsFunc(s, special):
		return s
	case utf8.ValidString(s) && !strings.ContainsFunc(s, unprintable):
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	word := []byte("$'")
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == '\\' || r == '\'':
			word = append(word, '\\', s[0])
		case r == utf8.RuneError || unprintable(r):
			for _, b := range []byte(s[:size]) {
				word = fmt.Appendf(word, `\%03o`, b) // unlike \x, an octal escape cannot swallow the next digit
			}
		default:
			word = append(word, s[:size]...)
		}
		s = s[size:]
	}
	return string(word) + "'"
}

func unprintable(r rune) bool { return !unicode.IsPrint(r) }

// plainWords matches a line of words as Word and Assignments write them, in which secrets may be masked.
var plainWords = regexp.MustCompile(`^(?:[-\w./,:=+@* ]|\\'|'[^'\pC]*'|\$'(?:[^'\\\pC]|\\[^\pC])*')*$`)

// Simple returns a command line from a file as one simple command, in which a shell substitutes and redirects nothing.
// A line of Words stays as it is.
func Simple(line string) string {
	if plainWords.MatchString(line) {
		return line
	}
	words := strings.Fields(line)
	for i, word := range words {
		words[i] = Word(word)
	}
	return strings.Join(words, " ")
}

// Path returns the path of a file as a Word that no command takes for a flag. "-" stays as it is,
// since it stands for standard input.
func Path(path string) string {
	if strings.HasPrefix(path, "-") && path != "-" {
		path = "./" + path
	}
	return Word(path)
}
