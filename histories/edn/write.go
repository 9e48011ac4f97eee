package edn

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Write writes h in EDN for Jepsen's tools, one op on each line. histories.Op.ForJepsen
// describes how its ops differ from those in JSON Lines.
//
//   - Types, names of operations, processes and fields are keywords.
//   - In transactions, names of micro-operations are keywords: [[:append "x" 1] [:r "y" nil]].
//   - Other strings stay strings, except those that came from keywords (see scan.go).
//   - Integers beyond 64 bits end in N, and decimals that a float64 cannot hold in M.
//
// Reading the file returns h. Only the JSON text of its values may differ in white space
// and escapes.
func Write(w io.Writer, h histories.History) error {
	return scan.WriteLines(w, h.Len(), func(dst []byte, i int) []byte { return appendOp(dst, h.Marked(i)) })
}

// appendOp appends op as an EDN map. Strings are written by jsontext.AppendString, since EDN
// has the same escapes as JSON.
func appendOp(dst []byte, op histories.Op) []byte {
	dst = strconv.AppendInt(append(dst, "{:index "...), int64(op.Index), 10)
	dst = strconv.AppendInt(append(dst, ", :time "...), int64(op.Time), 10)
	dst = append(dst, ", :process "...)
	dst = appendProcess(dst, op.Process)
	typ, keyed := op.ForJepsen()
	keyed = keyed && !readsAsMicroOp(op.Value)
	if dst = append(append(dst, ", :type :"...), typ.String()...); typ != op.Type {
		dst = fmt.Appendf(dst, ", :%s :%s", histories.TypeMark, op.Type)
	}
	if op.F != "" {
		dst = appendName(append(dst, ", :f "...), op.F)
	}
	dst = append(dst, ", :value "...)
	if keyed {
		dst, _ = appendValue(append(dst, '['), op.Key, jsontext.SkipSpace(op.Key, 0), 0)
		dst = append(dst, ' ')
	}
	switch v := jsontext.NotNull(op.Value); {
	case v == nil:
		dst = append(dst, "nil"...)
	case op.F == "txn" || op.F == "":
		dst, _ = appendValue(dst, v, jsontext.SkipSpace(v, 0), txnLevel)
	default:
		dst, _ = appendValue(dst, v, jsontext.SkipSpace(v, 0), 0)
	}
	if keyed {
		dst = append(dst, "], :"+histories.KeyMark+" true"...)
	} else if k := jsontext.NotNull(op.Key); k != nil {
		dst, _ = appendValue(append(dst, ", :key "...), k, jsontext.SkipSpace(k, 0), 0)
	}
	if op.Node != "" {
		dst = jsontext.AppendString(append(dst, ", :node "...), op.Node)
	}
	if op.Final {
		dst = append(dst, ", :final true"...)
	}
	if op.Error != "" {
		dst = jsontext.AppendString(append(dst, ", :error "...), op.Error)
	}
	if op.Lamport != 0 {
		dst = appendNumber(append(dst, ", :lamport "...), strconv.AppendUint(nil, op.Lamport, 10))
	}
	if len(op.Ext) > 0 {
		jsontext.EachMember(jsontext.AppendMembers(nil, op.Ext), func(name, value []byte) bool {
			dst = append(appendName(append(dst, ", "...), string(name)), ' ')
			dst, _ = appendValue(dst, value, 0, fieldLevel)
			return true
		})
	}
	return append(dst, '}')
}

// appendProcess appends the number of a client, or else the name of p.
func appendProcess(dst []byte, p histories.Process) []byte {
	if !p.HasName() {
		return strconv.AppendInt(dst, int64(p), 10)
	}
	if p.Client() {
		if text, _ := p.MarshalJSON(); text[0] != '"' { // a number of 64 bits
			return appendNumber(dst, text)
		}
	}
	return appendName(dst, p.String())
}

// readsAsMicroOp reports whether value is a list that begins with a keyword such as
// :read. Files for Jepsen's tools give the key of an op in its value: [key value]. This
// is impossible for such a list: within another list, its keyword would be read as the
// name of a micro-operation.
func readsAsMicroOp(value []byte) bool {
	if len(value) < 2 || value[0] != '[' {
		return false
	}
	i := jsontext.SkipSpace(value, 1)
	if value[i] != '"' {
		return false
	}
	end, err := jsontext.SkipValue(value, i, 0)
	if err != nil {
		return false
	}
	name, keyword := strings.CutPrefix(string(jsontext.Unquote(value[i:end])), ":")
	return keyword && isMicroOp(name)
}

// The parameter level of appendValue says what the value is, since this decides which
// strings become keywords. In a transaction, txnLevel is the list of micro-operations,
// mopLevel a micro-operation, and nameLevel its name. fieldLevel is a field that torture
// does not know, see Op.Ext. For all other values, the level is 0.
const (
	fieldLevel = -1

	txnLevel  = 1
	mopLevel  = 2
	nameLevel = 3
)

// appendValue appends the JSON value at b[i] as EDN. It returns the index after the
// value. level says what the value is, such as mopLevel for a micro-operation of a
// transaction. It is 0 for most values. b must be valid JSON.
func appendValue(dst, b []byte, i, level int) (_ []byte, after int) {
	switch b[i] {
	case '[':
		return appendArray(dst, b, i, level)
	case '{':
		return appendObject(dst, b, i, min(level, 0))
	}
	after, err := jsontext.SkipValue(b, i, 0)
	if err != nil {
		panic(fmt.Sprintf("write %s as EDN: %v", b, err))
	}
	switch v := b[i:after]; {
	case v[0] == 'n':
		dst = append(dst, "nil"...)
	case v[0] == 't' || v[0] == 'f':
		dst = append(dst, v...)
	case v[0] != '"':
		dst = appendNumber(dst, v)
	case level == nameLevel && isMicroOp(string(jsontext.Unquote(v))):
		dst = appendName(dst, string(jsontext.Unquote(v)))
	case level == fieldLevel:
		dst = jsontext.AppendString(dst, string(jsontext.Unquote(v)))
	default:
		dst = appendWord(dst, string(jsontext.Unquote(v)))
	}
	return dst, after
}

