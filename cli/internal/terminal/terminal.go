// Package terminal makes text from outside safe to print, and draws lines of
// progress.
//
// Histories, logs and file names come from other people. Without this package,
// control characters in them could forge output or change the user's terminal.
package terminal

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"sync"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/torture-harness/torture/report"
)

// A screen is a writer that escapes control characters. See New.
type screen struct {
	mu      sync.Mutex
	w       io.Writer
	partial []byte // the start of a character or colour that the last Write did not complete
	line    commandGuard
	drawn   bool // the last line is from Redraw, and the next Write replaces it
}

// New returns a writer that escapes control characters as JSON does, such as
// \u001b, and writes the result to w. JSON therefore keeps its meaning.
// Line breaks and tabs pass. So do the colours of a report if w is a terminal.
// No line that it writes is a command to a CI runner, such as ::error::.
// The writer may be used concurrently.
func New(w io.Writer) io.Writer { return &screen{w: w} }

// colours lists the escape sequences of reports. They change only the colour
// and weight of text.
var colours = [][]byte{
	[]byte("\x1b[0m"), []byte("\x1b[1m"), []byte("\x1b[2m"), []byte("\x1b[31m"), []byte("\x1b[32m"), []byte("\x1b[33m"),
	[]byte("\x1b[1;31m"), []byte("\x1b[1;32m"), []byte("\x1b[1;33m"),
}

func (s *screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.drawn {
		s.drawn = false
		if _, err := io.WriteString(s.w, EraseLine); err != nil {
			return 0, err
		}
	}
	text := b
	if len(s.partial) > 0 {
		text = append(s.partial, b...)
		s.partial = nil
	}
	if printable(text) {
		if _, err := s.w.Write(s.line.defuse(text)); err != nil {
			return 0, err
		}
		return len(b), nil
	}
	var safe []byte
	for i := 0; i < len(text); {
		r, n := utf8.DecodeRune(text[i:])
		rest := text[i:]
		switch {
		case r == '\x1b':
			k := slices.IndexFunc(colours, func(c []byte) bool { return bytes.HasPrefix(rest, c) })
			if k >= 0 && Is(s.w) {
				n = len(colours[k])
				safe = append(safe, rest[:n]...)
			} else if len(rest) < len(colours[len(colours)-1]) && slices.ContainsFunc(colours, func(c []byte) bool { return bytes.HasPrefix(c, rest) }) {
				s.partial, n = bytes.Clone(rest), len(rest)
			} else {
				safe = appendEscaped(safe, r)
			}
		case r == utf8.RuneError && n == 1 && !utf8.FullRune(rest):
			s.partial, n = bytes.Clone(rest), len(rest)
		case r == utf8.RuneError && n == 1:
			safe = fmt.Appendf(safe, `\x%02x`, rest[0])
		case r == '\n' || r == '\t' || unicode.IsPrint(r):
			safe = append(safe, rest[:n]...)
		default:
			safe = appendEscaped(safe, r)
		}
		i += n
	}
	if _, err := s.w.Write(s.line.defuse(safe)); err != nil {
		return 0, err
	}
	return len(b), nil
}

// printable reports whether text has only printable ASCII characters, line
// breaks and tabs. Most text has, and needs no further look.
func printable(text []byte) bool {
	for _, c := range text {
		if (c < ' ' || c > '~') && c != '\n' && c != '\t' {
			return false
		}
	}
	return true
}

// appendEscaped appends r as a JSON escape: one \uXXXX, or two for a character
// outside of the basic plane.
func appendEscaped(dst []byte, r rune) []byte {
	if high, low := utf16.EncodeRune(r); high != unicode.ReplacementChar {
		return fmt.Appendf(dst, `\u%04x\u%04x`, high, low)
	}
	return fmt.Appendf(dst, `\u%04x`, r)
}

// Redraw shows text as the last line of a terminal, without a line break. It
// replaces the text of the Redraw before, and an empty text only removes that. It
// cuts text to the terminal's present width, since the next Redraw could not erase a
// second row. Redraw does nothing if w is not from New, or not for a terminal.
func Redraw(w io.Writer, text string) {
	s, ok := w.(*screen)
	if !ok || !Is(s) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if text == "" && !s.drawn {
		return
	}
	s.drawn = text != ""
	fmt.Fprint(s.w, EraseLine+fit(report.Plain(text, 1000), widthOf(s.w.(interface{ Fd() uintptr }).Fd())))
}

// EraseLine makes a terminal erase its last line.
const EraseLine = "\r\x1b[K"

// Is reports whether w is a terminal, or a writer of New for one.
func Is(w io.Writer) bool {
	if s, ok := w.(*screen); ok {
		w = s.w
	}
	f, ok := w.(interface{ Fd() uintptr })
	return ok && term.IsTerminal(int(f.Fd()))
}
