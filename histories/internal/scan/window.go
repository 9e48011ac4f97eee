package scan

import (
	"bytes"
	"fmt"
	"io"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A Window is the part of a text that is in memory. It begins at the current record, and
// grows until it holds the whole record. A record that is longer than the maximum for
// NewWindow is an error.
//
// The reader of a format takes its records from the Window one by one, and alone decides what
// is an error. Parsers only spare it work: see Skip.
type Window struct {
	B   []byte // the part of the text in memory
	End bool   // the text ends where B ends

	blocks blocks
	err    error // what ended the text, or nil
	max    int   // maximum size of a record, in bytes
	lines  int   // number of lines before B
	column int   // number of bytes of B's first line that precede B
	at     int   // index for which LineOf was called last
	line   int   // line of B[at] within B, from 0
}

// NewWindow returns a Window for reading the text r, whose records may have at most max
// bytes each. It reads nothing yet. If newParser is not nil, the caller must call Close.
func NewWindow(r io.Reader, max int, newParser func() Parser) *Window {
	return &Window{blocks: blocks{r: r, newParser: newParser}, max: max}
}

// Close ends the goroutines of the Parsers.
func (w *Window) Close() { w.blocks.stop() }

// More drops the text before B[from], and appends more text to B: at least as much as is
// left, if there is so much. So scanning a long record again after each call takes linear
// time in total.
func (w *Window) More(from int) error {
	left := len(w.B) - from
	if err := w.Fits(left); err != nil {
		return err
	}
	if w.err != nil {
		return readError{w.err}
	}
	w.drop(from)
	for w.err == nil && len(w.B) < max(2*left, 1) {
		w.take(w.blocks.next(), 0)
	}
	return nil
}

// Skip is like More, for a reader that is between two records at B[from]. If B ends there,
// Skip also commits and drops the records that the Parsers found in the text that follows.
func (w *Window) Skip(from int) error {
	if from < len(w.B) || w.err != nil {
		return w.More(from)
	}
	w.drop(from)
	for w.err == nil && len(w.B) == 0 {
		b := w.blocks.next()
		if b.parsed > 0 {
			if line, err := b.parser.Commit(w.lines + 1); err != nil {
				return commitError{err, line}
			}
			w.pass(b.text[:b.parsed], b.lines)
		}
		w.take(b, b.parsed)
	}
	return nil
}

// take appends the text of b from the given index on. A compressed file that is cut off ends
// like any other file.
func (w *Window) take(b *block, from int) {
	w.B, w.err = append(w.B, b.text[from:]...), b.err
	w.End = w.err == io.EOF || w.err == io.ErrUnexpectedEOF
}

func (w *Window) drop(n int) {
	w.pass(w.B[:n], w.LineOf(n)-1-w.lines)
	w.B, w.at, w.line = append(w.B[:0], w.B[n:]...), 0, 0
}

// pass counts text, which has the given number of line breaks, as lying before B.
func (w *Window) pass(text []byte, lines int) {
	if w.lines += lines; lines > 0 {
		w.column = len(text) - bytes.LastIndexByte(text, '\n') - 1
	} else {
		w.column += len(text)
	}
}

// Fits returns an error if n bytes are more than a record may have, according to the
// maximum for NewWindow.
func (w *Window) Fits(n int) error { return Fits(n, w.max) }

// Fits returns an error if a record has n bytes, and may have at most max.
func Fits(n, max int) error {
	if n > max {
		return TooLong("the record, whose end may be missing,", max)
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

// commitError is an error of Parser.Commit.
type commitError struct {
	error
	line int
}

// AtLine returns err with the file and the line of B[i]. An error from reading has no line,
// and one from a Parser has its own.
func (w *Window) AtLine(file string, i int, err error) error {
	switch e := err.(type) {
	case readError:
		return fmt.Errorf("read %s: %w", file, cause(e.error))
	case commitError:
		return AtLine(file, e.line, e.error)
	}
	return AtLine(file, w.LineOf(i), err)
}
