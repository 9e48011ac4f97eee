package tracer

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const epoch = 1_700_000_000 * time.Second

var built string // a directory for compiled programs

func TestMain(m *testing.M) {
	var err error
	if built, err = os.MkdirTemp("", "tracer"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(built)
	m.Run()
}

// tool returns the path of a program, and skips the test if it is not installed.
func tool(t testing.TB, name string) string {
	t.Helper()
	for _, candidate := range []string{"/usr/bin/" + name, name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	t.Skipf("%s is not installed", name)
	return ""
}

// compile runs a compiler unless it has already made the file, and returns the file's path.
func compile(t testing.TB, file, compiler string, args ...string) string {
	t.Helper()
	path := filepath.Join(built, file)
	if _, err := os.Stat(path); err != nil {
		if out, err := exec.Command(compiler, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", compiler, err, out)
		}
	}
	return path
}

func goNode(t testing.TB, mode string) []string {
	return []string{compile(t, "go", "go", "build", "-buildvcs=false", "-o", built+"/go", "./testdata/node"), mode}
}

func python(t testing.TB, args ...string) []string {
	return append([]string{tool(t, "python3"), "-S", "-B"}, args...)
}

func script(t testing.TB, code string) []string {
	return python(t, "-c", "import os, sys, time\n"+code)
}

// A session drives a program as a simulator does.
type session struct {
	*Process
	now, again, jump time.Duration
	out, log         bytes.Buffer
	largest          int // output of one Advance
	err              error
}

func start(t testing.TB, seed uint64, args []string) *session {
	t.Helper()
	s := &session{}
	s.Process, s.err = Start(Command{Path: args[0], Args: args, Env: []string{"PATH=" + os.Getenv("PATH")}, Stderr: &s.log, Seed: seed})
	if refusal, ok := errors.AsType[*Unsupported](s.err); ok && confined() {
		t.Skip(refusal)
	} else if s.err != nil {
		t.Fatal(s.err)
	}
	t.Cleanup(s.Close)
	return s
}

// confined reports whether the machine may refuse the tracer. Elsewhere, a refusal is a defect that must not skip the tests.
var confined = sync.OnceValue(func() bool {
	filter, err := unix.PrctlRetInt(unix.PR_GET_SECCOMP, 0, 0, 0, 0)
	scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope")
	_, missing := unix.PidfdGetfd(-1, 0, 0)
	return err != nil || filter != 0 || string(scope) >= "2" || missing == unix.ENOSYS
})

// play sends input, and lets the time d pass.
func (s *session) play(input string, d time.Duration) {
	for end := s.now + d; s.err == nil; input = "" {
		var output []byte
		output, s.again, s.err = s.Advance(s.now, epoch+s.jump+s.now, []byte(input))
		s.out.Write(output)
		s.largest = max(s.largest, len(output))
		if s.again != 0 && s.again <= s.now {
			s.err = fmt.Errorf("at %v, Advance asks for the time %v", s.now, s.again)
		} else if s.again == 0 || s.again > end {
			s.now = end
			return
		}
		s.now = s.again
	}
}

func (s *session) want(t testing.TB, out string, err error) {
	t.Helper()
	if s.out.String() != out || !reflect.DeepEqual(s.err, err) {
		t.Errorf("got %.2000q and %v, want %.2000q and %v; stderr: %.2000s", &s.out, s.err, out, err, &s.log)
	}
}

var success = &Exit{"exited with status 0"}
