package proc

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// This file lets work be finished as long as any process of torture survives. A process leaves a will with each torture
// above it, its executors. An executor acts once all processes below it have ended, since each of them holds its line open.
// So the lowest survivor acts first, and revokes the will with the others.

const (
	// envExecutors is the number of lines to executors that a process has inherited.
	envExecutors = "TORTURE_EXECUTORS"
	// These are the descriptors of the user's stderr, and of the first line. Descriptor 3 is left for the process's own supervisor.
	stderrFD, firstLineFD = 4, 5

	// ReportWill begins a line to an executor. The rest of the line is for ExecuteWill.
	ReportWill = "will"
)

var (
	userStderr = os.Stderr
	executors  []*os.File
)

// Attach finds the files that Outlast has passed on, and keeps them from other children than those of Outlast. supervisor
// is the line to this process's own supervisor, or nil. Call Attach once, before any other child starts.
func Attach(supervisor *os.File) {
	inherited, _ := strconv.Atoi(os.Getenv(envExecutors)) // the outermost torture has no such variable
	os.Unsetenv(envExecutors)
	if inherited > 0 {
		userStderr = inherit(stderrFD, "stderr")
	}
	for i := range inherited {
		executors = append(executors, inherit(firstLineFD+i, "executor"))
	}
	if supervisor != nil {
		executors = append(executors, supervisor)
	}
}

// Outlast lets cmd, a command of torture, use Stderr and Bequeath. If this process crashes, its executors
// wait for cmd. Otherwise the end of a container or a CI job would kill cmd.
func Outlast(cmd *exec.Cmd) { passOn(cmd, executors) }

func passOn(cmd *exec.Cmd, lines []*os.File) {
	if len(lines) > 0 && canInherit {
		cmd.Env = append(cmd.Environ(), envExecutors+"="+strconv.Itoa(len(lines)))
		cmd.ExtraFiles = append([]*os.File{nil, userStderr}, lines...)
	}
}

// BecomeExecutor is like Outlast, and makes this process an executor of cmd too. The caller must call settle after the end
// of cmd. It waits for the processes that outlast cmd, and executes their will.
func BecomeExecutor(cmd *exec.Cmd) (settle func() error, err error) {
	reports, line, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	passOn(cmd, append(slices.Clip(executors), line))
	last := make(chan string, 1)
	go func() {
		defer reports.Close()
		for lines, will := bufio.NewReader(reports), ""; ; {
			report, err := lines.ReadString('\n')
			if err != nil {
				last <- will
				return
			}
			will = strings.TrimSuffix(strings.TrimPrefix(report, ReportWill+" "), "\n")
		}
	}()
	return func() error {
		line.Close()
		return ExecuteWill(<-last)
	}, nil
}

// Stderr returns the stderr that the user reads, even if the processes in between have died.
func Stderr() *os.File { return userStderr }

// Bequeath asks for a command of torture to run with a line of input, if this process ends. Only the last call
// counts. An empty input revokes the will, as that command must do.
func Bequeath(command, input string) {
	for _, line := range executors {
		fmt.Fprintln(line, ReportWill, command, input) // an executor that has died needs no will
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
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), userStderr
	OwnGroup(cmd)
	Outlast(cmd)
	return cmd.Run()
}
