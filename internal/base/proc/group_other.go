//go:build !unix

package proc

import (
	"os"
	"os/exec"
)

// OwnGroup does nothing, since this system has no process groups.
func OwnGroup(*exec.Cmd) {}

// KillGroup kills only leader, since this system has no process groups.
func KillGroup(leader *os.Process) error { return leader.Kill() }
