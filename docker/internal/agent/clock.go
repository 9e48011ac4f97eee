//go:build linux

package agent

import "github.com/torture-harness/torture/internal/histories/runclock"

// monotonic returns the time of the kernel's monotonic clock in ns. All containers of a
// machine share this clock, so agents can measure one-way delays.
func monotonic() int64 { return runclock.Monotonic() }
