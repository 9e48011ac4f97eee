package histories

import "github.com/torture-harness/torture/internal/base/jsontext"

// This file reads the usual spelling of an op's fields in one pass. It leaves all other text,
// and every error, to parser.field.

// usualField recognises the beginning of a field as AppendJSON writes it, such as "time":.
// It returns the field and the index of its value in b, or 0 for any other text.
func usualField(b []byte) (which field, value int) {
	if len(b) < len(`"lamport":0`) {
		return 0, 0
	}
	switch b[1] {
	case 'i':
		if string(b[:8]) == `"index":` {
			return hasIndex, 8
		}
	case 't':
		switch string(b[:7]) {
		case `"time":`:
			return hasTime, 7
		case `"type":`:
			return hasType, 7
		}
	case 'p':
		if string(b[:10]) == `"process":` {
			return hasProcess, 10
		}
	case 'f':
		if string(b[:4]) == `"f":` {
			return hasF, 4
		}
	case 'v':
		if string(b[:8]) == `"value":` {
			return hasValue, 8
		}
	case 'k':
		if string(b[:6]) == `"key":` {
			return hasKey, 6
		}
	case 'n':
		if string(b[:7]) == `"node":` {
			return hasNode, 7
		}
	case 'l':
		if string(b[:10]) == `"lamport":` {
			return hasLamport, 10
		}
	}
	return 0, 0
}

// usualValue stores the value at line[i] in the field id of the record, and returns the index
// after the value. If the value is unusual, it changes nothing and returns -1.
func (p *parser) usualValue(id field, line []byte, i int) (end int) {
	if p.seen&id != 0 || i >= len(line) {
		return -1
	}
	r := p.record
	switch id {
	case hasIndex, hasTime, hasProcess:
		var n uint64
		if n, end = jsontext.Natural(line, i); end == i || end == len(line) || line[end] != ',' && line[end] != '}' || n >= timeMax {
			return -1
		}
		switch {
		case id == hasIndex:
			r.index = int64(n)
		case id == hasTime:
			r.time = Time(n)
		case n < namedClients:
			r.process = Process(n)
		default:
			return -1
		}
	case hasType:
		switch rest := line[i:]; {
		case len(rest) >= 8 && string(rest[:8]) == `"invoke"`:
			r.typ, end = Invoke, i+8
		case len(rest) >= 4 && string(rest[:4]) == `"ok"`:
			r.typ, end = OK, i+4
		default:
			return -1
		}
	case hasF:
		for end = i + 1; end < len(line) && '#' <= line[end] && line[end] <= '~' && line[end] != '\\'; {
			end++
		}
		if line[i] != '"' || end == len(line) || line[end] != '"' {
			return -1
		}
		r.f, end = line[i+1:end], end+1
	case hasValue:
		if r.process < 0 || line[i] == 'n' { // the values of records stay as they are
			return -1
		}
		if line[i] == '[' {
			r.mops, end = p.txn.parse(line, i, false)
		}
		if r.mops == nil {
			if end = jsontext.SkipCanonical(line, i, 0); end < 0 {
				return -1
			}
			r.plain = true
		}
		r.value = line[i:end]
	default:
		return -1
	}
	p.seen, r.has = p.seen|id, r.has|id
	return end
}
