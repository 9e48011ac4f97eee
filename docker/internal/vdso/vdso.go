// Package vdso shifts the time of day of the processes in one PID namespace, and of no others.
//
// Programs read clocks through the vDSO, a small library that the kernel maps into each process.
// A write to /proc/PID/mem gives a process a copy of its own. In that copy, clock_gettime,
// gettimeofday and time jump to code that makes the system call, and adds an offset. A fork
// inherits the copy. An exec discards it, so a Keeper watches for new programs.
//
// The package works on Linux for amd64.
package vdso

import "time"

// A Request sets the offset, reads the clocks, or does both in this order.
type Request struct {
	Offset *time.Duration `json:"offset,omitempty"` // from the machine's time of day; it is cut to whole microseconds
	Read   bool           `json:"read,omitempty"`
}

// A Reading is the time of day that a process has computed, as an offset from the machine's. The
// offset lies between Low and High, since the machine's time passes during the reading.
type Reading struct {
	PID     int           `json:"pid"`
	Program string        `json:"program"`
	Low     time.Duration `json:"low"`
	High    time.Duration `json:"high"`
}

// Allows reports whether the process may have had this offset.
func (r Reading) Allows(offset time.Duration) bool {
	offset = offset.Truncate(time.Microsecond)
	return r.Low <= offset && offset <= r.High
}
