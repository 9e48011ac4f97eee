//go:build !unix

package images

import "os/exec"

// cancelWithChildren does nothing without process groups: only cmd's own process is killed.
func cancelWithChildren(*exec.Cmd) {}
