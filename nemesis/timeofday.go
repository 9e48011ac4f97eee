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

// A follow-up jump falls between setBackSoonest and setBackLatest after the injection of a partition.
// The cut is then in force, and a lease of the victim has not yet expired.
const setBackSoonest, setBackLatest = 30 * time.Millisecond, 200 * time.Millisecond

// setBackOfLeader sets back the clock of a leader that a partition cuts off. A lease by the time of day then
// outlasts the next election. After an earlier jump, the leader would have renewed its lease by the new time.
// It applies only to real systems, and only while no clock fault is in force.
var setBackOfLeader = overlap{
	kind:  Clock,
	suits: func(_ Fault, c Cluster) bool { return c.JumpsOnly },
	plan: func(f firstFault, d draws) (string, time.Duration) {
		leaders := without(f.Targets, without(f.Targets, f.leaders))
		if len(leaders) == 0 {
			return "", 0
		}
		r := d.rand(d.n, drawFollowUp)
		victim := leaders[r.IntN(len(leaders))]
		return victim, time.Duration(randomDuration(r, setBackSoonest, setBackLatest))
	},
}

// setBack returns a jump back if p has no shape, as in the follow-up setBackOfLeader. Otherwise it returns p.
func setBack(p Params, d draws) Params {
	if p.Shape != "" {
		return p
	}
	p = drawJump(d.rand(d.n, drawSeverity))
	p.Offset = -max(p.Offset, -p.Offset)
	return p
}
