package scan

import (
	"bytes"
	"fmt"
	"io"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// EachLine calls the function each for every line of r that is not blank, with the number
// of the line, from 1. The line is valid until the function returns. file is the name of
// r for error messages.
//
// The last line may be incomplete, because its writer was killed or a machine lost power.
// For such a line, the function must return jsontext.ErrCut. Then cut is the number of the line,
// otherwise 0.
//
// EachLine fails if the function returns another error, if an incomplete line is not the
// last one, or if a line has more than max bytes.
//
// If newParser is not nil, the function only gets the lines that its Parsers leave.
func EachLine(r io.Reader, file string, max int, newParser func() Parser, each func(n int, line []byte) error) (cut int, err error) {
	w := NewWindow(r, max, newParser)
	defer w.Close()
	for from := 0; ; {
		line, _, whole := bytes.Cut(w.B[from:], []byte("\n"))
		n := w.LineOf(from)
		switch {
		case len(line) > max:
			return 0, AtLine(file, n, TooLong("the line", max))
		case whole:
			from += len(line) + 1
		case w.err == nil:
			more := w.Skip
			if cut != 0 { // any further record is an error
				more = w.More
			}
			if err := more(from); err != nil {
				return 0, w.AtLine(file, from, err)
			}
			from = 0
			continue
		case w.err != io.EOF:
			return 0, fmt.Errorf("read %s, line %d: %w", file, n, cause(w.err))
		case len(line) == 0:
			return cut, nil
		default:
			from += len(line)
		}
		// After a power failure, a file system may leave NULs in place of lost data.
		damaged := len(line) > 0 && line[len(line)-1] == 0
		if !damaged && jsontext.SkipSpace(line, 0) == len(line) {
			continue
		}
		if cut != 0 {
			return 0, AtLine(file, cut, fmt.Errorf("%w, although more records follow", jsontext.ErrCut))
		}
		if !damaged {
			err = each(n, line)
		}
		switch {
		case damaged || err == jsontext.ErrCut:
			cut = n
		case err != nil:
			return 0, AtLine(file, n, err)
		}
	}
}

// flushAt is the approximate number of bytes that WriteLines writes at once.
const flushAt = 64 << 10

// WriteLines writes n lines to w. appendLine appends line i, without its line break, to
// dst.
func WriteLines(w io.Writer, n int, appendLine func(dst []byte, i int) []byte) error {
	var buf []byte
	for i := range n {
		buf = append(appendLine(buf, i), '\n')
		if len(buf) >= flushAt || i == n-1 {
			if _, err := w.Write(buf); err != nil {
				return err
			}
			buf = buf[:0]
		}
	}
	return nil
}
