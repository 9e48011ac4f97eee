//go:build !unix

package clusters

import "os/exec"

func ownGroup(*exec.Cmd) {}
