package edn

import (
	"bytes"
	"fmt"

	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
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
	skipMax  int  // between ops: maximum length of a comment or a discarded form. Else 0
	lists    *scan.ListPool
}

func (e *text) wrong(want string) error { return jsontext.Wrong(e.b, e.i, want) }

// next skips white space, comments and discarded forms. It returns the first byte of the
// next form (an EDN value), or 0 at the end of the text. depth is the level of nesting at
// the current position: 0 between ops and between the fields of an op, and more within a
// field's value.
func (e *text) next(depth int) (byte, error) {
	b, i := e.b, e.i
	for i < len(b) && (b[i] == ' ' || b[i] == ',') {
		i++
	}
	if e.i = i; i < len(b) && b[i] > '#' && b[i] != ';' { // the usual case
		if depth == 0 && !e.atEnd {
			e.consumed = i
		}
		return b[i], nil
	}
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
		case c == ';' || c == '#' && e.i+1 < len(e.b) && e.b[e.i+1] == '_':
			at := e.i
			err := e.ignore(depth)
			if depth == 0 && e.skipMax > 0 && e.i-at > e.skipMax {
				e.i, err = at, scan.Fits(e.i-at, e.skipMax)
			}
			if err == jsontext.ErrCut {
				e.i = at // the incomplete form begins here
			}
			if err != nil {
				return 0, err
			}
		case c == 0:
			return 0, e.wrong("a value")
		default:
			return c, nil
		}
	}
}

// ignore skips the comment or the discarded form at the current position.
func (e *text) ignore(depth int) error {
	if e.b[e.i] == '#' {
		e.i += 2
		_, err := e.form(nil, depth+1)
		return err
	}
	if k := bytes.IndexByte(e.b[e.i:], '\n'); k >= 0 {
		e.i += k
	} else {
		e.i, e.atEnd = len(e.b), true
	}
	return nil
}

// form appends the next form (an EDN value) to dst, as JSON. depth is the nesting depth
// of the form: 1 for the value of an op's field.
func (e *text) form(dst []byte, depth int) ([]byte, error) {
	if depth > jsontext.DepthMax { // before next, which recurses for discarded forms
		return dst, e.tooDeep()
	}
	c, err := e.next(depth)
	if err != nil {
		return dst, err
	}
	return e.formAt(dst, c, depth)
}

func (e *text) tooDeep() error {
	return e.wrong(fmt.Sprintf("at most %d levels of nesting", jsontext.DepthMax))
}

// formAt is like form, if the form is known to begin at the current position, with c.
func (e *text) formAt(dst []byte, c byte, depth int) ([]byte, error) {
	if depth > jsontext.DepthMax {
		return dst, e.tooDeep()
	}
	switch c {
	case 0:
		return dst, jsontext.ErrCut
	case '"':
		s, err := e.str()
		if e.values && len(s) > 0 && s[0] == ':' && likeKeyword(string(s)) {
			s = append([]byte(":"), s...)
		}
		return jsontext.AppendString(dst, s), err
	case '\\':
		s, err := e.char()
		return jsontext.AppendString(dst, []byte(s)), err
	case ':':
		return e.word(dst, false)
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
			e.values = string(dst[from:]) == `"value"` || string(dst[from:]) == `"key"`
		}
		dst = append(dst, ':')
		if c, err = e.next(depth); err == nil && c == '}' {
			err = e.wrong("a value for the last key")
		}
		if err != nil {
			return dst, err
		}
		if dst, err = e.formAt(dst, c, depth+1); err != nil {
			return dst, err
		}
		e.values = e.values && depth > 0
	}
}

func (e *text) key(dst []byte, c byte, ns string, depth int) ([]byte, error) {
	if c == ':' && ns == "" {
		return e.word(dst, false)
	}
	if c == ':' {
		k, err := e.keyword()
		if bytes.IndexByte(k, '/') < 0 {
			k = append([]byte(ns+"/"), k...)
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
	return jsontext.AppendString(dst[:from], e.b[at:e.i]), nil
}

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
		return jsontext.AppendString(dst, "##"+string(e.token())), nil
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
		return e.object(dst, string(ns), depth)
	}
	at := e.i
	tag := e.token()
	if !isSymbol(tag) {
		e.i = at
		return dst, e.wrong("a tag, a set or an underscore after #")
	}
	if droppedTags[string(tag)] {
		return e.form(dst, depth+1)
	}
	dst = append(jsontext.AppendString(append(dst, '{'), "#"+string(tag)), ':')
	dst, err := e.form(dst, depth+1)
	return append(dst, '}'), err
}

// droppedTags are tags that do not appear in the JSON, because the value after the tag
// says enough.
var droppedTags = map[string]bool{
	"inst": true, "uuid": true, "jepsen.history.Op": true, "jepsen.independent.tuple": true, "jepsen.independent.Tuple": true,
	"jepsen.independent/tuple": true, "clojure.lang.MapEntry": true,
}
