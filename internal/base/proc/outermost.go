package proc

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// This file connects a process that must finish its work after a crash with the outermost torture, which is the one
// that the user has started.

const (
	// envOutermost is set for a process that has inherited the files of the outermost torture.
	envOutermost = "TORTURE_OUTERMOST"
	// These are the descriptors of those files. Descriptor 3 is left for the process's own supervisor.
	stderrFD, supervisorFD = 4, 5

	// ReportWill begins a line to the supervisor. The rest of the line is for ExecuteWill.
	ReportWill = "will"
)

// outermost has the files of the outermost torture. Both are nil if no supervisor is known.
var outermost struct{ stderr, supervisor *os.File }

// Attach finds the files of the outermost torture, and keeps them from other children than those of Outlast. supervisor
// is the socket to this process's own supervisor, or nil. Call Attach once, before any child starts.
func Attach(supervisor *os.File) {
	if os.Getenv(envOutermost) != "" {
		os.Unsetenv(envOutermost)
		outermost.stderr, outermost.supervisor = inherit(stderrFD, "stderr"), inherit(supervisorFD, "supervisor")
	} else if supervisor != nil {
		outermost.stderr, outermost.supervisor = os.Stderr, supervisor
	}
}

// Outlast lets cmd, a command of torture, use Stderr and Bequeath. If this process crashes, the outermost supervisor
// waits for cmd. Otherwise the end of a container or a CI job would kill cmd.
func Outlast(cmd *exec.Cmd) {
	if outermost.supervisor != nil {
		cmd.Env = append(cmd.Environ(), envOutermost+"=1")
		cmd.ExtraFiles = []*os.File{nil, outermost.stderr, outermost.supervisor}
	}
}

// Stderr returns the stderr that the user reads, even if the processes in between have died.
func Stderr() *os.File {
	if outermost.stderr == nil {
		return os.Stderr
	}
	return outermost.stderr
}

// Bequeath asks the outermost supervisor to run a command of torture with a line of input, after all processes below
// it have ended. Only the last call counts. An empty input revokes the will.
func Bequeath(command, input string) {
	if outermost.supervisor != nil {
		fmt.Fprintln(outermost.supervisor, ReportWill, command, input) // a supervisor that has died needs no will
	}
}

// ExecuteWill runs the command of a report of Bequeath, and waits for it. It does nothing if will is empty or revoked.
func ExecuteWill(will string) error {
	command, input, _ := strings.Cut(will, " ")
	if input == "" {
		return nil
	}
	cmd, err := Self(context.Background(), command)
	if err != nil {
		return err
	}
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), os.Stderr
	OwnGroup(cmd)
	return cmd.Run()
}
