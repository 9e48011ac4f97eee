package histories

import (
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// txnParser splits transactions into their micro-operations. It knows only the usual form:
// each micro-operation has three parts, and each key, value and element of a list is
// canonical. White space between them is allowed.
type txnParser struct {
	lists *scan.ListPool // nil: each list is parsed in full, and must have no white space
	mops  []Mop          // of all transactions since reset
	buf   []byte         // lists without their white space
}

// reset frees the memory of the results so far for reuse.
func (t *txnParser) reset() { t.mops, t.buf = t.mops[:0], t.buf[:0] }

// parse returns the micro-operations of the transaction at b[i], and the index after it. It
// returns nil if there is no valid transaction in the usual form. canonical promises that b is
// canonical JSON, which extends the usual form to fractions and escapes.
func (t *txnParser) parse(b []byte, i int, canonical bool) (mops []Mop, end int) {
	if i >= len(b) || b[i] != '[' {
		return nil, 0
	}
	for first := len(t.mops); ; {
		if i = t.mop(b, jsontext.SkipSpace(b, i+1), canonical); i >= 0 {
			if i = jsontext.SkipSpace(b, i); i < len(b) && b[i] == ']' {
				return t.mops[first:len(t.mops):len(t.mops)], i + 1
			}
		}
		if i < 0 || i >= len(b) || b[i] != ',' {
			t.mops = t.mops[:first]
			return nil, 0
		}
	}
}

// mop appends the micro-operation at b[i] to t.mops. It returns the index after it, or -1.
func (t *txnParser) mop(b []byte, i int, canonical bool) int {
	if i = behind(b, i, '['); i < 0 {
		return -1
	}
	var m Mop
	switch rest := b[i:]; {
	case len(rest) < len(`"r",0,0]`):
		return -1
	case string(rest[:3]) == `"r"`:
		i += 3
	case string(rest[:3]) == `"w"`:
		m.Kind, i = WriteMop, i+3
	case string(rest[:8]) == `"append"`:
		m.Kind, i = AppendMop, i+8
	default:
		return -1
	}
	from := behind(b, i, ',')
	if i = skipPart(b, from, 2, canonical); i < 0 {
		return -1
	}
	m.Key = b[from:i]
	from = behind(b, i, ',')
	if m.List = m.Kind == ReadMop && from >= 0 && from < len(b) && b[from] == '['; m.List {
		m.Value, i = t.list(m.Key, b, from+1, canonical)
	} else if i = skipPart(b, from, 2, canonical); i >= 0 {
		m.Value = jsontext.NotNull(b[from:i])
	}
	if i < 0 {
		return -1
	}
	if i = jsontext.SkipSpace(b, i); i >= len(b) || b[i] != ']' {
		return -1
	}
	t.mops = append(t.mops, m)
	return i + 1
}

// list returns the elements of the list whose opening bracket is before b[from], as in
// Mop.Value. end is the index after the closing bracket, or -1.
func (t *txnParser) list(key, b []byte, from int, canonical bool) (elements []byte, end int) {
	if t.lists == nil {
		if end = skipPart(b, from-1, 2, canonical); end < 0 {
			return nil, -1
		}
		return b[from : end-1], end
	}
	lists := t.lists.Get()
	defer t.lists.Put(lists)
	n, known := lists.Begin(key, b[from:])
	i, start := from+n, len(t.buf)
	for t.buf = append(t.buf, known...); ; lists.Element(i-from, len(t.buf)-start) {
		last := i
		if i = jsontext.SkipSpace(b, i); i < len(b) && b[i] == ']' {
			elements = t.buf[start:]
			if lists.End(b[from:], elements); len(elements) == last-from { // there is no white space to drop
				elements, t.buf = b[from:last], t.buf[:start]
			}
			return elements, i + 1
		}
		if len(t.buf) > start {
			i, t.buf = behind(b, i, ','), append(t.buf, ',')
		}
		if end = skipPart(b, i, 3, canonical); end < 0 {
			return nil, -1
		}
		i, t.buf = end, append(t.buf, b[i:end]...)
	}
}

// behind skips the byte c at b[i], and the white space around it. It returns the index after
// them, or -1 if c is not there.
func behind(b []byte, i int, c byte) int {
	if i = jsontext.SkipSpace(b, i); i >= len(b) || b[i] != c {
		return -1
	}
	return jsontext.SkipSpace(b, i+1)
}

// skipPart returns the index after the canonical value at b[i], or -1 if there is none or i
// is -1. depth is the number of arrays around the value.
func skipPart(b []byte, i, depth int, canonical bool) int {
	if i < 0 {
		return -1
	}
	if end := jsontext.SkipDigits(b, i); end > i && end-i < 20 && end < len(b) && b[i] != '0' && (b[end] == ',' || b[end] == ']') {
		return end // most parts are natural numbers
	}
	if !canonical {
		return jsontext.SkipCanonical(b, i, depth)
	}
	end, err := jsontext.SkipValue(b, i, depth)
	if err != nil {
		return -1
	}
	return end
}
