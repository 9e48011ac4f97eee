package images

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/proc"
)

// command returns a command that keeps its temporary files in the build's directory.
func (b *build) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = b.dir
	cmd.Env = append(cmd.Environ(), "LC_ALL=C", "TMPDIR="+b.dir, "GOTMPDIR="+b.dir)
	cmd.WaitDelay = 5 * time.Second
	proc.CancelWithChildren(cmd) // else a compiler would write to the directory during its removal
	return cmd
}

// output runs a command, and returns its standard output. An error quotes the last lines of
// both outputs.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w:\n%s", strings.Join(cmd.Args[:2], " "), err, lastLines(string(out)+string(exit.Stderr)))
	}
	return string(out), err
}

func lastLines(text string) string { return tail(text, 10) }

// tail returns the last n lines of text, indented.
func tail(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return "  " + strings.Join(lines[max(0, len(lines)-n):], "\n  ")
}
