//go:build !linux

package runclock

import "time"

var began = time.Now()

// Monotonic returns the time since the start of this process in ns. Only containers compare it between
// processes, and they run on Linux.
func Monotonic() int64 { return int64(time.Since(began)) }
