package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/report"
)

// A console is the output of a command. Its methods need none of the program's targets, runs or limits.
type console struct {
	stdout, stderr io.Writer
	json           bool   // results are printed as JSON
	verbose        bool   // a terminal gets results in detail
	program        string // the beginning of printed commands
}

// console returns the output of the command, whose flags must be parsed.
func (a *app) console() console { return console{a.stdout, a.stderr, a.json, a.verbose, a.torture()} }

// columnsOf returns the present width of w, or 0 unless w is stdout or stderr of a terminal.
func columnsOf(w io.Writer) int {
	if t, ok := w.(interface{ Columns() int }); ok {
		return t.Columns()
	}
	return 0
}

// fitted returns a writer of whole lines that fits them to the terminal w. If w is no terminal, it returns w.
// Data such as JSON must bypass it.
func fitted(w io.Writer) io.Writer {
	if columns := columnsOf(w); columns > 0 {
		return &layout.Screen{Out: w, Width: columns}
	}
	return w
}

// screen returns stdout as a Screen, or nil if it is no terminal.
func (con console) screen() *layout.Screen {
	columns := columnsOf(con.stdout)
	if columns == 0 {
		return nil
	}
	return &layout.Screen{Out: con.stdout, Width: columns}
}

// warn prints a line to stderr. It may contain text from outside, such as file names.
func (con console) warn(format string, args ...any) {
	fmt.Fprintln(fitted(con.stderr), report.Plain(fmt.Sprintf(format, args...), 4000))
}

func (a *app) warn(format string, args ...any) { a.console().warn(format, args...) }

// warnLines is like warn for a message that may have several lines, as the error of a run does.
// The further lines are indented, so text from outside cannot pass for a message of its own.
func (con console) warnLines(message string) {
	indent := ""
	for line := range strings.Lines(message) {
		if line = strings.TrimRight(line, " \r\n"); line != "" {
			con.warn("%s%s", indent, line)
			indent = "    "
		}
	}
}

// inform prints a message to stderr about work that takes long, such as building an image.
func (a *app) inform(what string) { fmt.Fprintln(fitted(a.stderr), what) }
