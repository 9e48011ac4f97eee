// Package commandtest tests hunts, runs with --bin, shared copies and the files of CI jobs through the command line.
// They share one test program, since each would link the whole command.
package commandtest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/clitest/astorture"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/sim/tracer"
)

func TestMain(m *testing.M) { astorture.Main(m) }

// interpreter returns the path of Python itself. A wrapper of a version manager would slow down each start.
var interpreter = sync.OnceValues(func() (string, error) {
	path, err := exec.Command("python3", "-c", "import sys; print(sys.executable)").Output()
	return strings.TrimSpace(string(path)), err
})

// python returns the value of --bin for a Python program with its arguments.
func python(t testing.TB, words ...string) string {
	t.Helper()
	path, err := interpreter()
	if err != nil {
		t.Skip("python3:", err)
	}
	command := shell.Word(path)
	for _, word := range words {
		command += " " + shell.Word(word)
	}
	return command
}

// goNode builds testdata/gonode, and returns its path.
func goNode(t testing.TB) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "gonode")
	if out, err := exec.Command("go", "build", "-o", path, "./testdata/gonode").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return path
}

// needVirtualTime skips a test on a machine that refuses the tracer.
func needVirtualTime(t testing.TB) {
	t.Helper()
	p, err := tracer.Start(tracer.Command{Path: "/bin/sh", Args: []string{"sh"}, Stderr: new(strings.Builder)})
	if err != nil {
		t.Skip("no virtual time:", err)
	}
	p.Close()
}

// torture runs a command with a new store, and returns that too. The words of line are followed by more.
func torture(t *testing.T, line string, more ...string) (_ clitest.Result, store string) {
	t.Helper()
	store = t.TempDir()
	return clitest.Run(t, append(append(strings.Fields(line), more...), "--store", store)...), store
}

// says fails the test unless the output has each phrase, wherever its lines break.
func says(t *testing.T, r clitest.Result, code int, phrases ...string) {
	t.Helper()
	r.Stdout, r.Stderr = strings.Join(strings.Fields(r.Stdout+r.Stderr), " "), ""
	r.Want(t, code, phrases...)
}
