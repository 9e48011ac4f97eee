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

// inherit returns nil, since no supervisor passes on descriptors on this system.
func inherit(int, string) *os.File { return nil }

const canInherit = false
