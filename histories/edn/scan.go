package edn

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/jsontext"
)

// This file converts EDN (github.com/edn-format/edn) to JSON, one form at a time. It builds
// no trees. So numbers keep all their digits, maps their order, and errors have a line.
//
//	nil true false         null true false
//	"s" :k :ns/k sym \c    "s" ":k" ":ns/k" "sym" "c"
//	42 42N 0x2a            42
//	1.5 1.5M 1e9           1.5 1.5 1e9
//	1/3 ##Inf              "1/3" "##Inf"
//	[a b] (a b)            [a,b]
//	#{b a}                 [a,b]: sorted, the shortest first; an element twice is an error
//	{:k v, "s" v}          {":k":v,"s":v}
//	{1 v, [1 2] v}         {"1":v,"[1 2]":v}: any other key becomes its text
//	#:ns{:k v}             {":ns/k":v}
//	#inst "…" #uuid "…"    "…"
//	#tag v                 {"#tag":v}, but tags of tuples and map entries are dropped
//
// In values and keys of ops, a colon distinguishes keywords from strings: :k becomes ":k",
// and the string ":k" becomes "::k". Elsewhere in an op, such as in names of fields, :k
// becomes "k".
//
// Names of micro-operations have no colon either: [[:r :x nil]] becomes [["r",":x",null]].
//
// Comments are left out, and forms that #_ discards.

// text is a part of a file in EDN that is being converted to JSON.
type text struct {
	b        []byte
	i        int  // index in b of the next byte to read
	values   bool // e.i is in the value or the key of an op, where keywords keep their colon
	atEnd    bool // a token reaches the end of b, and may continue in the text that follows
	consumed int  // index before which the text is no longer needed; set by next at depth 0
	nested   int  // number of sets and map keys around b[i] that count towards nestMax
}

func (e *text) wrong(want string) error { return jsontext.Wrong(e.b, e.i, want) }

// next skips white space, comments and discarded forms. It returns the first byte of the
// next form (an EDN value), or 0 at the end of the text. depth is the level of nesting at
// the current position: 0 between ops and between the fields of an op, and more within a
// field's value.
func (e *text) next(depth int) (byte, error) {
	for {
		if depth == 0 && !e.atEnd {
			e.consumed = e.i
		}
		if e.i >= len(e.b) {
			return 0, nil
		}
		switch c := e.b[e.i]; {
		case c == ' ' || c == '\n' || c == ',' || c == '\t' || c == '\r' || c == '\f':
			e.i++
		case c == ';':
			if k := bytes.IndexByte(e.b[e.i:], '\n'); k >= 0 {
				e.i += k
			} else {
				e.i, e.atEnd = len(e.b), true
			}
		case c == '#' && e.i+1 < len(e.b) && e.b[e.i+1] == '_':
			at := e.i
			e.i += 2
			if _, err := e.form(nil, depth+1); err != nil {
				if err == jsontext.ErrCut {
					e.i = at // the incomplete form begins here
				}
				return 0, err
			}
		case c == 0:
			return 0, e.wrong("a value")
		default:
			return c, nil
		}
	}
}

// form appends the next form (an EDN value) to dst, as JSON. depth is the nesting depth
// of the form: 1 for the value of an op's field.
func (e *text) form(dst []byte, depth int) ([]byte, error) {
	if depth > jsontext.DepthMax {
		return dst, e.wrong(fmt.Sprintf("at most %d levels of nesting", jsontext.DepthMax))
	}
	c, err := e.next(depth)
	if err != nil {
		return dst, err
	}
	switch c {
	case 0:
		return dst, jsontext.ErrCut
	case '"':
		s, err := e.str()
		if e.values && likeKeyword(s) {
			s = ":" + s
		}
		return jsontext.AppendString(dst, s), err
	case '\\':
		s, err := e.char()
		return jsontext.AppendString(dst, s), err
	case ':':
		k, err := e.keyword()
		return e.appendKeyword(dst, k), err
	case '[':
		return e.seq(dst, ']', depth)
	case '(':
		return e.seq(dst, ')', depth)
	case '{':
		return e.object(dst, "", depth)
	case '#':
		return e.dispatch(dst, depth)
	case ')', ']', '}', '^', '@', '`', '~', '\'':
		return dst, e.wrong("a value")
	}
	return e.atom(dst)
}

