package torture

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets"
)

// envPart is the environment variable that makes the test program a worker: a process
// that simulates seeds for one call of Hunt. Its value identifies that call, such as
// "TestX 2" for the second one in TestX.
const envPart = "TORTURE_WORKER_OF"

// part is the value of envPart. It identifies the call of Hunt for which this process
// simulates seeds. It is "" in the process that the user started.
var part = os.Getenv(envPart)

// answers is the original stdout of a process that simulates seeds for Hunt. It returns
// its results there. Everything else that the process prints goes to stderr.
var answers = os.Stdout

func init() {
	if part != "" {
		os.Unsetenv(envPart)
		os.Stdout = os.Stderr
	}
}

var calls = struct {
	sync.Mutex
	of map[string]int
}{of: map[string]int{}}

// call identifies this call of Hunt: "TestX 2" is the second in TestX.
func call(t testing.TB) string {
	calls.Lock()
	defer calls.Unlock()
	if calls.of[t.Name()]++; calls.of[t.Name()] == 1 {
		t.Cleanup(func() { // it may be done again (-count)
			calls.Lock()
			defer calls.Unlock()
			delete(calls.of, t.Name())
		})
	}
	return fmt.Sprint(t.Name(), " ", calls.of[t.Name()])
}

// workers returns the function that starts a worker, a process that simulates seeds for
// this call of Hunt. If the present process is itself a worker for this call, workers
// serves requests and does not return. In a worker for another call, workers returns nil,
// and Hunt does nothing.
func workers(t testing.TB, target targets.Target) func() (hunt.Worker, error) {
	t.Helper()
	name := call(t)
	switch part {
	case "":
		return func() (hunt.Worker, error) { return startWorker(t, name) }
	case name:
		w, err := hunt.Here(&conduct.Conductor{Targets: targets.Catalogue{target}})
		if err == nil {
			err = hunt.Serve(t.Context(), os.Stdin, answers, w)
		}
		if err != nil {
			t.Fatal(err)
		}
		os.Stdout, _ = os.OpenFile(os.DevNull, os.O_WRONLY, 0) // nobody asked whether the test passes
		t.SkipNow()
	}
	return nil
}

func startWorker(t testing.TB, call string) (hunt.Worker, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(exe, "-test.run="+only(t), "-test.timeout=0")
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.short" || !strings.HasPrefix(f.Name, "test.") {
			cmd.Args = append(cmd.Args, "-"+f.Name+"="+f.Value.String())
		}
	})
	cmd.Args = append(append(cmd.Args, "--"), flag.Args()...)
	// There is a worker for each core: its collector should not ask for others.
	cmd.Env = append(os.Environ(), envPart+"="+call, "GOMAXPROCS=1", "GOGC=400")
	cmd.Stderr = os.Stderr
	return hunt.Process(cmd)
}

// only returns the pattern for -run that selects this test alone.
func only(t testing.TB) string {
	parts := strings.Split(t.Name(), "/")
	for i, p := range parts {
		parts[i] = "^" + regexp.QuoteMeta(p) + "$"
	}
	return strings.Join(parts, "/")
}
