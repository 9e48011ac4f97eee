package scan

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/torture-harness/torture/internal/jsontext"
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
func EachLine(r io.Reader, file string, max int, each func(n int, line []byte) error) (cut int, err error) {
	lines := lineReader{r: r, max: max, buf: make([]byte, 0, Buffer)}
	for n := 1; ; n++ {
		line, err := lines.next()
		if err == io.EOF {
			return cut, nil
		}
		if err == nil && len(line) > max || err == errLong {
			return 0, AtLine(file, n, TooLong("the line", max))
		}
		if err != nil {
			return 0, fmt.Errorf("read %s, line %d: %w", file, n, cause(err))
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

// Buffer is the initial size of buffers for text. Most lines fit into it. Tests reduce it.
var Buffer = 256 << 10

// errLong is the error for a line that is too long. The rest of the line may still be
// unread.
var errLong = errors.New("the line is too long")

// lineReader splits a text into lines. If a line is longer than max, next may return
// errLong before it has read the whole line.
type lineReader struct {
	r    io.Reader
	max  int
	buf  []byte
	from int // index of the next line in buf
	seen int // buf[from:seen] contains no line break
	end  bool
}

// next returns the next line without its line break, or io.EOF. The last line may lack the
// line break.
func (l *lineReader) next() ([]byte, error) {
	for {
		if k := bytes.IndexByte(l.buf[l.seen:], '\n'); k >= 0 {
			line := l.buf[l.from : l.seen+k]
			l.from = l.seen + k + 1
			l.seen = l.from
			return line, nil
		}
		if l.seen = len(l.buf); l.end {
			line := l.buf[l.from:]
			if l.from = l.seen; len(line) == 0 {
				return nil, io.EOF
			}
			return line, nil
		}
		if l.seen-l.from > l.max {
			return nil, errLong
		}
		if err := l.fill(); err != nil {
			return nil, err
		}
	}
}

// fill reads more text into buf. If little room is left, it first moves the unread text
// to the beginning of buf, or of a larger buffer. Moving the text before each read would
// take quadratic time if reads are small.
func (l *lineReader) fill() error {
	if left := l.buf[l.from:]; cap(l.buf)-len(l.buf) <= cap(l.buf)/4 || len(left) == 0 {
		if len(left) > cap(l.buf)/2 {
			l.buf = make([]byte, 0, 2*cap(l.buf))
		}
		l.buf = append(l.buf[:0], left...)
		l.from, l.seen = 0, len(l.buf)
	}
	n, err := l.r.Read(l.buf[len(l.buf):cap(l.buf)])
	l.buf = l.buf[:len(l.buf)+n]
	if err == io.EOF {
		l.end, err = true, nil
	}
	return err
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
