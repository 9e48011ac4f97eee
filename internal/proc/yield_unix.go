//go:build unix

package proc

import (
	"os"

	"golang.org/x/sys/unix"
)

// niceness gives a process about a third of the weight of others, so it still progresses on a busy machine.
const niceness = 5

// Yield lowers the priority of this process, if it was started with OwnGroup. On Linux, each thread has a
// priority of its own, and only a group's can be set at once.
func Yield() {
	if group, err := unix.Getpgid(0); err == nil && group == os.Getpid() {
		_ = unix.Setpriority(unix.PRIO_PGRP, group, niceness) // it may be lower already
	}
}
