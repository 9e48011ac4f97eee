package edn

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// keyword returns the name of the keyword at the current position, without its colon.
func (e *text) keyword() ([]byte, error) {
	e.i++
	at := e.i
	k := e.token()
	if len(k) == 0 {
		return nil, e.wrong("the name of a keyword")
	}
	if k[0] == ':' {
		e.i = at
		return nil, e.wrong("a keyword with one colon")
	}
	return k, nil
}

// plainKeyword is like keyword, for one whose name needs no escapes in JSON. At any other text
// it returns nil, and does not move the position.
func (e *text) plainKeyword() []byte {
	b, from := e.b, e.i+1
	i := from
	for i < len(b) && plainInName[b[i]] {
		i++
	}
	if i == from || i == len(b) || !endsToken[b[i]] {
		return nil
	}
	e.i = i
	return b[from:i]
}

var plainInName = func() (t [256]bool) {
	for c := '!'; c <= '~'; c++ {
		t[c] = !endsToken[c] && c != ':'
	}
	return t
}()

// word appends the keyword at the current position. If mop is true, it may be the name of a
// micro-operation.
func (e *text) word(dst []byte, mop bool) ([]byte, error) {
	k := e.plainKeyword()
	if k == nil {
		k, err := e.keyword()
		return e.appendKeyword(dst, k), err
	}
	if dst = append(dst, '"'); e.values && !(mop && isMicroOp(string(k))) {
		dst = append(dst, ':')
	}
	return append(append(dst, k...), '"'), nil
}

func (e *text) appendKeyword(dst, k []byte) []byte {
	if !e.values {
		return jsontext.AppendString(dst, k)
	}
	quote := len(dst) + 1
	dst = jsontext.AppendString(append(dst, '"'), k)
	dst[quote] = ':'
	return dst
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
	return !slices.ContainsFunc([]byte(name), func(c byte) bool { return endsToken[c] })
}
