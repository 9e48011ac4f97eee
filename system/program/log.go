package program

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Limits of what an error quotes.
const (
	tailBytes    = 4096
	tailLines    = 15
	excerptBytes = 400
)

// log passes the stderr of a process on to a file, and remembers its end.
type log struct {
	file io.WriteCloser // nil: none
	err  error          // the first one of file
	tail []byte
	once sync.Once
}

// Write never fails, since the process would then die of a broken pipe.
func (l *log) Write(b []byte) (int, error) {
	l.tail = append(l.tail, b...)
	l.tail = l.tail[max(0, len(l.tail)-tailBytes):]
	if l.file != nil && l.err == nil {
		_, l.err = l.file.Write(b)
	}
	return len(b), nil
}

func (l *log) close() error {
	l.once.Do(func() {
		if l.file == nil {
			return
		}
		if err := l.file.Close(); l.err == nil {
			l.err = err
		}
	})
	return l.err
}

// lines returns the last lines. The process must have ended.
func (l *log) lines() [][]byte {
	all := bytes.FieldsFunc(l.tail, func(r rune) bool { return r == '\n' || r == '\r' })
	return all[max(0, len(all)-tailLines):]
}

// excerpt returns the start of a line, in a form that is safe for a terminal.
func excerpt(line []byte) string {
	text := string(line)
	if len(text) > excerptBytes {
		text = strings.ToValidUTF8(text[:excerptBytes], "") + "…"
	}
	control := func(r rune) bool { return r != '\t' && !unicode.IsPrint(r) }
	if text == "" || !utf8.ValidString(text) || strings.ContainsFunc(text, control) {
		return strconv.Quote(text)
	}
	return text
}
