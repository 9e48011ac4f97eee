//go:build unix

package proc

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// niceness gives a process about a third of the weight of others, so it still progresses on a busy machine.
const niceness = 5

// Yield lowers the priority of this process, if it was started with OwnGroup. It never raises the priority, although
// root could. On Linux, each thread has a priority of its own, and only a group's can be set at once.
func Yield() {
	if group, err := unix.Getpgid(0); err != nil || group != os.Getpid() {
		return
	}
	if current, err := currentNiceness(); err == nil && current < niceness {
		_ = unix.Setpriority(unix.PRIO_PGRP, 0, niceness) // the process works at any priority
	}
}

func currentNiceness() (int, error) {
	n, err := unix.Getpriority(unix.PRIO_PROCESS, 0)
	if runtime.GOOS == "linux" { // its system call avoids negative results
		n = 20 - n
	}
	return n, err
}
