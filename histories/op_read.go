package histories

import (
	"bytes"
	"errors"
	"math/bits"
	"slices"

	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/jsontext"
)

// record is a parsed op of a file. Its slices share memory with the line and the parser:
// they are valid until the parser reads the next line.
type record struct {
	has     field // fields that are present and not null
	endless bool  // the time is endOfTime: the call never returned
	index   int64
	time    Time
	// fraction is the time if the file gives it with a fraction, such as 1.5. Else it is 0.
	fraction float64
	process  Process
	typ      Type
	final    bool
	marked   Type // type from the field TypeMark, or 0
	keyed    bool // the field KeyMark is true
	lamport  uint64
	f, node  []byte // without quotes and escapes
	err      []byte // text without quotes and escapes, or JSON if it is no string
	value    []byte // as JSON
	key      []byte // as JSON
	ext      []byte // additional fields: JSON members without braces, sorted by name
}

// field identifies a field of an op by one bit: bit i stands for ownFields[i]. Several
// bits stand for a set of fields.
type field uint16

const (
	hasIndex field = 1 << iota
	hasTime
	hasProcess
	hasType
	hasF
	hasValue
	hasKey
	hasNode
	hasFinal
	hasError
	hasLamport
	hasTypeMark
	hasKeyMark
)

// parser parses ops into records. It scans each line once, and leaves values, keys and
// additional fields as JSON.
type parser struct {
	record
	durations bool     // accept times such as "2s"
	fields    []string // names of the additional fields to keep; nil: all
	seen      field
	more      []extMember
	buf       []byte
}

type extMember struct{ name, value []byte }

// parse parses the JSON object in line into p.record. If line ends within the object, the
// error is jsontext.ErrCut.
func (p *parser) parse(line []byte) error {
	p.record, p.seen, p.more = record{}, 0, p.more[:0]
	i := jsontext.SkipSpace(line, 0)
	if i >= len(line) || line[i] != '{' {
		return jsontext.Wrong(line, i, "an op: { … }")
	}
	more := true
	for i, more = jsontext.SkipBrace(line, i); more; {
		which, from := usualField(line[i:])
		var name []byte // set only if usualField does not recognise the field
		if which != 0 {
			from = jsontext.SkipSpace(line, i+from)
		} else {
			nameEnd, at, err := jsontext.SkipName(line, i)
			if err != nil {
				return err
			}
			name, from = jsontext.Unquote(line[i:nameEnd]), at
			which = fieldNamed(name)
		}
		end, err := jsontext.SkipValue(line, from, 0)
		if err == nil {
			err = p.field(which, name, line[from:end])
		} else if err != jsontext.ErrCut {
			err = &scan.FieldError{Field: which.name(name), Err: err}
		}
		if err != nil {
			return err
		}
		if i, more, err = jsontext.SkipComma(line, end); err != nil {
			return err
		}
	}
	if i = jsontext.SkipSpace(line, i); i < len(line) {
		return jsontext.Wrong(line, i, "the end of the line")
	}
	if p.has&(hasTypeMark|hasKeyMark) != 0 {
		if err := p.unmark(); err != nil {
			return err
		}
	}
	if p.endless && (p.typ == Invoke || p.has&hasType == 0) {
		return scan.BadField("time", "got %d, which marks a call that never returned: only a completion may have it", int64(endOfTime))
	}
	return p.sortExt()
}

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

// fieldNamed returns the field of Op called name, or 0 if Op has no such field.
func fieldNamed(name []byte) field {
	if string(name) == "final?" { // the spelling of Jepsen and Maelstrom
		return hasFinal
	}
	for i, own := range ownFields {
		if string(name) == own {
			return 1 << i
		}
	}
	return 0
}

// name returns the name of the field f, for error messages. f is 0 for a field that Op
// does not have. Then ext must be its name in the file.
func (f field) name(ext []byte) string {
	if f == 0 {
		return string(ext)
	}
	return ownFields[bits.TrailingZeros16(uint16(f))]
}

