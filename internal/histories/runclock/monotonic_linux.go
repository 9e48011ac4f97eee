package runclock

import "golang.org/x/sys/unix"

// Monotonic returns the time of the kernel's monotonic clock in ns. All containers of a machine share
// this clock.
func Monotonic() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err) // never happens: the clock always exists
	}
	return ts.Nano()
}
