// Package clitest runs the command torture for tests. The test program itself acts as torture, see Main.
package clitest

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/testaid/teststate"
)

// Exit codes of torture. They repeat those of package cli, so that a test fails if one changes.
const (
	ExitValid   = 0
	ExitInvalid = 1
	ExitUnknown = 2
	ExitVacuous = 3
	ExitUsage   = 254
	ExitFailed  = 255
)

// Seed is the seed of each run without --seed. Some random seeds are vacuous, or miss a planted bug.
const Seed = 1234567

// EnvFileSize is the environment variable that limits the size of each file that a command writes, in bytes.
const EnvFileSize = "TORTURE_TEST_FILE_SIZE"

// Main runs the tests, and exits. If the test program is called torture, or if its first argument is a command,
// Main calls torture instead, which must exit.
func Main(m *testing.M, torture func()) {
	spec.NewSeed = func() uint64 { return Seed }
	if filepath.Base(os.Args[0]) == "torture" || len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		limitFileSize()
		torture()
	}
	if os.Getenv("TORTURE_DOCKER") != "1" {
		os.Setenv("DOCKER_HOST", NoEngine) // an engine is only for the tests that need one
	}
	flag.Parse()
	_ = flag.Set("test.parallel", "8") // those that are parallel wait for processes, most of the time
	code := teststate.Run(m)
	if builtDir != "" {
		os.RemoveAll(builtDir)
	}
	os.Exit(code)
}

// Self returns the path of the test program, which is torture if its first argument
// is a command.
func Self(t *testing.T) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Run runs a command in its own process, so that other tests need not wait: a
// process simulates only one run at a time.
func Run(t *testing.T, args ...string) Result {
	t.Helper()
	return Start(t, Self(t), nil, args...).Wait(t)
}

// Start starts a program in its own process.
func Start(t *testing.T, program string, env []string, args ...string) *Command {
	t.Helper()
	p := &Command{Cmd: exec.Command(program, args...)}
	p.Stdout, p.Stderr = &p.Out, &p.Errs
	p.Env = append(os.Environ(), env...)
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Process.Kill() })
	return p
}

// A Command is a process that a test has started.
type Command struct {
	*exec.Cmd
	Out, Errs bytes.Buffer // to be read after Wait
}

// Wait waits for the end of the command. If a signal killed it, the code is -1.
func (p *Command) Wait(t *testing.T) Result {
	t.Helper()
	var exit *exec.ExitError
	if err := p.Cmd.Wait(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return Result{p.Args[1:], p.ProcessState.ExitCode(), p.Out.String(), p.Errs.String()}
}

// A Result has the exit code and the output of a command.
type Result struct {
	Args           []string
	Code           int
	Stdout, Stderr string
}

// Want checks the exit code, and that the output contains all words.
func (d Result) Want(t *testing.T, code int, words ...string) {
	t.Helper()
	if d.Code != code {
		t.Errorf("torture %s: exit %d, want %d\n%s", strings.Join(d.Args, " "), d.Code, code, d)
	}
	for _, w := range words {
		if !strings.Contains(d.Stdout+d.Stderr, w) {
			t.Errorf("torture %s: does not say %q:\n%s", strings.Join(d.Args, " "), w, d)
		}
	}
	seen := map[string]bool{}
	for line := range strings.Lines(d.Stdout + d.Stderr) {
		if strings.HasPrefix(line, "torture") && seen[line] {
			t.Errorf("torture %s: says twice: %s", strings.Join(d.Args, " "), line)
		}
		seen[line] = true
	}
}

func (d Result) String() string { return "stdout:\n" + d.Stdout + "stderr:\n" + d.Stderr }

// Decode parses the output of --json.
func Decode[T any](t *testing.T, d Result) T {
	t.Helper()
	var v T
	dec := json.NewDecoder(strings.NewReader(d.Stdout))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&v); err != nil || dec.More() {
		t.Fatalf("torture %s: stdout is not one JSON value: %v\n%s", strings.Join(d.Args, " "), err, d)
	}
	return v
}