// sortExt writes the additional fields of an op to p.ext, sorted by name. These are the
// fields that Op has no member for. Fields that the caller does not want (see
// ReadOptions.Fields) are dropped. A name that appears twice is an error.
func (p *parser) sortExt() error {
	if len(p.more) == 0 {
		return nil
	}
	slices.SortFunc(p.more, func(a, b extMember) int { return bytes.Compare(a.name, b.name) })
	p.buf = p.buf[:0]
	for i, m := range p.more {
		if i > 0 && bytes.Equal(m.name, p.more[i-1].name) {
			return scan.BadField(string(m.name), "it appears twice")
		}
		if p.fields != nil && p.has&(hasProcess|hasType) != 0 && !slices.Contains(p.fields, string(m.name)) {
			continue
		}
		if len(p.buf) > 0 {
			p.buf = append(p.buf, ',')
		}
		p.buf = append(jsontext.AppendString(p.buf, string(m.name)), ':')
		p.buf = append(p.buf, m.value...)
	}
	if len(p.buf) > 0 {
		p.ext = p.buf
	}
	return nil
}

// require returns an error if the record lacks its process or its type: every op of a
// history has both.
func (r *record) require() error {
	if r.has&(hasProcess|hasType) == 0 {
		if what := notOp(r.ext); what != "" {
			return errors.New(what)
		}
	}
	if r.has&hasProcess == 0 {
		return scan.BadField("process", "it is missing: want the number of a client, or a name")
	}
	if r.has&hasType == 0 {
		return scan.BadField("type", "it is missing: want invoke, ok, fail or info")
	}
	return nil
}

// notOp recognises other records of Jepsen's files, such as a test map, by their fields.
// It returns advice for the user, or "" if the record is of no known kind.
func notOp(ext []byte) string {
	switch {
	case jsontext.Member(ext, "history") != nil:
		return "it is a test map of Jepsen, not an op. Pass Jepsen's history.edn, or save the value of :history as a file"
	case jsontext.Member(ext, "nodes") != nil && jsontext.Member(ext, "name") != nil:
		return "it is a test map of Jepsen, not an op. Pass the history.edn in the same folder"
	case jsontext.Member(ext, "valid?") != nil:
		return "it is a result of Jepsen's checkers, not an op. Pass the history.edn in the same folder"
	}
	return ""
}

// op returns the record as an Op that shares no memory with it.
func (r *record) op() Op {
	return Op{
		Index: int(r.index), Time: r.time, Process: r.process, Type: r.typ, F: string(r.f),
		Value: bytes.Clone(r.value), Key: bytes.Clone(r.key), Node: string(r.node), Final: r.final,
		Error: string(r.err), Lamport: r.lamport, Ext: jsontext.MemberMap(bytes.Clone(r.ext)),
	}
}

// addRecord adds an op that was read from a file. An op without a time gets its index as
// its time.
func (b *Builder) addRecord(r *record) error {
	if r.has&hasTime == 0 {
		r.time = Time(b.c.len())
	}
	return b.push(&row{
		time: r.time, process: r.process, typ: r.typ, final: r.final, lamport: r.lamport,
		f: b.internBytes(r.f), node: b.internBytes(r.node), err: b.internBytes(r.err),
		value: r.value, key: r.key, ext: r.ext,
	})
}

// OpParser parses single ops, in which any field may be missing. The zero OpParser is ready
// to use.
type OpParser struct {
	Durations bool // accept times such as "1.5s"
	p         parser
}

// Given reports which fields of an op are present and not null.
type Given struct{ Time, Process, Type, F bool }

// Parse parses the op in line. Missing fields are zero in the Op.
func (o *OpParser) Parse(line []byte) (Op, Given, error) {
	p := &o.p
	p.durations = o.Durations
	if err := p.parse(line); err != nil {
		return Op{}, Given{}, err
	}
	has := func(f field) bool { return p.has&f != 0 }
	return p.op(), Given{Time: has(hasTime), Process: has(hasProcess), Type: has(hasType), F: has(hasF)}, nil
}

// UnmarshalJSON parses an op as MarshalJSON writes it. Fields that Op does not have go to
// Ext.
func (op *Op) UnmarshalJSON(b []byte) error {
	var p parser
	if err := p.parse(b); err != nil {
		return err
	}
	if err := p.require(); err != nil {
		return err
	}
	*op = p.op()
	return nil
}
