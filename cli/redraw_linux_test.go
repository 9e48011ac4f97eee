package cli

import (
	"bufio"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/creack/pty"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// pseudoTerminal returns both ends of a terminal with this number of columns.
func pseudoTerminal(t *testing.T, columns uint16) (screen, program *os.File) {
	t.Helper()
	screen, program, err := pty.Open()
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() {
		screen.Close()
		program.Close()
	})
	resize(t, screen, columns)
	return screen, program
}

func resize(t *testing.T, screen *os.File, columns uint16) {
	t.Helper()
	err := pty.Setsize(screen, &pty.Winsize{Rows: 24, Cols: columns})
	if err != nil {
		t.Fatal(err)
	}
}

// Redraw cuts its text to the present width of the terminal. The text is erased
// before anything else is printed.
func TestRedrawFollowsTheWidth(t *testing.T) {
	display, program := pseudoTerminal(t, 30)
	s, screenful := terminal.New(program), bufio.NewReader(display)
	shown := func(want string) {
		t.Helper()
		if _, err := program.WriteString("#"); err != nil {
			t.Fatal(err)
		}
		if got, err := screenful.ReadString('#'); err != nil || got != want+"#" {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
	}
	line := strings.Repeat("0123456789", 10)
	for _, width := range []uint16{30, 80, 20} {
		resize(t, display, width)
		terminal.Redraw(s, line)
		shown(terminal.EraseLine + line[:width-2] + "…")
	}
	resize(t, display, 200)
	terminal.Redraw(s, line)
	shown(terminal.EraseLine + line)
	if _, err := s.Write([]byte("a remark\n")); err != nil {
		t.Fatal(err)
	}
	shown(terminal.EraseLine + "a remark\r\n")
}

// The progress of each command fits into one row.
func TestProgressFitsTheTerminal(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the progress of long commands")
	for _, args := range [][]string{
		{"hunt", "raft", "--seeds", "3", "--workers", "1", "--twice", "0"},
		{"run", "raft", "--world", "sim", "--seed", "1"},
	} {
		display, program := pseudoTerminal(t, 40)
		cmd := exec.Command(clitest.Self(t), append(args, "--store", t.TempDir())...)
		cmd.Stderr = program
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		program.Close()
		var all strings.Builder
		for b := make([]byte, 4096); ; { // until nobody has the other end
			n, err := display.Read(b)
			all.Write(b[:n])
			if err != nil {
				break
			}
		}
		if err := cmd.Wait(); err != nil {
			t.Fatalf("%q: %v\n%s", args, err, &all)
		}
		drawn := regexp.MustCompile(`\r\x1b\[K([^\r\n]+)`).FindAllStringSubmatch(all.String(), -1)
		if len(drawn) == 0 {
			t.Errorf("%q draws no progress: %q", args, &all)
		}
		for _, line := range drawn {
			if n := utf8.RuneCountInString(line[1]); n >= 40 {
				t.Errorf("%q: %d columns: %q", args, n, line[1])
			}
		}
	}
}
