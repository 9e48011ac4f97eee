// Package tty runs commands on a pseudo-terminal, so that a test sees what a user does.
package tty

import (
	"io"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/creack/pty"

	"github.com/torture-harness/torture/internal/base/ansi"
)

// erased matches a line of progress, up to the sequence that erases it.
var erased = regexp.MustCompile(`[^\n]*\r\x1b\[K`)

// Run runs cmd on a terminal with that many columns, outside of any CI system. It returns the text that stays on the
// terminal, without colours. cmd.ProcessState has the exit code.
func Run(t testing.TB, cmd *exec.Cmd, columns uint16) string {
	t.Helper()
	cmd.Env = append(cmd.Environ(), "CI=")
	display, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: 24, Cols: columns})
	if err != nil {
		t.Fatal(err)
	}
	defer display.Close()
	raw, _ := io.ReadAll(display) // ends with an error once the command has closed the terminal
	_ = cmd.Wait()                // the caller verifies the exit code
	return strings.ReplaceAll(string(ansi.Strip(erased.ReplaceAll(raw, nil))), "\r\n", "\n")
}
