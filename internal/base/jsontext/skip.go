// Package jsontext reads and writes JSON text without decoding it. Histories have millions
// of values, so most functions allocate nothing. It imports no other package of torture.
package jsontext

import (
	"errors"
	"fmt"
)

// This file finds the ends of JSON values (RFC 8259) without decoding them. The functions
// take a text and the index of a value's first byte, and return the index after its last
// byte.

// DepthMax is the maximum nesting of arrays and objects, the same as in encoding/json.
const DepthMax = 10000

// ErrCut is the error for a text that ends in the middle of a value. A file may end so
// because its writer was killed.
var ErrCut = errors.New("the record is cut off")

// SyntaxError reports an unexpected byte, and the text that would be valid there.
type SyntaxError struct {
	At   int // index of the byte
	Got  byte
	Want string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("column %d: got %q, want %s", e.At+1, e.Got, e.Want)
}

// Wrong returns a *SyntaxError for the byte b[i]. want says what would be valid there. If b
// ends before i, it returns ErrCut.
func Wrong(b []byte, i int, want string) error {
	if i >= len(b) {
		return ErrCut
	}
	return &SyntaxError{i, b[i], want}
}

// SkipSpace returns the index of the first byte from b[i] on that is not white space.
func SkipSpace(b []byte, i int) int {
	for i < len(b) && b[i] <= ' ' && (b[i] == ' ' || b[i] == '\t' || b[i] == '\r' || b[i] == '\n') {
		i++
	}
	return i
}

// SkipValue returns the index after the JSON value at b[i]. depth is the number of arrays
// and objects around it. If the text ends within the value, the error is ErrCut.
func SkipValue(b []byte, i, depth int) (int, error) {
	if i >= len(b) {
		return i, ErrCut
	}
	switch c := b[i]; c {
	case '"':
		return skipString(b, i)
	case '{':
		return skipObject(b, i, depth)
	case '[':
		return skipArray(b, i, depth)
	case 't':
		return skipWord(b, i, "true")
	case 'f':
		return skipWord(b, i, "false")
	case 'n':
		return skipWord(b, i, "null")
	case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
		return SkipNumber(b, i)
	}
	return i, Wrong(b, i, "a JSON value")
}

func skipWord(b []byte, i int, word string) (int, error) {
	for k := range len(word) {
		if i+k >= len(b) {
			return i, ErrCut
		}
		if b[i+k] != word[k] {
			return i, Wrong(b, i+k, word)
		}
	}
	return i + len(word), nil
}

// SkipNumber returns the index after the JSON number at b[i].
func SkipNumber(b []byte, i int) (int, error) {
	if b[i] == '-' {
		i++
	}
	switch {
	case i < len(b) && b[i] == '0':
		i++
	case i < len(b) && '1' <= b[i] && b[i] <= '9':
		i = SkipDigits(b, i)
	default:
		return i, Wrong(b, i, "a digit")
	}
	if i < len(b) && b[i] == '.' {
		from := i + 1
		if i = SkipDigits(b, from); i == from {
			return i, Wrong(b, i, "a digit")
		}
	}
	if i < len(b) && (b[i] == 'e' || b[i] == 'E') {
		if i++; i < len(b) && (b[i] == '+' || b[i] == '-') {
			i++
		}
		from := i
		if i = SkipDigits(b, from); i == from {
			return i, Wrong(b, i, "a digit")
		}
	}
	return i, nil
}

// SkipDigits returns the index after the digits at b[i], or i if there are none.
func SkipDigits(b []byte, i int) int {
	for i < len(b) && b[i]-'0' <= 9 {
		i++
	}
	return i
}

func skipString(b []byte, i int) (int, error) {
	for i++; i < len(b); i++ {
		c := b[i]
		if !special[c] {
			continue
		}
		if c == '"' {
			return i + 1, nil
		}
		if c != '\\' {
			return i, Wrong(b, i, "control characters to be escaped")
		}
		var err error
		if i, err = skipEscape(b, i+1); err != nil {
			return i, err
		}
	}
	return i, ErrCut
}

// special reports for each byte whether it is invalid or has a special meaning in a JSON
// string.
var special = func() (t [256]bool) {
	for c := range 0x20 {
		t[c] = true
	}
	t['"'], t['\\'] = true, true
	return t
}()

