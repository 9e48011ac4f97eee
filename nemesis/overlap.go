package nemesis

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// An overlap is a follow-up that strikes a victim while the first fault is still in force. The row of the first fault declares it.
type overlap struct {
	kind Kind // of the follow-up
	// suits reports whether the first fault gets the follow-up.
	suits func(Fault, Cluster) bool
	// awaitsEffect means that the follow-up is planned when the injection of the first fault is complete, and not when it begins.
	awaitsEffect bool
	// plan returns the victim of the follow-up, and the time until it falls. Without a victim, there is no follow-up.
	plan func(firstFault, draws) (victim string, wait time.Duration)
}

// A firstFault is the fault that an overlap follows.
type firstFault struct {
	Fault
	n       uint64        // number of the faults of its kind that are over
	leaders []string      // of the cluster
	lasts   time.Duration // until its cure; only with overlap.awaitsEffect
}

// invites reports whether a fault of kind k is meant to strike a victim of f while f is in force.
func (f Fault) invites(k Kind, c Cluster) bool {
	o := table[f.Kind].overlap
	return o != nil && o.kind == k && o.suits(f, c)
}

// planOverlap returns s with the overlap of the current fault of l, if it has one. The injection of that
// fault has just begun, or is complete if inForce is true. now is the time of that event.
func (s *schedule) planOverlap(ctx gen.Context, l kindState, inForce bool, now histories.Time) *schedule {
	o := table[l.kind].overlap
	if o == nil || o.awaitsEffect != inForce || !o.suits(l.fault, s.rules.cluster) {
		return s
	}
	i := s.follower(l.kind, o.kind)
	if i < 0 {
		return s
	}
	first := firstFault{Fault: l.fault, n: l.n, leaders: s.cluster(ctx).primaries()}
	if inForce {
		first.lasts = (l.HealAt - now).Duration()
	}
	victim, wait := o.plan(first, s.draws(ctx, i))
	if victim == "" {
		return s
	}
	second := s.states[i]
	second.victim, second.due = victim, now.Add(wait)
	return s.with(i, second)
}
