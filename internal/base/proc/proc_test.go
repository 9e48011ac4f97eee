//go:build unix

package proc

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"testing"
)

// afterCancel starts cmd, calls cancel at its first byte of output, and returns the rest.
func afterCancel(t *testing.T, cmd *exec.Cmd, cancel func()) string {
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	_, first := out.Read(make([]byte, 1))
	cancel()
	rest, err := io.ReadAll(out)
	if err := errors.Join(first, err); err != nil {
		t.Fatal(err)
	}
	return string(rest)
}

func TestCancelledTortureCanCleanUp(t *testing.T) {
	// A background job ignores interrupts, and its children inherit that unless it has a handler.
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	cmd := Torture(ctx, "sh", "-c", `trap "echo cleaned; exit" INT; echo; while :; do sleep 0.1; done`)
	if got := afterCancel(t, cmd, stop); got != "cleaned\n" {
		t.Errorf("the child has printed %q", got)
	}
}

func TestCancelWithChildren(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cmd := exec.CommandContext(ctx, "sh", "-c", "(echo; sleep 30; echo survived) & wait")
	CancelWithChildren(cmd)
	if got := afterCancel(t, cmd, cancel); got != "" {
		t.Errorf("the grandchild has printed %q", got)
	}
}
