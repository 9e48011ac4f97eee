package hunt

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/internal/testaid/unruly"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// envPart says what the test program is to be in place of the tests.
const envPart = "TORTURE_HUNT_TEST"

func TestMain(m *testing.M) {
	switch os.Getenv(envPart) {
	case "worker":
		w, err := Here(conductor())
		if err == nil {
			err = Serve(context.Background(), os.Stdin, os.Stdout, w)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	case "stuck":
		sticks()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// part is the test program as another part.
func part(t testing.TB, name string) *exec.Cmd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe)
	cmd.Env, cmd.Stderr = append(os.Environ(), envPart+"="+name), os.Stderr
	return cmd
}

// processes are n workers in processes of their own.
func processes(t testing.TB, n int) Workers {
	return Workers{Count: n, Start: func() (Worker, error) { return Process(part(t, "worker")) }}
}

func conductor() *conduct.Conductor {
	return &conduct.Conductor{Targets: append(all.Targets(), unruly.Target), Handler: time.Second}
}

func target(t testing.TB, name string) targets.Target {
	t.Helper()
	target, err := conductor().Targets.Named(name)
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// faulty is a base with all faults under which something is promised.
func faulty(t targets.Target, m store.Manifest) store.Manifest {
	for _, k := range run.Simulator().Promised(t, m) {
		m.Nemesis = append(m.Nemesis, string(k))
	}
	return m
}

// sticks hunts a target whose handlers do not come back, in this process, and
// prints what came of it.
func sticks() {
	base := faulty(unruly.Target, store.Manifest{Bug: "loops", TimeLimit: 10 * time.Second})
	h := &Hunt{Target: unruly.Target, Base: base, First: 7, Seeds: 3, Twice: 1, KeepGoing: true, Workers: Workers{Count: 1, Start: func() (Worker, error) { return Here(conductor()) }}}
	tally, err := h.Run(context.Background())
	_ = json.NewEncoder(os.Stdout).Encode(map[string]any{"tally": tally, "err": fmt.Sprint(err)})
}
