package scan

import (
	"bytes"
	"fmt"
	"io"

	"github.com/torture-harness/torture/internal/jsontext"
)

// A Window is the part of a text that is in memory. It begins at the current record, and
// grows until it holds the whole record. A record that is longer than the maximum for
// NewWindow is an error.
type Window struct {
	B   []byte // the part of the text in memory
	End bool   // the text ends where B ends

	r      io.Reader
	max    int // maximum size of a record, in bytes
	lines  int // number of lines before B
	column int // number of bytes of B's first line that precede B
	at     int // index for which LineOf was called last
	line   int // line of B[at] within B, from 0
}

// NewWindow returns a Window for reading the text r, whose records may have at most max
// bytes each. It reads nothing yet.
func NewWindow(r io.Reader, max int) *Window {
	return &Window{r: r, max: max, B: make([]byte, 0, Buffer)}
}

// More drops the text before B[from], and appends more text to B. If necessary, it
// doubles the buffer. So scanning a long record again after each call takes linear time
// in total.
func (w *Window) More(from int) error {
	left := w.B[from:]
	if err := w.Fits(len(left)); err != nil {
		return err
	}
	w.lines, w.at, w.line = w.LineOf(from)-1, 0, 0
	if k := bytes.LastIndexByte(w.B[:from], '\n'); k >= 0 {
		w.column = from - k - 1
	} else {
		w.column += from
	}
	if len(left) > cap(w.B)/2 {
		w.B = make([]byte, 0, 2*cap(w.B))
	}
	w.B = append(w.B[:0], left...)
	n, err := io.ReadFull(w.r, w.B[len(w.B):cap(w.B)])
	w.B = w.B[:len(w.B)+n]
	switch err {
	case nil:
	case io.EOF, io.ErrUnexpectedEOF:
		w.End = true
	default:
		return readError{err}
	}
	return nil
}

// Fits returns an error if n bytes are more than a record may have, according to the
// maximum for NewWindow.
func (w *Window) Fits(n int) error {
	if n > w.max {
		return TooLong("the record, whose end may be missing,", w.max)
	}
	return nil
}

// LineOf returns the number of the line that contains B[at], from 1. It is fast if at does
// not decrease between calls.
func (w *Window) LineOf(at int) int {
	if at = min(at, len(w.B)); at < w.at {
		w.at, w.line = 0, 0
	}
	w.line += bytes.Count(w.B[w.at:at], []byte("\n"))
	w.at = at
	return w.lines + w.line + 1
}

// InLine changes the position in a syntax error from an index in B to the column of its
// line. It returns other errors unchanged.
func (w *Window) InLine(err error) error {
	if s, ok := err.(*jsontext.SyntaxError); ok {
		if k := bytes.LastIndexByte(w.B[:s.At], '\n'); k >= 0 {
			s.At -= k + 1
		} else {
			s.At += w.column
		}
	}
	return err
}

// readError is an error from reading the file, rather than in the content of a line.
type readError struct{ error }

// AtLine returns err with the file and the line of B[i]. An error from reading has no line.
func (w *Window) AtLine(file string, i int, err error) error {
	if r, ok := err.(readError); ok {
		return fmt.Errorf("read %s: %w", file, cause(r.error))
	}
	return AtLine(file, w.LineOf(i), err)
}
