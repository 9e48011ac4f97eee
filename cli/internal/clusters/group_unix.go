//go:build unix

package clusters

import (
	"os/exec"
	"syscall"
)

// ownGroup keeps the terminal's signals from cmd. A run that the hunt has already interrupted would
// take one as its second interrupt, and would exit without removing its cluster.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
