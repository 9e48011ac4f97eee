package child

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

// Limits of what an error quotes.
const (
	tailBytes    = 4096
	tailLines    = 15
	excerptBytes = 400
)

// Log passes the stderr of a process on to a file, and remembers its end.
type Log struct {
	File io.WriteCloser // nil: none
	err  error          // the first one of File
	tail []byte
	held string // the unfinished last line, if it ends like the beginning of a secret
	once sync.Once
}

// heldMax is the number of bytes of an unfinished line that a Log keeps back.
const heldMax = 1 << 20

// Write masks the inherited secrets at once, since no file of a run names them for a later reader. It never fails,
// since the process would then die of a broken pipe.
func (l *Log) Write(b []byte) (int, error) {
	text := l.held + string(b)
	end := len(text)
	if envsecret.Set().Unfinished(text) > 0 { // the whole line waits, since a cut within it could split an earlier secret
		end = max(strings.LastIndexByte(text, '\n')+1, len(text)-heldMax)
	}
	l.held = text[end:]
	l.pass([]byte(envsecret.Set().Text(text[:end])))
	return len(b), nil
}

func (l *Log) pass(text []byte) {
	l.tail = append(l.tail, text...)
	l.tail = l.tail[max(0, len(l.tail)-tailBytes):]
	if l.File != nil && l.err == nil {
		_, l.err = l.File.Write(text)
	}
}

// Close closes File once, and returns its first error.
func (l *Log) Close() error {
	l.once.Do(func() {
		if l.held != "" {
			l.pass([]byte(envsecret.Set().Beginning(l.held)))
		}
		if l.File == nil {
			return
		}
		if err := l.File.Close(); l.err == nil {
			l.err = err
		}
	})
	return l.err
}

// Quote returns the details of an error, each after a line break: the request to the program, its
// line on stdout, and the end of stderr. The first two may be nil. The process must have ended.
func (l *Log) Quote(request, stdout []byte) (details string) {
	if request != nil {
		details += "\n  request: " + excerpt(request)
	}
	if stdout != nil {
		details += "\n  stdout:  " + excerpt(stdout)
	}
	all := bytes.FieldsFunc(l.tail, func(r rune) bool { return r == '\n' || r == '\r' })
	for _, line := range all[max(0, len(all)-tailLines):] {
		details += "\n  stderr:  " + excerpt([]byte(secret.MaskPositions(string(line))))
	}
	return details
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