func (e *text) seq(dst []byte, closing byte, depth int) ([]byte, error) {
	dst = append(dst, '[')
	e.i++
	for n := 0; ; n++ {
		c, err := e.next(depth)
		if err != nil {
			return dst, err
		}
		if c == closing {
			e.i++
			return append(dst, ']'), nil
		}
		if n > 0 {
			dst = append(dst, ',')
		}
		if n == 0 && c == ':' && depth >= microOpDepth {
			k, err := e.keyword()
			if err != nil {
				return dst, err
			}
			if microOps[k] {
				dst = jsontext.AppendString(dst, k)
			} else {
				dst = e.appendKeyword(dst, k)
			}
			continue
		}
		if dst, err = e.form(dst, depth+1); err != nil {
			return dst, err
		}
	}
}

// microOpDepth is the nesting depth of a micro-operation such as [:r :x nil]. The op has
// depth 0, and its value, the list of micro-operations, has depth 1.
const microOpDepth = 2

// microOps are the names of micro-operations in transactions.
var microOps = map[string]bool{"append": true, "r": true, "w": true, "read": true, "write": true}

// set appends the set at the current position as a sorted JSON array. It fails if an
// element appears twice. depth is the nesting depth of the set: 1 for the value of an
// op's field.
func (e *text) set(dst []byte, depth int) ([]byte, error) {
	var elements [][]byte
	if err := e.nest(); err != nil {
		return dst, err
	}
	defer e.unnest()
	e.i++
	for {
		c, err := e.next(depth)
		if err != nil {
			return dst, err
		}
		if c == '}' {
			break
		}
		raw, err := e.form(nil, depth+1)
		if err != nil {
			return dst, err
		}
		if raw, err = jsontext.Canon(raw); err != nil {
			return dst, err
		}
		elements = append(elements, raw)
	}
	slices.SortFunc(elements, func(a, b []byte) int { return cmp.Or(cmp.Compare(len(a), len(b)), bytes.Compare(a, b)) })
	dst = append(dst, '[')
	for i, raw := range elements {
		if i > 0 {
			if bytes.Equal(raw, elements[i-1]) {
				return dst, fmt.Errorf("the set contains %.80s twice", raw)
			}
			dst = append(dst, ',')
		}
		dst = append(dst, raw...)
	}
	e.i++
	return append(dst, ']'), nil
}

// object appends the map at the current position as a JSON object. ns is the namespace of
// a map such as #:ns{:k 1}, or "". It is added to keys that are keywords without a
// namespace. depth is the nesting depth of the map: 0 for an op, and 1 for the value of
// its field.
func (e *text) object(dst []byte, ns string, depth int) ([]byte, error) {
	dst = append(dst, '{')
	e.i++
	for n := 0; ; n++ {
		c, err := e.next(depth)
		if err != nil {
			return dst, err
		}
		if c == '}' {
			e.i++
			return append(dst, '}'), nil
		}
		if n > 0 {
			dst = append(dst, ',')
		}
		from := len(dst)
		if dst, err = e.key(dst, c, ns, depth); err != nil {
			return dst, err
		}
		if depth == 0 { // the fields of the op itself
			field := string(dst[from:])
			e.values = field == `"value"` || field == `"key"`
		}
		dst = append(dst, ':')
		if c, err = e.next(depth); err == nil && c == '}' {
			err = e.wrong("a value for the last key")
		}
		if err != nil {
			return dst, err
		}
		if dst, err = e.form(dst, depth+1); err != nil {
			return dst, err
		}
		e.values = e.values && depth > 0
	}
}

func (e *text) key(dst []byte, c byte, ns string, depth int) ([]byte, error) {
	if c == ':' {
		k, err := e.keyword()
		if ns != "" && bytes.IndexByte([]byte(k), '/') < 0 {
			k = ns + "/" + k
		}
		return e.appendKeyword(dst, k), err
	}
	if err := e.nest(); err != nil {
		return dst, err
	}
	defer e.unnest()
	from, at := len(dst), e.i
	dst, err := e.form(dst, depth+1)
	if err != nil || dst[from] == '"' {
		return dst, err
	}
	// The key becomes its EDN text. As JSON text, it would be quoted again for each map
	// around it, and double in size each time.
	return jsontext.AppendString(dst[:from], string(e.b[at:e.i])), nil
}

// nestMax is the maximum nesting of sets, and of map keys that are not keywords, such as
// the key [1 2] of {[1 2] 3}. Their content is copied once for each level of nesting.
const nestMax = 32

func (e *text) nest() error {
	if e.nested++; e.nested > nestMax {
		return e.wrong(fmt.Sprintf("at most %d levels of sets, and of keys that are not keywords", nestMax))
	}
	return nil
}

func (e *text) unnest() { e.nested-- }

