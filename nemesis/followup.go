package nemesis

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
)

// A follow-up is a fault that strikes the victim of another one just as it recovers. If all faults were drawn
// independently, they would hardly ever coincide in that way. The row of each kind lists its possible follow-ups.
const (
	// followUpChance is the share of faults after which another fault strikes the victim
	// just as it recovers. Faults that cannot have such a follow-up are left out.
	followUpChance = 0.3
	// followUpWithin is the maximum time from the cure of a fault to a follow-up, which
	// strikes the victim just as it recovers. It is a multiple of Plan.Interval. The
	// minimum is shortestFault.
	followUpWithin = 0.4
)

// planFollowUp draws whether a fault has a follow-up: another fault that strikes one of
// its victims just as it recovers. It is called when the cure of the first fault begins.
// The kind of that fault has index i in s.states. The method changes s itself, which must
// be a new copy.
func (s *schedule) planFollowUp(ctx gen.Context, i int) {
	l := s.states[i]
	r := s.rand(ctx, i, l.n, drawFollowUp)
	if s.overtime == inOvertime {
		return
	}
	var able []int
	for j, other := range s.states {
		if !other.Open && !other.spare && other.victim == "" && !s.trigger(other.kind).recorded() && slices.Contains(table[l.kind].followUps, other.kind) {
			able = append(able, j)
		}
	}
	other := slices.IndexFunc(able, func(j int) bool { return s.states[j].kind == table[l.kind].otherCrash })
	if s.rules.containers && s.rules.mixesCrashes && other >= 0 {
		able = able[other : other+1]
	}
	if r.Float64() >= followUpChance || len(able) == 0 || len(l.fault.Targets) == 0 {
		return
	}
	s.failed = &failedAttempt{}
	next := &s.states[able[r.IntN(len(able))]]
	next.victim = l.fault.Targets[r.IntN(len(l.fault.Targets))]
	within := max(time.Duration(followUpWithin*float64(s.rules.interval)), 2*shortestFault)
	next.due = ctx.Time.Add(time.Duration(logUniform(r, float64(shortestFault), float64(within))))
}

// dueFollowUp returns a follow-up that is due: a fault that strikes a node just as it
// recovers from another one. The argument l has its kind and its victim, and c is the
// state of the cluster. The result is
// false if too many nodes would be out of service, or if another fault still keeps the
// victim out of service.
func (s *schedule) dueFollowUp(l kindState, c clusterState) (Fault, bool) {
	f := Fault{Kind: l.kind, Targets: []string{l.victim}}
	if l.command != nil { // the victim runs until the command reaches a crash point
		f.Params = *l.command
		return f, true
	}
	for _, o := range s.states {
		keepsDown := o.kind.halting() && !o.fault.invites(l.kind, c.Cluster)
		if o.Open && !o.Healing() && keepsDown && slices.Contains(o.fault.Targets, l.victim) {
			return f, false
		}
	}
	return f, c.allows(f)
}

// follower returns the index of the kind then, if its next fault may be a follow-up of a fault of the
// kind first. Otherwise it returns -1.
func (s *schedule) follower(first, then Kind) int {
	if s.trigger(then) != nil || s.overtime == inOvertime || !s.rules.aim.sharesVictims(first, then) {
		return -1
	}
	return slices.IndexFunc(s.states, func(o kindState) bool { return o.kind == then && !o.Open && !o.spare })
}