// appendWord appends a string from an op's value. A string that was read from a keyword,
// such as ":x", becomes the keyword again.
func appendWord(dst []byte, s string) []byte {
	if !likeKeyword(s) {
		return jsontext.AppendString(dst, s)
	}
	if s[1] == ':' {
		return jsontext.AppendString(dst, s[1:])
	}
	return append(dst, s...)
}

func appendArray(dst, b []byte, i, level int) (_ []byte, after int) {
	if level == txnLevel || level == mopLevel {
		level++
	} else {
		level = min(level, 0)
	}
	dst = append(dst, '[')
	for i = jsontext.SkipSpace(b, i+1); b[i] != ']'; {
		if level != nameLevel {
			dst, i = appendNaturals(dst, b, i)
		}
		dst, i = appendValue(dst, b, i, level)
		if level == nameLevel {
			level = 0 // only the first element is a name
		}
		if i = jsontext.SkipSpace(b, i); b[i] == ',' {
			dst = append(dst, ' ')
			i = jsontext.SkipSpace(b, i+1)
		}
	}
	return append(dst, ']'), i + 1
}

// appendNaturals appends the elements of an array from b[i] on, as long as they are natural
// numbers of 64 bits with a comma behind them. It returns the index of the next element.
func appendNaturals(dst, b []byte, i int) (_ []byte, next int) {
	next = i
	for end := jsontext.SkipDigits(b, i); end > next && end-next < 19 && b[end] == ','; end = jsontext.SkipDigits(b, next) {
		next = end + 1
	}
	from := len(dst)
	dst = append(dst, b[i:next]...)
	for k, c := range dst[from:] {
		dst[from+k] = blanked[c]
	}
	return dst, jsontext.SkipSpace(b, next)
}

// blanked maps a comma to a blank, and digits to themselves.
var blanked = [256]byte{',': ' ', '0': '0', '1', '2', '3', '4', '5', '6', '7', '8', '9'}

func appendObject(dst, b []byte, i, level int) (_ []byte, after int) {
	if tag, value, ok := taggedObject(b, i); ok {
		dst, i = appendValue(append(append(dst, tag...), ' '), b, value, level)
		return dst, jsontext.SkipSpace(b, i) + 1
	}
	dst = append(dst, '{')
	i, more := jsontext.SkipBrace(b, i)
	for first := true; more; first = false {
		if !first {
			dst = append(dst, ", "...)
		}
		nameEnd, value, _ := jsontext.SkipName(b, i)
		if name := string(jsontext.Unquote(b[i:nameEnd])); level == fieldLevel {
			dst = appendName(dst, name)
		} else {
			dst = appendWord(dst, name)
		}
		dst, i = appendValue(append(dst, ' '), b, value, level)
		i, more, _ = jsontext.SkipComma(b, i)
	}
	return append(dst, '}'), i
}

// taggedObject reports whether the object at b[i] was read from a tagged form: it is
// {"#tag": v}. value is the index of v. The tag must begin with a letter, because #_ would
// discard the value.
func taggedObject(b []byte, i int) (tag []byte, value int, ok bool) {
	i, more := jsontext.SkipBrace(b, i)
	if !more || b[i+1] != '#' {
		return nil, 0, false
	}
	nameEnd, value, _ := jsontext.SkipName(b, i)
	tag = jsontext.Unquote(b[i:nameEnd])
	if name := string(tag[1:]); !isKeyword(name) || !letter(name[0]) || droppedTags[name] {
		return nil, 0, false
	}
	end, err := jsontext.SkipValue(b, value, 0)
	return tag, value, err == nil && b[jsontext.SkipSpace(b, end)] == '}'
}

// appendNumber appends the JSON number v to dst without loss of digits, with the suffix N
// or M if it needs one.
func appendNumber(dst, v []byte) []byte {
	dst = append(dst, v...)
	if _, ok := jsontext.PlainInteger(v); ok {
		return dst
	}
	if !bytes.ContainsAny(v, ".eE") {
		return append(dst, 'N')
	}
	digits, zero := 0, true
	for _, c := range v {
		if c == 'e' || c == 'E' {
			break
		}
		if '0' <= c && c <= '9' {
			digits++
			zero = zero && c == '0'
		}
	}
	// A float64 keeps 15 decimal digits unless it is subnormal.
	f, err := strconv.ParseFloat(string(v), 64)
	if err != nil || digits > 15 || !zero && math.Abs(f) < 1e-307 {
		dst = append(dst, 'M')
	}
	return dst
}

// appendName appends s as a keyword if it is valid as one, else as a string.
func appendName(dst []byte, s string) []byte {
	if isKeyword(s) {
		return append(append(dst, ':'), s...)
	}
	return jsontext.AppendString(dst, s)
}

// isKeyword reports whether every reader of EDN accepts :s as a keyword.
func isKeyword(s string) bool {
	slash := false
	for i := range len(s) {
		c := s[i]
		switch {
		case letter(c):
		case bytes.IndexByte([]byte("*!_?$%&=<>"), c) >= 0:
		case '0' <= c && c <= '9' || bytes.IndexByte([]byte("-+."), c) >= 0:
			if i == 0 || s[i-1] == '/' {
				return false
			}
		case c == '/' && !slash && i > 0 && i < len(s)-1:
			slash = true
		default:
			return false
		}
	}
	return s != ""
}

func letter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
