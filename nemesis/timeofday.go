package nemesis

import (
	"math/rand/v2"
	"time"

	gen "github.com/torture-harness/torture/generators"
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

// planSetBack returns s with a follow-up that sets back the clock of a leader, if f is a partition that
// cuts it off now. A lease by the time of day then outlasts the next election. After an earlier jump,
// the leader would have renewed its lease by the new time.
// It applies only to real systems, and only while no clock fault is in force.
func (s *schedule) planSetBack(ctx gen.Context, f Fault) *schedule {
	if f.Kind != Partition || !s.rules.cluster.JumpsOnly {
		return s
	}
	i, leaders := s.follower(Partition, Clock), without(f.Targets, without(f.Targets, s.cluster(ctx).primaries()))
	if i < 0 || len(leaders) == 0 {
		return s
	}
	clock := s.states[i]
	r := s.rand(ctx, i, clock.n, drawFollowUp)
	clock.victim = leaders[r.IntN(len(leaders))]
	clock.due = ctx.Time.Add(time.Duration(randomDuration(r, setBackSoonest, setBackLatest)))
	return s.with(i, clock)
}

// setBack returns the parameters of the follow-up of planSetBack. i is the index of the kind clock.
func (s *schedule) setBack(ctx gen.Context, i int) Params {
	p := drawJump(s.rand(ctx, i, s.states[i].n, drawSeverity))
	p.Offset = -max(p.Offset, -p.Offset)
	return p
}
