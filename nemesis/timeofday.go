package nemesis

import (
	"math/rand/v2"
	"time"

	"github.com/torture-harness/torture/histories"
)

// drawJump draws a clock fault for nodes whose time of day can only jump. Such nodes run in real time,
// with leases and sessions of seconds, so a smaller offset would test nothing.
func drawJump(r *rand.Rand) Params {
	sign := histories.Duration(1 - 2*r.IntN(2))
	return Params{Shape: "jump", Offset: sign * randomDuration(r, time.Second, 100*time.Second)}
}
