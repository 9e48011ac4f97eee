//go:build unix

package pod

import (
	"errors"
	"os/exec"
	"syscall"
)

// wait returns the exit code of cmd, or -1 if it has none. Meanwhile it reaps all other children, since the
// first process of a container inherits the orphans of client programs.
func wait(cmd *exec.Cmd) int {
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case pid == cmd.Process.Pid:
			return status.ExitStatus()
		case err != nil && !errors.Is(err, syscall.EINTR):
			return -1
		}
	}
}
