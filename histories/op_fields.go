package histories

import (
	"bytes"
	"errors"
	"math"
	"strconv"
	"time"

	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// field stores one field of an op in the record. id identifies the field, and raw is its
// value, as valid JSON. If Op has no such field, id is 0, and the record keeps it as an
// additional field called name.
func (p *parser) field(id field, name, raw []byte) error {
	if id == 0 {
		p.more = append(p.more, extMember{name, raw})
		return nil
	}
	if p.seen&id != 0 {
		return scan.BadField(id.name(nil), "it appears twice")
	}
	p.seen |= id
	if string(raw) == "null" {
		return nil
	}
	p.has |= id
	switch id {
	case hasIndex:
		return p.parseIndex(raw)
	case hasTime:
		return p.parseTime(raw)
	case hasProcess:
		return p.parseProcess(raw)
	case hasType:
		return parseType(&p.typ, "type", raw)
	case hasF:
		return parseString(&p.f, "f", raw)
	case hasValue:
		p.value = raw
	case hasKey:
		p.key = raw
	case hasNode:
		return parseString(&p.node, "node", raw)
	case hasFinal:
		return parseBool(&p.final, "final", raw)
	case hasError:
		p.parseError(raw)
	case hasLamport:
		return p.parseLamport(raw)
	case hasTypeMark:
		return parseType(&p.marked, TypeMark, raw)
	case hasKeyMark:
		return parseBool(&p.keyed, KeyMark, raw)
	case hasOpsMark:
		return p.parseOpsMark(raw)
	}
	return nil
}

func (p *parser) parseIndex(raw []byte) (err error) {
	if string(raw) == "-1" { // jepsen.history and Knossos write -1 for a missing index
		p.has &^= hasIndex
		return nil
	}
	if p.index, err = parseInt(raw); err != nil {
		p.index, err = parseWhole(raw)
	}
	if err != nil || p.index < 0 {
		return scan.BadField("index", "got %.40s, want a number from 0", raw)
	}
	return nil
}

// timeMax bounds the absolute value of times, so that the difference of two times does not
// overflow.
const timeMax = 1 << 62

// endOfTime is the time at which calls of unknown outcome end in files of some tools.
// These tools use porcupine, which requires every call to have an end. Files written with
// floating-point numbers have 2^63 instead.
const endOfTime = math.MaxInt64

func (p *parser) parseTime(raw []byte) error {
	err := p.readTime(raw)
	if err == nil && p.time < timeMax && p.time > -timeMax {
		return nil
	}
	if f, bad := strconv.ParseFloat(string(raw), 64); bad == nil && f == 1<<63 {
		p.endless, p.time, p.fraction = true, timeMax-1, 0
		return nil
	}
	if err == nil {
		err = scan.BadField("time", "got %.40s, want less than %d ns before or after 0", raw, int64(timeMax))
	}
	return err
}

func (p *parser) readTime(raw []byte) error {
	if p.durations && raw[0] == '"' {
		d, err := time.ParseDuration(string(jsontext.Unquote(raw)))
		if err != nil {
			return scan.BadField("time", `got %.40s, want a duration such as "1.5s", or a number of nanoseconds`, raw)
		}
		p.time = Time(d)
		return nil
	}
	if string(raw) == "-1" { // missing, as with an index
		p.has &^= hasTime
		return nil
	}
	t, err := parseInt(raw)
	if err == nil {
		p.time = Time(t)
		return nil
	}
	f, err := strconv.ParseFloat(string(raw), 64)
	if err != nil || math.Abs(f) >= 1<<63 {
		return scan.BadField("time", "got %.40s, want a number of nanoseconds", raw)
	}
	if p.time = Time(f); f != math.Trunc(f) {
		p.fraction = f
	}
	// A float64 cannot hold all digits of the nanoseconds since 1970.
	whole, _, _ := bytes.Cut(raw, []byte("."))
	if t, err := parseInt(whole); err == nil && !bytes.ContainsAny(raw, "eE") {
		p.time = Time(t)
	}
	return nil
}

func (p *parser) parseProcess(raw []byte) (err error) {
	if p.process, err = processOf(raw, p.knownNames); err != nil {
		return &scan.FieldError{Field: "process", Err: err}
	}
	return nil
}

func parseType(to *Type, name string, raw []byte) error {
	switch string(raw) {
	case `"invoke"`:
		*to = Invoke
	case `"ok"`:
		*to = OK
	case `"fail"`:
		*to = Fail
	case `"info"`:
		*to = Info
	default:
		return scan.BadField(name, "got %.40s, want invoke, ok, fail or info", raw)
	}
	return nil
}

// parseError stores the field "error" of an op. It accepts any JSON value, because
// Jepsen's errors are keywords, vectors and maps. A value that is not a string is kept as
// JSON text.
func (p *parser) parseError(raw []byte) {
	if p.err = raw; raw[0] == '"' {
		p.err = jsontext.Unquote(raw)
	}
}

func parseBool(to *bool, name string, raw []byte) error {
	if *to = raw[0] == 't'; !*to && raw[0] != 'f' {
		return scan.BadField(name, "got %.40s, want true or false", raw)
	}
	return nil
}

func (p *parser) parseLamport(raw []byte) (err error) {
	if p.lamport, err = strconv.ParseUint(string(raw), 10, 64); err != nil {
		return scan.BadField("lamport", "got %.40s, want a number from 0 to 18446744073709551615", raw)
	}
	return nil
}

func parseString(to *[]byte, name string, raw []byte) error {
	if raw[0] != '"' {
		return scan.BadField(name, "got %.40s, want a string", raw)
	}
	*to = jsontext.Unquote(raw)
	return nil
}

// parseWhole parses a whole number that is written like 3.0. Some tools write all numbers
// of a column as floating point.
func parseWhole(raw []byte) (int64, error) {
	if whole, zeros, ok := bytes.Cut(raw, []byte(".")); ok && len(bytes.Trim(zeros, "0")) == 0 {
		return parseInt(whole)
	}
	return 0, errNotInt
}

var errNotInt = errors.New("want a whole number")

// parseInt parses a JSON number without fraction and exponent.
func parseInt(raw []byte) (int64, error) {
	n, ok := jsontext.PlainInteger(raw)
	if !ok {
		return 0, errNotInt
	}
	return n, nil
}
