// Package proc starts and ends child processes. It hides the process groups of Unix from its callers.
package proc

import (
	"context"
	"os"
	"os/exec"
	"syscall"
)

// Torture returns a command that runs a build of torture. The end of ctx interrupts it, so that it can
// remove its containers. Where there are no signals, as on Windows, it is killed.
func Torture(ctx context.Context, path string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Cancel = func() error {
		if cmd.Process.Signal(os.Interrupt) != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	return cmd
}

// Interrupted reports whether a process has died of an interrupt that it did not handle.
func Interrupted(state *os.ProcessState) bool {
	status, ok := state.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGINT
}

// Self is like Torture for the running program. The child has the name of this process, so that both print
// the same commands.
func Self(ctx context.Context, args ...string) (*exec.Cmd, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := Torture(ctx, path, args...)
	cmd.Args[0] = os.Args[0]
	return cmd, nil
}

// CancelWithChildren makes the end of cmd's context kill its children too, as far as KillGroup can.
func CancelWithChildren(cmd *exec.Cmd) {
	OwnGroup(cmd)
	cmd.Cancel = func() error { return KillGroup(cmd.Process) }
}
