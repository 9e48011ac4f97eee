package edn

import (
	"bytes"
	"fmt"
	"math/big"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// This file converts the forms that contain no others: numbers, symbols, strings and
// characters.

// token returns the text from the current position up to the next white space, bracket,
// quote or semicolon. It moves the position there.
func (e *text) token() []byte {
	b, from := e.b, e.i
	i := from
	for i < len(b) && !endsToken[b[i]] {
		i++
	}
	if e.i = i; i == len(b) {
		e.atEnd = true
	}
	return b[from:i]
}

var endsToken = func() (t [256]bool) {
	for _, c := range []byte(" \n,\t\r\f()[]{}\";\\\x00") {
		t[c] = true
	}
	return t
}()

// isSymbol reports whether s is accepted as a symbol. It is lenient, since Jepsen prints
// names of Java classes.
func isSymbol(s []byte) bool {
	return len(s) > 0 && (s[0] < '0' || s[0] > '9') && s[0] != '#' && s[0] != ':'
}

// atom appends the number or symbol at the current position as JSON.
func (e *text) atom(dst []byte) ([]byte, error) {
	at := e.i
	if _, end := jsontext.Natural(e.b, at); end > at && end < len(e.b) && endsToken[e.b[end]] {
		e.i = end
		return append(dst, e.b[at:end]...), nil
	}
	t := e.token()
	switch string(t) {
	case "":
		return dst, e.wrong("a value")
	case "nil":
		return append(dst, "null"...), nil
	case "true", "false":
		return append(dst, t...), nil
	}
	digits := t
	if t[0] == '-' || t[0] == '+' {
		digits = t[1:]
	}
	if len(digits) == 0 || digits[0] < '0' || digits[0] > '9' {
		return jsontext.AppendString(dst, t), nil
	}
	n, ok := appendJSONNumber(dst, string(t))
	if !ok {
		e.i = at
		return dst, e.wrong(fmt.Sprintf("a valid number, not %.80s", t))
	}
	return n, nil
}

// appendJSONNumber appends the EDN number t as JSON. It returns false if t is not a valid
// number.
func appendJSONNumber(dst []byte, t string) ([]byte, bool) {
	if t[0] == '+' {
		t = t[1:]
	}
	if len(t) > 2 && (t[:2] == "0x" || t[:2] == "0X") || len(t) > 3 && (t[:3] == "-0x" || t[:3] == "-0X") {
		n, ok := new(big.Int).SetString(t[:min(len(t), hexMax)], 0)
		if !ok || len(t) > hexMax {
			return dst, false
		}
		return n.Append(dst, 10), true
	}
	body := t
	if last := t[len(t)-1]; last == 'N' || last == 'M' {
		body = t[:len(t)-1]
		if end, ok := skipInt(body); last == 'N' && (!ok || end != len(body)) {
			return dst, false
		}
	}
	end, ok := skipInt(body)
	switch {
	case !ok:
		return dst, false
	case end < len(body) && body[end] == '/' && body == t:
		if end+1 < len(body) && jsontext.SkipDigits([]byte(body), end+1) == len(body) {
			return jsontext.AppendString(dst, body), true
		}
		return dst, false
	case end == len(body)-1 && body[end] == '.':
		return append(append(dst, body...), '0'), true
	}
	if end, err := jsontext.SkipNumber([]byte(body), 0); err != nil || end != len(body) {
		return dst, false
	}
	return append(dst, body...), true
}

// hexMax is the maximum length of a hexadecimal number. Converting a longer one to decimal
// takes too long.
const hexMax = 10000

// skipInt returns the index after the integer at the beginning of s. ok is false if there
// is none.
func skipInt(s string) (end int, ok bool) {
	i := 0
	if i < len(s) && s[i] == '-' {
		i++
	}
	end = jsontext.SkipDigits([]byte(s), i)
	if end == i || s[i] == '0' && end > i+1 {
		return end, false
	}
	return end, true
}

// str returns the content of the string literal at the current position, and moves the
// position behind it.
func (e *text) str() ([]byte, error) {
	var s []byte // nil until there is an escape
	from := e.i + 1
	for e.i++; e.i < len(e.b); e.i++ {
		switch e.b[e.i] {
		case '"':
			rest := e.b[from:e.i]
			if e.i++; s == nil {
				return rest, nil
			}
			return append(s, rest...), nil
		case '\\':
			s = append(s, e.b[from:e.i]...)
			e.i++
			var err error
			if s, err = e.escape(s); err != nil {
				return nil, err
			}
			from = e.i + 1
		}
	}
	return nil, jsontext.ErrCut
}

// escape decodes the escape sequence whose backslash is before the current position, and
// appends the character to s. It moves the position to the last byte of the sequence.
func (e *text) escape(s []byte) ([]byte, error) {
	if e.i >= len(e.b) {
		return s, jsontext.ErrCut
	}
	switch c := e.b[e.i]; c {
	case '"', '\\':
		return append(s, c), nil
	case 'n':
		return append(s, '\n'), nil
	case 't':
		return append(s, '\t'), nil
	case 'r':
		return append(s, '\r'), nil
	case 'b':
		return append(s, '\b'), nil
	case 'f':
		return append(s, '\f'), nil
	case 'u':
		r, err := e.hex4()
		if err != nil {
			return s, err
		}
		if utf16.IsSurrogate(r) && bytes.HasPrefix(e.b[e.i+1:], []byte(`\u`)) {
			at := e.i
			e.i += 2
			low, err := e.hex4()
			if err != nil {
				return s, err
			}
			if both := utf16.DecodeRune(r, low); both != utf8.RuneError {
				return utf8.AppendRune(s, both), nil
			}
			e.i = at
		}
		return utf8.AppendRune(s, r), nil // U+FFFD for half a surrogate pair
	}
	return s, e.wrong(`one of "\bfnrtu`)
}

// hex4 reads the four hexadecimal digits after the u at the current position. It moves
// the position to the last digit.
func (e *text) hex4() (r rune, err error) {
	for range 4 {
		e.i++
		if e.i >= len(e.b) {
			return 0, jsontext.ErrCut
		}
		d := bytes.IndexByte([]byte("0123456789abcdef"), e.b[e.i]|0x20)
		if d < 0 || d < 10 && (e.b[e.i] < '0' || e.b[e.i] > '9') {
			return 0, e.wrong("a hexadecimal digit")
		}
		r = r<<4 | rune(d)
	}
	return r, nil
}

var namedChars = map[string]string{
	"newline": "\n", "space": " ", "tab": "\t", "return": "\r", "backspace": "\b", "formfeed": "\f",
}

// char returns the character that the literal at the current position stands for, such as
// \a or \newline. The first byte after the backslash always belongs to the literal, even
// a bracket.
func (e *text) char() (string, error) {
	at := e.i
	e.i++
	_, size := utf8.DecodeRune(e.b[e.i:])
	if size == 0 {
		return "", jsontext.ErrCut
	}
	first := e.i
	e.i += size
	e.token()
	t := string(e.b[first:e.i])
	if len(t) == size {
		return t, nil
	}
	if s, ok := namedChars[t]; ok {
		return s, nil
	}
	if t[0] == 'u' && len(t) == 5 {
		h := text{b: []byte(t)}
		if r, err := h.hex4(); err == nil {
			return string(r), nil
		}
	}
	e.i = at
	return "", e.wrong(fmt.Sprintf(`a character such as \a, \newline or \u0061, not \%.80s`, t))
}
