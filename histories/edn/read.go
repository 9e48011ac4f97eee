// Package edn reads and writes histories in EDN, the format of Jepsen, Knossos and
// elle-cli.
package edn

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Read reads ops in EDN. They are maps, with or without a tag, that follow one another or
// are in one vector or list. See scan.go for how values become JSON.
//
// Read passes every op to the function each, as a JSON object on a single line, with the
// number of the op's first line in the file. The object is valid until the function
// returns.
//
// An op of more than max bytes is an error. file is the name for error messages. An
// incomplete op at the end of the file is left out. torn is the number of such ops: 0 or
// 1.
func Read(in io.Reader, file string, max int, each func(line int, op []byte) error) (torn int, err error) {
	cut, err := read(in, file, max, each, nil)
	return min(cut, 1), err
}

// ReadInto reads ops like Read, and adds them to r. It parses on several processors. The
// result and the error are those of Read with r.Op.
func ReadInto(in io.Reader, file string, max int, r *histories.Reader) (torn int, err error) {
	cut, err := read(in, file, max, r.Op, r)
	return min(cut, 1), err
}

// ReadWhole reads ops like Read, but an incomplete last op is an error.
func ReadWhole(in io.Reader, file string, max int, each func(line int, op []byte) error) error {
	cut, err := read(in, file, max, each, nil)
	if err == nil && cut > 0 {
		err = scan.AtLine(file, cut, jsontext.ErrCut)
	}
	return err
}

// read reads ops like Read. If the last op is incomplete, cut is the number of its first
// line, otherwise 0. If r is not nil, it takes the ops that are parsed ahead.
func read(in io.Reader, file string, max int, each func(line int, op []byte) error, r *histories.Reader) (cut int, err error) {
	e := &text{lists: new(scan.ListPool)}
	var newParser func() scan.Parser
	if r != nil {
		newParser = func() scan.Parser { return &parser{Batch: r.NewBatch(), max: max, e: text{lists: e.lists}} }
	}
	w := scan.NewWindow(in, max, newParser)
	defer w.Close()
	var (
		buf     []byte
		closing byte // end of the vector or list that holds the ops, or 0
		nuls    bool // the file ends in NULs, which a file system may leave in place of lost data
	)
	for {
		c, err := e.nextOp(max)
		at, begin := e.i, e.consumed
		switch {
		case err != nil || c == 0 || c == closing || closing == 0 && (c == '[' || c == '('):
		default:
			buf, err = e.op(buf[:0], c)
		}
		if !w.End && (err == nil && c == 0 || err != nil && e.needsMore(err)) {
			// The op may continue in the text that follows.
			if err := w.Skip(begin); err != nil {
				return 0, w.AtLine(file, begin, err)
			}
			if e.b, e.i = w.B, 0; w.End {
				e.b = bytes.TrimRight(w.B, "\x00")
				nuls = len(e.b) < len(w.B)
			}
			continue
		}
		reached := e.i
		if err == jsontext.ErrCut {
			reached = len(e.b)
		}
		switch long := w.Fits(reached - at); {
		case long != nil: // before other errors, as if the text had come in smaller parts
			return 0, w.AtLine(file, at, long)
		case err == jsontext.ErrCut && e.opFollows(at):
			return 0, w.AtLine(file, at, fmt.Errorf("%w, although more records follow", jsontext.ErrCut))
		case err == jsontext.ErrCut:
			return w.LineOf(at), nil
		case err != nil:
			return 0, w.AtLine(file, e.i, w.InLine(err))
		case c == 0 && closing == 0 && !nuls:
			return 0, nil
		case c == 0: // the end of the vector may also be missing
			return w.LineOf(at), nil
		case c == closing:
			e.i++
			closing = 0
		case closing == 0 && (c == '[' || c == '('):
			e.i++
			if closing = ']'; c == '(' {
				closing = ')'
			}
		default:
			if err := each(w.LineOf(at), buf); err != nil {
				return 0, w.AtLine(file, at, err)
			}
		}
	}
}

// parser is the scan.Parser for EDN.
type parser struct {
	*histories.Batch
	max int
	e   text
	buf []byte // the ops as JSON
}

func (p *parser) Parse(text []byte) (parsed int) {
	p.Reset()
	e := &p.e
	e.b, e.i, p.buf = text, 0, p.buf[:0]
	for n, counted := 0, 0; ; parsed = e.i {
		c, err := e.nextOp(p.max)
		if err != nil || e.atEnd {
			return parsed
		}
		if c == 0 {
			return len(text)
		}
		n, counted = n+bytes.Count(text[counted:e.i], []byte("\n")), e.i
		start := len(p.buf)
		if p.buf, err = e.op(p.buf, c); err != nil || e.i-counted > p.max || !p.Batch.Parse(n, p.buf[start:]) {
			return parsed
		}
	}
}

// nextOp is like next, between two ops. A comment or a discarded form may have max bytes.
func (e *text) nextOp(max int) (byte, error) {
	e.values, e.atEnd, e.nested, e.skipMax = false, false, 0, max
	c, err := e.next(0)
	e.skipMax = 0
	return c, err
}

// needsMore reports whether err may only mean that the rest of an op has not been read
// yet. err must be an error at the current position in the text.
func (e *text) needsMore(err error) bool {
	return err == jsontext.ErrCut || e.atEnd || len(bytes.Trim(e.b[min(e.i, len(e.b)):], "\x00")) == 0
}

// op appends the op at the current position, which begins with c, as a JSON object. It
// drops a tag such as #jepsen.history.Op.
func (e *text) op(dst []byte, c byte) ([]byte, error) {
	for c == '#' {
		at := e.i
		e.i++
		if !isSymbol(e.token()) {
			e.i = at
			return dst, e.wrong("an op: {…}")
		}
		var err error
		if c, err = e.next(0); err != nil {
			return dst, err
		}
	}
	if c != '{' {
		return dst, e.wrong("an op: {…}")
	}
	begin := e.i
	dst, err := e.object(dst, "", 0)
	if err == nil && !utf8.Valid(e.b[begin:e.i]) {
		e.i, err = begin, errNotUTF8
	}
	return dst, err
}

var errNotUTF8 = errors.New("this op is not valid UTF-8: save the file as UTF-8")

// opFollows reports whether a line after an incomplete op begins like another op. If so,
// the file is damaged, and not only cut off at its end. begin is the index of the
// incomplete op in the text.
func (e *text) opFollows(begin int) bool {
	for rest := e.b[begin:]; ; {
		k := bytes.IndexByte(rest, '\n')
		if k < 0 {
			return false
		}
		rest = bytes.TrimLeft(rest[k+1:], " \t,\r")
		if len(rest) > 0 && (rest[0] == '{' || rest[0] == '#') {
			return true
		}
	}
}
