package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/internal/blackbox/testclient"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/results/trust"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
)

// cleanupTime is the time before the test's deadline at which a run is interrupted, so that it can
// remove its containers.
const cleanupTime = 30 * time.Second

// Run tests a real system once, as the command torture run does with these flags. In place of
// --client, connect returns the clients:
//
//	torture.Run(t, connect, "--compose", "compose.yaml", "--workload", "set", "--time-limit", "20s")
//
// The test fails unless the run is valid, also if no engine answers. The message has the
// explanation, the run's directory, and the command that repeats the test with the run's seed.
// The directory of a valid run is removed, unless the flags have --store.
//
// Run builds the command from the version of torture that the test's module requires, so the test
// program links no code for containers. The clients work inside the test's process.
func Run(t testing.TB, connect system.Connect, flags ...string) {
	t.Helper()
	if part != "" { // this process simulates seeds for Hunt
		return
	}
	o, err := runCommand(t, connect, flags)
	if o == nil {
		t.Error(err)
		return
	}
	in := o.Input()
	in.Command = repeats(t, o.Manifest.Seed)
	passed := err == nil && o.Verdict == checker.Valid
	if passed && !hasFlag(flags, "--store") {
		in.Dir, in.Command, err = "", "", os.RemoveAll(o.Run)
		os.Remove(filepath.Dir(o.Run)) // only if it is empty
	}
	var text bytes.Buffer
	if err = errors.Join(err, report.Text(&text, in)); err != nil {
		t.Errorf("%v\n%s", err, &text)
	} else if !passed {
		t.Errorf("%s is %s:\n%s", o.Manifest.Target, o.Verdict, &text)
	} else {
		t.Log("\n" + text.String())
	}
}

// runCommand executes torture run, and returns its outcome with the history. There is an error if
// the outcome is nil, and there may be both.
func runCommand(t testing.TB, connect system.Connect, flags []string) (*conduct.Outcome, error) {
	for _, name := range []string{"--client", "--client-in", "--json"} {
		if hasFlag(flags, name) {
			return nil, fmt.Errorf("torture.Run provides the client and reads the result: leave out %s", name)
		}
	}
	ctx := t.Context()
	if left, ok := timeLeft(t); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, max(left-cleanupTime, left/2))
		defer cancel()
	}
	program, err := buildCommand(ctx, t.TempDir())
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs("runs")
	if err != nil {
		return nil, err
	}
	clients, err := testclient.Listen(connect)
	if err != nil {
		return nil, err
	}
	args := []string{"run", "--json", "--client", clients.Command, "--store", folder}
	if seed := os.Getenv(envSeed); seed != "" {
		args = append(args, "--seed", seed)
	}
	for _, flag := range flags {
		os.Stat(flag) // go test then repeats the test after a change to a file such as compose.yaml
	}
	cmd := proc.Torture(ctx, program, append(args, flags...)...)
	cmd.Stderr, cmd.WaitDelay = t.Output(), cleanupTime
	cmd.Env = append(os.Environ(), trust.EnvState+"="+t.TempDir()) // the command of the clients is new in each run, and ends with it
	var o conduct.Outcome
	decoded, err := proc.Decode(cmd, &o)
	broken := clients.Close()
	switch {
	case broken != nil && !errors.Is(broken, testclient.ErrStuck): // the command has seen only the end of a relay
		return nil, broken
	case ctx.Err() != nil:
		err = errors.New("the run was interrupted before the test's deadline: pass a longer -timeout to go test, or a shorter --time-limit")
	}
	err = errors.Join(err, broken)
	if !decoded {
		return nil, err
	}
	opened, unread := store.Limits{}.Open(o.Run)
	if unread != nil {
		return nil, errors.Join(err, unread)
	}
	o.History = opened.History
	return &o, err
}

func hasFlag(flags []string, name string) bool {
	return slices.ContainsFunc(flags, func(f string) bool { return f == name || strings.HasPrefix(f, name+"=") })
}

// buildCommand builds the command torture in dir, and returns its path. It is static, so that the
// containers' agents can run it too. Without the source, as in a module with a folder vendor, the
// result is the installed command.
func buildCommand(ctx context.Context, dir string) (string, error) {
	const module = "github.com/torture-harness/torture"
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	source := strings.TrimSpace(string(out))
	if err != nil || source == "" {
		installed, err := exec.LookPath("torture")
		if err != nil {
			return "", fmt.Errorf("go list -m finds no source of %s, and the command is not installed: %w", module, err)
		}
		return installed, nil
	}
	program := filepath.Join(dir, "torture.exe") // Windows needs the suffix
	if filepath.Separator == '/' {
		program = strings.TrimSuffix(program, ".exe")
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./cmd/torture")
	cmd.Dir, cmd.Env = source, append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the command torture in %s: %w\n%s", source, err, out)
	}
	return program, nil
}
