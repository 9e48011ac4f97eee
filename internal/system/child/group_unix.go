//go:build unix

package child

import (
	"os/exec"

	"github.com/torture-harness/torture/internal/base/proc"
)

func shell(command string) *exec.Cmd {
	if !hasShell() {
		return withoutShell(command)
	}
	return exec.Command(shellPath, "-c", command)
}

// startGroup starts cmd in a new process group, and returns a function that kills the group.
//
// The group's leader is a guard, which reads a pipe from torture. If torture dies, the pipe
// ends, and the guard kills the group. No other group can get its id until the guard is reaped.
func startGroup(cmd *exec.Cmd) (kill func(), err error) {
	if !hasShell() {
		return startUnguarded(cmd)
	}
	guard := shell(`trap "" HUP INT TERM; read line; kill -s KILL 0`)
	proc.OwnGroup(guard)
	pipe, err := guard.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := guard.Start(); err != nil {
		return nil, err
	}
	kill = func() {
		proc.KillGroup(guard.Process)
		pipe.Close()
		guard.Wait()
	}
	proc.JoinGroup(cmd, guard.Process)
	if err := cmd.Start(); err != nil {
		kill()
		return nil, err
	}
	return kill, nil
}
