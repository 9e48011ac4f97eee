//go:build unix

package images

import (
	"os/exec"
	"syscall"
)

// cancelWithChildren makes the end of cmd's context kill its children too. Otherwise a
// compiler would write to the build's directory during its removal.
func cancelWithChildren(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
