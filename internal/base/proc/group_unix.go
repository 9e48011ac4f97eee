//go:build unix

package proc

import (
	"os"
	"os/exec"
	"syscall"
)

// OwnGroup makes cmd the leader of a new process group, which the terminal's signals do not reach.
func OwnGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// JoinGroup makes cmd start in the process group of leader.
func JoinGroup(cmd *exec.Cmd, leader *os.Process) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: leader.Pid}
}

// KillGroup kills all processes in the group of leader.
func KillGroup(leader *os.Process) error { return syscall.Kill(-leader.Pid, syscall.SIGKILL) }

// canInherit is true if a child can get other files than the standard ones.
const canInherit = true

// inherit returns the file of an inherited descriptor, and keeps it from the children of this process.
func inherit(fd int, name string) *os.File {
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), name)
}
