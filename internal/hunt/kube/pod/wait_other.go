//go:build !unix

package pod

import "os/exec"

// wait returns the exit code of cmd, or -1 if it has none.
func wait(cmd *exec.Cmd) int {
	_ = cmd.Wait() // the code tells of a failure
	return cmd.ProcessState.ExitCode()
}