// dispatch appends the form (an EDN value) at the current position as JSON. The form
// begins with #, like a set or a tag. depth is its nesting depth: 1 for the value of an
// op's field.
func (e *text) dispatch(dst []byte, depth int) ([]byte, error) {
	e.i++
	if e.i >= len(e.b) {
		return dst, jsontext.ErrCut
	}
	switch e.b[e.i] {
	case '{':
		return e.set(dst, depth)
	case '#':
		e.i++
		return jsontext.AppendString(dst, "##"+e.token()), nil
	case ':':
		ns, err := e.keyword()
		if err != nil {
			return dst, err
		}
		if c, err := e.next(depth); err != nil {
			return dst, err
		} else if c != '{' {
			return dst, e.wrong(fmt.Sprintf("a map after the namespace %.80s", ns))
		}
		return e.object(dst, ns, depth)
	}
	at := e.i
	tag := e.token()
	if !isSymbol(tag) {
		e.i = at
		return dst, e.wrong("a tag, a set or an underscore after #")
	}
	if droppedTags[tag] {
		return e.form(dst, depth+1)
	}
	dst = append(jsontext.AppendString(append(dst, '{'), "#"+tag), ':')
	dst, err := e.form(dst, depth+1)
	return append(dst, '}'), err
}

// droppedTags are tags that do not appear in the JSON, because the value after the tag
// says enough.
var droppedTags = map[string]bool{
	"inst": true, "uuid": true, "jepsen.history.Op": true, "jepsen.independent.tuple": true, "jepsen.independent.Tuple": true,
	"jepsen.independent/tuple": true, "clojure.lang.MapEntry": true,
}

func (e *text) keyword() (string, error) {
	e.i++
	at := e.i
	k := e.token()
	if k == "" {
		return "", e.wrong("the name of a keyword")
	}
	if k[0] == ':' {
		e.i = at
		return "", e.wrong("a keyword with one colon")
	}
	return k, nil
}

func (e *text) appendKeyword(dst []byte, k string) []byte {
	if e.values {
		k = ":" + k
	}
	return jsontext.AppendString(dst, k)
}

// Words returns value, which was read from EDN, with keywords as plain words: ":kill"
// becomes "kill". Use it for values that torture itself interprets, such as faults.
func Words(value json.RawMessage) json.RawMessage {
	var out []byte
	for i := 0; i < len(value); {
		if value[i] != '"' {
			out = append(out, value[i])
			i++
			continue
		}
		end, err := jsontext.SkipValue(value, i, 0)
		if err != nil {
			return value
		}
		s := string(jsontext.Unquote(value[i:end]))
		if likeKeyword(s) {
			s = s[1:]
		}
		out, i = jsontext.AppendString(out, s), end
	}
	return out
}

// likeKeyword reports whether the string s looks like a keyword, such as ":x" or "::x".
// In an op's value or key, such a string gets one more colon as JSON, since the keyword
// :x becomes ":x".
func likeKeyword(s string) bool {
	name := strings.TrimLeft(s, ":")
	if name == "" || len(name) == len(s) {
		return false
	}
	e := text{b: []byte(name)}
	return len(e.token()) == len(name)
}

// token returns the text from the current position up to the next white space, bracket,
// quote or semicolon. It moves the position there.
func (e *text) token() string {
	from := e.i
	for e.i < len(e.b) {
		switch e.b[e.i] {
		case ' ', '\n', ',', '\t', '\r', '\f', '(', ')', '[', ']', '{', '}', '"', ';', '\\', 0:
			return string(e.b[from:e.i])
		}
		e.i++
	}
	e.atEnd = true
	return string(e.b[from:e.i])
}

// isSymbol reports whether s is accepted as a symbol. It is lenient, since Jepsen prints
// names of Java classes.
func isSymbol(s string) bool {
	return s != "" && (s[0] < '0' || s[0] > '9') && s[0] != '#' && s[0] != ':'
}

// atom appends the number or symbol at the current position as JSON.
func (e *text) atom(dst []byte) ([]byte, error) {
	at := e.i
	t := e.token()
	if t == "" {
		return dst, e.wrong("a value")
	}
	switch t {
	case "nil":
		return append(dst, "null"...), nil
	case "true", "false":
		return append(dst, t...), nil
	}
	digits := t
	if t[0] == '-' || t[0] == '+' {
		digits = t[1:]
	}
	if digits == "" || digits[0] < '0' || digits[0] > '9' {
		return jsontext.AppendString(dst, t), nil
	}
	n, ok := appendJSONNumber(dst, t)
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
func (e *text) str() (string, error) {
	var s []byte
	for e.i++; e.i < len(e.b); e.i++ {
		switch c := e.b[e.i]; c {
		case '"':
			e.i++
			return string(s), nil
		case '\\':
			e.i++
			var err error
			if s, err = e.escape(s); err != nil {
				return "", err
			}
		default:
			s = append(s, c)
		}
	}
	return "", jsontext.ErrCut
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
