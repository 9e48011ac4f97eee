//go:build !linux || !amd64

package tracer

import (
	"runtime"
	"time"
)

// A Process is a program in virtual time. None exists on this platform.
type Process struct{}

var errPlatform = &Unsupported{"virtual time needs linux/amd64, and this is " + runtime.GOOS + "/" + runtime.GOARCH}

// Start returns an [*Unsupported].
func Start(Command) (*Process, error) { return nil, errPlatform }

// Advance returns an [*Unsupported].
func (*Process) Advance(now, wall time.Duration, input []byte) (output []byte, again time.Duration, err error) {
	return nil, 0, errPlatform
}

// Close does nothing.
func (*Process) Close() {}

// ProcessorTime returns 0.
func (*Process) ProcessorTime() time.Duration { return 0 }

// Do calls f.
func Do(f func()) { f() }
