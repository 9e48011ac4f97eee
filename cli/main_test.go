package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/process"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/targets/all"
)

// TestMain makes the test program torture itself if it is called torture, as in
// scripts, or if its first argument is a command.
func TestMain(m *testing.M) {
	spec.NewSeed = func() uint64 { return seedOfTests }
	if filepath.Base(os.Args[0]) == "torture" {
		os.Exit(testApp(os.Args[1:]).executeIn(nil)) // without a parent, which takes half of the time
	}
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(supervised(os.Args[1:], func(p *process.Process) int {
			enactEnvironment(p)
			return testApp(os.Args[1:]).executeIn(p)
		}))
	}
	if os.Getenv("TORTURE_DOCKER") != "1" {
		os.Setenv("DOCKER_HOST", nowhere) // an engine is only for the tests that need one
	}
	flag.Parse()
	_ = flag.Set("test.parallel", "8") // those that are parallel wait for processes, most of the time
	code := m.Run()
	if builtDir != "" {
		os.RemoveAll(builtDir)
	}
	os.Exit(code)
}

// seedOfTests is the seed of each run without --seed. Some random seeds are vacuous, or miss a planted bug.
const seedOfTests = 1234567

// builtDir is the folder with the torture that the container tests built, or "".
var builtDir string

// done is the result of a command.
type done struct {
	args        []string
	code        int
	out, errors string
}

// execute runs torture with all its targets in this process, and returns the exit
// code.
func execute(args []string, stdout, stderr io.Writer) int {
	return (&app{stdout: stdout, stderr: stderr, args: args, targets: all.Targets()}).execute()
}

// do runs a command in this process.
func do(t *testing.T, args ...string) done {
	t.Helper()
	var out, errs bytes.Buffer
	code := execute(args, &out, &errs)
	return done{args, code, out.String(), errs.String()}
}

// start starts a program in its own process.
func start(t *testing.T, program string, env []string, args ...string) *command {
	t.Helper()
	p := &command{Cmd: exec.Command(program, args...)}
	p.Stdout, p.Stderr = &p.out, &p.errs
	p.Env = append(os.Environ(), env...)
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Process.Kill() })
	return p
}

// apart runs a command in its own process, so that other tests need not wait: a
// process simulates only one run at a time.
func apart(t *testing.T, args ...string) done {
	t.Helper()
	return start(t, self(t), nil, args...).wait(t)
}

type command struct {
	*exec.Cmd
	out, errs bytes.Buffer // to be read after wait
}

// wait waits for the end of the command. If a signal killed it, the code is -1.
func (p *command) wait(t *testing.T) done {
	t.Helper()
	var exit *exec.ExitError
	if err := p.Wait(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return done{p.Args[1:], p.ProcessState.ExitCode(), p.out.String(), p.errs.String()}
}

// self returns the path of the test program, which is torture if its first argument
// is a command.
func self(t *testing.T) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// want checks the exit code, and that the output contains all words.
func (d done) want(t *testing.T, code int, words ...string) {
	t.Helper()
	if d.code != code {
		t.Errorf("torture %s: exit %d, want %d\n%s", strings.Join(d.args, " "), d.code, code, d)
	}
	for _, w := range words {
		if !strings.Contains(d.out+d.errors, w) {
			t.Errorf("torture %s: does not say %q:\n%s", strings.Join(d.args, " "), w, d)
		}
	}
	seen := map[string]bool{}
	for line := range strings.Lines(d.out + d.errors) {
		if strings.HasPrefix(line, "torture") && seen[line] {
			t.Errorf("torture %s: says twice: %s", strings.Join(d.args, " "), line)
		}
		seen[line] = true
	}
}

func (d done) String() string { return "stdout:\n" + d.out + "stderr:\n" + d.errors }

// decode parses the output of --json.
func decode[T any](t *testing.T, d done) T {
	t.Helper()
	var v T
	dec := json.NewDecoder(strings.NewReader(d.out))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&v); err != nil || dec.More() {
		t.Fatalf("torture %s: stdout is not one JSON value: %v\n%s", strings.Join(d.args, " "), err, d)
	}
	return v
}

// onlyRun returns the directory of the only run in a store.
func onlyRun(t *testing.T, store string) string {
	t.Helper()
	dirs, err := filepath.Glob(filepath.Join(store, "*", "run.json"))
	if err != nil || len(dirs) != 1 {
		t.Fatalf("runs in %s: %v, %v; want one", store, dirs, err)
	}
	return filepath.Dir(dirs[0])
}

// write writes a file into a temporary folder and returns its path.
func write(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// newRootCommand returns the command torture with all its subcommands.
func newRootCommand(a *app) *cobra.Command {
	root := newTopLevel(a)
	a.subcommands.addAll()
	return root
}
