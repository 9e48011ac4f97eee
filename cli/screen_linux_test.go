package cli

import (
	"io"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/ansi"
	"github.com/torture-harness/torture/internal/layout"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A session runs commands in one folder, on a terminal of 80 by 24.
type session struct {
	t   *testing.T
	dir string
}

func newSession(t *testing.T) session {
	t.Parallel()
	short.Skip(t, "whole commands on a terminal")
	return session{t, t.TempDir()}
}

// command returns the command of a line without quotes, such as "torture list".
func (s session) command(line string) *exec.Cmd {
	words := strings.Fields(line)
	cmd := exec.Command(self(s.t), words[1:]...)
	cmd.Args[0], cmd.Dir = words[0], s.dir
	return cmd
}

// erased matches a line of progress, up to the sequence that erases it.
var erased = regexp.MustCompile(`[^\n]*\r\x1b\[K`)

// endsInCommand matches a line that the terminal may wrap, since only a command follows its label.
var endsInCommand = regexp.MustCompile(`^(\w*) +torture [a-z]+ `)

// shows runs a command, and returns the lines that stay on the terminal, without colours. It
// verifies the exit code, and that the lines fit.
func (s session) shows(code int, line string) []string {
	s.t.Helper()
	display, program := pseudoTerminal(s.t, 80)
	cmd := s.command(line)
	cmd.Stdout, cmd.Stderr = program, program
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	program.Close()
	raw, _ := io.ReadAll(display) // ends with an error once the command has closed the terminal
	_ = cmd.Wait()                // the exit code is verified below
	text := strings.ReplaceAll(string(ansi.Strip(erased.ReplaceAll(raw, nil))), "\r\n", "\n")
	if got := cmd.ProcessState.ExitCode(); got != code {
		s.t.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, text)
	}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for _, row := range lines {
		if layout.Width(row) > 80 && !endsInCommand.MatchString(row) {
			s.t.Errorf("%s: this line has %d columns: %s", line, layout.Width(row), row)
		}
	}
	return lines
}

// piped runs a command without a terminal, and returns its stdout.
func (s session) piped(line string) string {
	out, _ := s.command(line).Output() // the error is the verdict
	return string(out)
}

// lastRun returns the directory of the newest run, from the session's folder.
func (s session) lastRun() string {
	s.t.Helper()
	runs, err := fs.Glob(os.DirFS(s.dir), "runs/2*")
	if err != nil || len(runs) == 0 {
		s.t.Fatalf("no run in %s: %v", s.dir, err)
	}
	return runs[len(runs)-1]
}

// With --verbose, a terminal shows the words of a pipe in narrower lines.
func TestTerminalHasTheWordsOfAPipe(t *testing.T) {
	s := newSession(t)
	s.piped("torture gen list-append --anomaly G2-item --out h.edn")
	s.piped("torture run 2pc --bug forget-prepared --time-limit 8s --world sim --swarm --seed 1")
	for _, line := range []string{"torture check h.edn", "torture check " + s.lastRun()} {
		piped := s.piped(line)
		if !slices.ContainsFunc(strings.Split(piped, "\n"), func(row string) bool { return len(row) > 110 }) {
			t.Errorf("%s: a pipe has no long line:\n%s", line, piped)
		}
		shown := strings.Join(s.shows(exitInvalid, line+" --verbose"), "\n")
		dense := strings.NewReplacer(" ", "", "\n", "")
		if !strings.HasPrefix(dense.Replace(shown), dense.Replace(piped)) {
			t.Errorf("%s: a terminal shows\n%s\nand a pipe\n%s", line, shown, piped)
		}
	}
}

func TestTerminalAbridgesWhatWasChecked(t *testing.T) {
	s := newSession(t)
	const run, late = "torture run raft --world sim --seed 2 --nemesis kill --aim one --time-limit 3s", "a final read of every written key"
	if shown := strings.Join(s.shows(exitValid, run), "\n"); strings.Contains(shown, late) ||
		!regexp.MustCompile(`\nchecked register: linearizability per key; and \d+ more \(--verbose\)\n`).MatchString(shown) {
		t.Errorf("the list is not abridged:\n%s", shown)
	}
	for _, whole := range []string{s.piped(run), strings.Join(s.shows(exitValid, "torture check "+s.lastRun()+" --verbose"), "\n")} {
		if !strings.Contains(whole, late) {
			t.Errorf("the list lacks %q:\n%s", late, whole)
		}
	}
}

// Package layout has a list of the commands, by which it finds them in a line.
func TestNoCommandIsFolded(t *testing.T) {
	for _, cmd := range visibleCommands(testApp(nil))[1:] {
		if line := cmd.CommandPath() + " with some long arguments"; layout.Fold(line, 20) != line {
			t.Errorf("%s is folded", cmd.CommandPath())
		}
	}
}
