package histories

import (
	"bytes"
	"errors"
	"math/bits"
	"slices"

	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// record is a parsed op of a file. Its slices share memory with the line and the parser:
// they are valid until the parser is reset.
type record struct {
	has       field // fields that are present and not null
	typ       Type
	marked    Type // type from the field TypeMark, or 0
	process   Process
	endless   bool // the time is endOfTime: the call never returned
	final     bool
	keyed     bool // the field KeyMark is true
	plain     bool // the value is known to be canonical
	prepared  bool // see parser.prepare
	canonical bool // as in row
	renamed   bool // the op is a transaction, although the file has another f
	size      int  // length of the op's text
	line      int  // see Batch.Parse
	index     int64
	time      Time
	fraction  float64 // the time if the file gives it with a fraction, such as 1.5. Else 0
	lamport   uint64
	f, node   []byte // without quotes and escapes
	err       []byte // text without quotes and escapes, or JSON if it is no string
	value     []byte // as JSON
	key       []byte // as JSON
	ext       []byte // additional fields: JSON members without braces, sorted by name
	mops      []Mop  // micro-operations of the value, if it is a transaction in the usual form
	timing    *timing
	mark      *opsMark // the field OpsMark, or nil
}

// timing has the additional fields of a record that stands for a whole call, see timed.go.
type timing struct{ call, ret []byte }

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
	hasOpsMark
)

// parser parses ops into records. It scans each line once, and leaves values, keys and
// additional fields as JSON.
type parser struct {
	*record             // the op that was read last
	durations  bool     // accept times such as "2s"
	knownNames bool     // fail on a new name of a process, so that names are numbered in the order of the file
	fields     []string // names of the additional fields to keep; nil: all
	seen       field
	more       []extMember
	buf        []byte // additional fields of all records since reset
	txn        txnParser
}

// reset frees the memory of the records so far for reuse.
func (p *parser) reset() {
	p.buf = p.buf[:0]
	p.txn.reset()
}

type extMember struct{ name, value []byte }

// parse parses the JSON object in line into r. If line ends within the object, the
// error is jsontext.ErrCut.
func (p *parser) parse(r *record, line []byte) error {
	*r = record{}
	p.record, p.seen, p.more, r.size = r, 0, p.more[:0], len(line)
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
		var err error
		end := p.usualValue(which, line, from)
		if end < 0 {
			if end, err = jsontext.SkipValue(line, from, 0); err == nil {
				err = p.field(which, name, line[from:end])
			} else if err != jsontext.ErrCut {
				err = &scan.FieldError{Field: which.name(name), Err: err}
			}
			if err != nil {
				return err
			}
		}
		if end < len(line) && line[end] == ',' {
			i = jsontext.SkipSpace(line, end+1)
			continue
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
	start := len(p.buf)
	for i, m := range p.more {
		if i > 0 && bytes.Equal(m.name, p.more[i-1].name) {
			return scan.BadField(string(m.name), "it appears twice")
		}
		p.noteTiming(m)
		if p.fields != nil && p.has&(hasProcess|hasType) != 0 && !slices.Contains(p.fields, string(m.name)) {
			continue
		}
		if len(p.buf) > start {
			p.buf = append(p.buf, ',')
		}
		p.buf = append(jsontext.AppendString(p.buf, m.name), ':')
		p.buf = append(p.buf, m.value...)
	}
	if len(p.buf) > start {
		p.ext = p.buf[start:]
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

// notOp recognises records of other tools that are no ops, such as a test map of Jepsen, by their fields.
// It returns advice for the user, or "" if the record is of no known kind.
func notOp(ext []byte) string {
	switch {
	case jsontext.Member(ext, "history") != nil:
		return "it is a test map of Jepsen, not an op. Pass Jepsen's history.edn, or save the value of :history as a file"
	case jsontext.Member(ext, "nodes") != nil && jsontext.Member(ext, "name") != nil:
		return "it is a test map of Jepsen, not an op. Pass the history.edn in the same folder"
	case jsontext.Member(ext, "valid?") != nil:
		return "it is a result of Jepsen's checkers, not an op. Pass the history.edn in the same folder"
	case jsontext.Member(ext, "ClientId") != nil:
		return `it is an operation or an event of Porcupine, whose input and output only its model understands. Write each operation as a line such as {"process":1,"type":"ok","f":"write","value":7,"call":100,"return":300}`
	case jsontext.Member(ext, "params") != nil && jsontext.Member(ext, "data") != nil:
		return `it is a history of dbcop, which torture does not read. Write each transaction as a line such as {"process":1,"type":"ok","f":"txn","value":[["w",7,21]]}, with its session as the process, and pass --compact`
	case jsontext.Member(ext, "src") != nil && jsontext.Member(ext, "body") != nil:
		return "it is a message between nodes of Maelstrom, not an op. Pass the history.edn of the test"
	case jsontext.Member(ext, "verdict") != nil, jsontext.Member(ext, "target") != nil && jsontext.Member(ext, "world") != nil:
		return "it is torture's result.json or run.json, not a history. Pass the run's directory"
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
// its time. n is its line.
func (b *Builder) addRecord(r *record, n int) error {
	if r.has&hasTime == 0 {
		r.time = Time(b.c.len())
	}
	w := row{
		time: r.time, process: r.process, typ: r.typ, final: r.final, lamport: r.lamport,
		f: b.internBytes(r.f), value: r.value, key: r.key, ext: r.ext, canonical: r.canonical,
	}
	if r.node != nil || r.err != nil {
		w.node, w.err = b.internBytes(r.node), b.internBytes(r.err)
	}
	if r.process.Client() {
		w.line = int32(n)
	}
	if r.canonical {
		w.mops = r.mops
	}
	return b.push(&w)
}

// OpParser parses single ops, in which any field may be missing. The zero OpParser is ready
// to use.
type OpParser struct {
	Durations bool // accept times such as "1.5s"
	p         parser
	r         record
}

// Given reports which fields of an op are present and not null.
type Given struct{ Time, Process, Type, F bool }

// Parse parses the op in line. Missing fields are zero in the Op.
func (o *OpParser) Parse(line []byte) (Op, Given, error) {
	p := &o.p
	p.durations = o.Durations
	p.reset()
	if err := p.parse(&o.r, line); err != nil {
		return Op{}, Given{}, err
	}
	has := func(f field) bool { return p.has&f != 0 }
	return p.op(), Given{Time: has(hasTime), Process: has(hasProcess), Type: has(hasType), F: has(hasF)}, nil
}

// UnmarshalJSON parses an op as MarshalJSON writes it. Fields that Op does not have go to
// Ext.
func (op *Op) UnmarshalJSON(b []byte) error {
	var p parser
	if err := p.parse(new(record), b); err != nil {
		return err
	}
	if err := p.require(); err != nil {
		return err
	}
	*op = p.op()
	return nil
}
