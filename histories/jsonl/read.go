// Package jsonl reads and writes histories in JSON: one op on each line, as torture writes
// them, or in the forms of other tools.
package jsonl

import (
	"bufio"
	"bytes"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Read reads ops in JSON: one on each line, over several lines, or all in one array. It
// passes every op to the function each, as a JSON object on a single line, with the
// number of the op's first line in the file. The object is valid until the function
// returns.
//
// An op of more than max bytes is an error. file is the name for error messages. An
// incomplete op at the end of the file is left out. torn is the number of such ops: 0 or
// 1.
func Read(in *bufio.Reader, file string, max int, each func(line int, op []byte) error) (torn int, err error) {
	cut, err := read(in, file, max, each, nil)
	return min(cut, 1), err
}

// ReadInto reads ops like Read, and adds them to r. It parses on several processors. The
// result and the error are those of Read with r.Op.
func ReadInto(in *bufio.Reader, file string, max int, r *histories.Reader) (torn int, err error) {
	cut, err := read(in, file, max, r.Op, r)
	return min(cut, 1), err
}

// ReadWhole reads ops like Read, but an incomplete last op is an error.
func ReadWhole(in *bufio.Reader, file string, max int, each func(line int, op []byte) error) error {
	cut, err := read(in, file, max, each, nil)
	if err == nil && cut > 0 {
		err = scan.AtLine(file, cut, jsontext.ErrCut)
	}
	return err
}

// read reads ops like Read. If the last op is incomplete, cut is the number of its first
// line, otherwise 0. If r is not nil, it takes the ops that are parsed ahead.
func read(in *bufio.Reader, file string, max int, each func(line int, op []byte) error, r *histories.Reader) (cut int, err error) {
	array := firstByte(in) == '['
	lines := !array && !indented(in)
	var newParser func() scan.Parser
	if r != nil {
		newParser = func() scan.Parser { return &parser{Batch: r.NewBatch(), max: max, lines: lines, array: array} }
	}
	if lines {
		return scan.EachLine(in, file, max, newParser, each)
	}
	w := scan.NewWindow(in, max, newParser)
	defer w.Close()
	return readValues(w, file, array, each)
}

// firstByte returns the first byte that is not white space, or 0.
func firstByte(in *bufio.Reader) byte {
	head, _ := in.Peek(4 << 10)
	if i := jsontext.SkipSpace(head, 0); i < len(head) {
		return head[i]
	}
	return 0
}

// indented reports whether the first object of a file continues on the next line. If that
// line begins with another object, the result is false: the first object is only
// incomplete.
func indented(in *bufio.Reader) bool {
	head, _ := in.Peek(in.Size())
	from := jsontext.SkipSpace(head, 0)
	k := bytes.IndexByte(head[from:], '\n')
	if k < 0 {
		return false
	}
	if _, err := jsontext.SkipValue(head[from:from+k], 0, 0); err != jsontext.ErrCut {
		return false
	}
	next := jsontext.SkipSpace(head, from+k)
	return next < len(head) && head[next] != '{'
}

// readValues reads ops that may each take several lines. They are in a JSON array, as for
// elle-cli, or follow one another, as jq prints them.
func readValues(w *scan.Window, file string, array bool, each func(line int, op []byte) error) (cut int, err error) {
	v := values{Window: w}
	at := func(i int, err error) error { return v.AtLine(file, i, v.InLine(err)) }
	more, err := v.next(false)
	if array && err == nil {
		v.i++
		more, err = v.next(false)
	}
	var one []byte // an op on a single line
	for n := 0; err == nil; n++ {
		switch {
		case !more && array:
			return v.LineOf(v.i), nil
		case !more:
			return 0, nil
		case array && v.B[v.i] == ']' && n == 0:
			return 0, v.expectEnd(file)
		}
		end, err := v.value()
		if err == jsontext.ErrCut {
			return v.LineOf(v.i), nil
		}
		if err != nil {
			return 0, at(end, err)
		}
		one = jsontext.AppendRaw(one[:0], v.B[v.i:end])
		if err := each(v.LineOf(v.i), one); err != nil {
			return 0, v.AtLine(file, v.i, err)
		}
		v.i = end
		if more, err = v.next(!array); err != nil {
			return 0, at(v.i, err)
		}
		if !array || !more {
			continue
		}
		switch v.B[v.i] {
		case ',':
			v.i++
		case ']':
			return 0, v.expectEnd(file)
		default:
			return 0, at(v.i, jsontext.Wrong(v.B, v.i, "a comma or ]"))
		}
		if more, err = v.next(true); err != nil {
			return 0, at(v.i, err)
		}
	}
	return 0, at(v.i, err)
}

// values splits a text into JSON values.
type values struct {
	*scan.Window
	i int // index in B of the next byte to read
}

// next skips white space. It reports whether any text follows the white space. If ahead
// is true, it also skips ops that were parsed ahead, in an array with their commas.
func (v *values) next(ahead bool) (bool, error) {
	more := v.More
	if ahead {
		more = v.Skip
	}
	for {
		if v.i = jsontext.SkipSpace(v.B, v.i); v.i < len(v.B) {
			return true, nil
		}
		if v.End {
			return false, nil
		}
		if err := more(v.i); err != nil {
			return false, err
		}
		v.i = 0
	}
}

// value returns the index after the JSON value at the current position. If the value is
// invalid, end is the position of the error. If the text ends within the value, the error
// is jsontext.ErrCut.
func (v *values) value() (end int, err error) {
	for {
		end, err = jsontext.SkipValue(v.B, v.i, 0)
		if v.End || err != jsontext.ErrCut && end < len(v.B) {
			if err == jsontext.ErrCut {
				end = len(v.B)
			}
			if long := v.Fits(end - v.i); long != nil { // as if the text had come in smaller parts
				return v.i, long
			}
			return end, err
		}
		if err := v.More(v.i); err != nil {
			return v.i, err
		}
		v.i = 0
	}
}

// expectEnd returns an error if anything follows the closing bracket at the current
// position.
func (v *values) expectEnd(file string) error {
	v.i++
	more, err := v.next(false)
	if err == nil && more {
		err = jsontext.Wrong(v.B, v.i, "the end of the file")
	}
	if err != nil {
		return v.AtLine(file, v.i, v.InLine(err))
	}
	return nil
}
