//go:build !linux

package resources

import (
	"context"
	"time"
)

// A WaitMeter measures nothing, since other systems than Linux may delay timers on an idle machine.
type WaitMeter struct{}

// Measure returns 0 at once.
func (*WaitMeter) Measure(context.Context, time.Duration, func()) time.Duration { return 0 }