// skipEscape returns the index of the last byte of an escape sequence. b[i] is the byte
// after its backslash.
func skipEscape(b []byte, i int) (int, error) {
	if i >= len(b) {
		return i, ErrCut
	}
	switch b[i] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return i, nil
	case 'u':
		for k := i + 1; k <= i+4; k++ {
			if k >= len(b) {
				return k, ErrCut
			}
			if c := b[k] | 0x20; (b[k] < '0' || b[k] > '9') && (c < 'a' || c > 'f') {
				return k, Wrong(b, k, "a hexadecimal digit")
			}
		}
		return i + 4, nil
	}
	return i, Wrong(b, i, `one of "\/bfnrtu`)
}

func skipArray(b []byte, i, depth int) (int, error) {
	if depth >= DepthMax {
		return i, Wrong(b, i, fmt.Sprintf("at most %d levels of nesting", DepthMax))
	}
	if i = SkipSpace(b, i+1); i < len(b) && b[i] == ']' {
		return i + 1, nil
	}
	for {
		if end := SkipDigits(b, i); end > i && end < len(b) && b[end] == ',' && b[i] != '0' {
			i = SkipSpace(b, end+1) // long arrays mostly hold natural numbers
			continue
		}
		var err error
		if i, err = SkipValue(b, i, depth+1); err != nil {
			return i, err
		}
		if i < len(b) && b[i] == ',' {
			i = SkipSpace(b, i+1)
			continue
		}
		switch i = SkipSpace(b, i); {
		case i < len(b) && b[i] == ',':
			i = SkipSpace(b, i+1)
		case i < len(b) && b[i] == ']':
			return i + 1, nil
		default:
			return i, Wrong(b, i, "a comma or ]")
		}
	}
}

func skipObject(b []byte, i, depth int) (int, error) {
	if depth >= DepthMax {
		return i, Wrong(b, i, fmt.Sprintf("at most %d levels of nesting", DepthMax))
	}
	more := true
	for i, more = SkipBrace(b, i); more; {
		_, from, err := SkipName(b, i)
		if err != nil {
			return from, err
		}
		if i, err = SkipValue(b, from, depth+1); err != nil {
			return i, err
		}
		if i, more, err = SkipComma(b, i); err != nil {
			return i, err
		}
	}
	return i, nil
}

// SkipBrace skips the opening brace of the object at b[i]. If the object is empty, more is
// false, and after is the index after the closing brace. Else after is the index of the
// first member.
func SkipBrace(b []byte, i int) (after int, more bool) {
	if i = SkipSpace(b, i+1); i < len(b) && b[i] == '}' {
		return i + 1, false
	}
	return i, true
}

// SkipName skips the name and the colon of the object member at b[i]. nameEnd is the index
// after the name's closing quote, and value the index of the member's value.
func SkipName(b []byte, i int) (nameEnd, value int, err error) {
	if i >= len(b) || b[i] != '"' {
		return i, i, Wrong(b, i, "a field's name in quotes")
	}
	if nameEnd, err = skipString(b, i); err != nil {
		return nameEnd, nameEnd, err
	}
	i = nameEnd
	if i >= len(b) || b[i] != ':' {
		if i = SkipSpace(b, i); i >= len(b) || b[i] != ':' {
			return i, i, Wrong(b, i, "a colon")
		}
	}
	return nameEnd, SkipSpace(b, i+1), nil
}

// SkipComma skips the comma or closing brace after an object member that ends at b[i].
// more reports whether another member follows. If so, after is the index of that member,
// otherwise the index after the brace.
func SkipComma(b []byte, i int) (after int, more bool, err error) {
	i = SkipSpace(b, i)
	switch {
	case i < len(b) && b[i] == ',':
		return SkipSpace(b, i+1), true, nil
	case i < len(b) && b[i] == '}':
		return i + 1, false, nil
	}
	return i, false, Wrong(b, i, "a comma or }")
}

// Valid reports whether raw is exactly one JSON value.
func Valid(raw []byte) bool { return validate(raw) == nil }

func validate(raw []byte) error {
	i, err := SkipValue(raw, SkipSpace(raw, 0), 0)
	if i = SkipSpace(raw, i); err == nil && i < len(raw) {
		return Wrong(raw, i, "the end of the value")
	}
	return err
}
