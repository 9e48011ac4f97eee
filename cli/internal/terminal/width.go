package terminal

import (
	"cmp"
	"strings"

	"golang.org/x/term"

	"github.com/torture-harness/torture/internal/base/layout"
)

// usualColumns is the width of a terminal that does not report one.
const usualColumns = 80

// Columns returns the present width of the terminal, or 0 if s writes to no terminal.
func (s *screen) Columns() int {
	if !Is(s) {
		return 0
	}
	return cmp.Or(widthOf(s.w.(interface{ Fd() uintptr }).Fd()), usualColumns)
}

// fit cuts line so that it fits into one row of a terminal with width columns. A
// cut line ends with an ellipsis. The last column stays free, since some terminals
// start a new row once it is filled. With width 0, which means unknown, fit
// returns the whole line.
func fit(line string, width int) string {
	room := width - 1
	if width <= 0 || strings.IndexFunc(line, func(r rune) bool { room -= layout.Columns(r); return room < 0 }) < 0 {
		return line
	}
	room = width - 2 // beside the ellipsis
	end := strings.IndexFunc(line, func(r rune) bool { room -= layout.Columns(r); return room < 0 })
	return line[:max(end, 0)] + "…"
}

// widthOf returns the present number of columns of the terminal fd, or 0 if that is unknown.
func widthOf(fd uintptr) int {
	columns, _, _ := term.GetSize(int(fd))
	return columns
}
