package nemesis

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// A cure ends when its victims answer again, which takes some systems half a minute. A paced
// schedule sets such a slow cure aside:
//
//   - The kind goes on with a second process, while the first one waits for the cure.
//   - Partitions and pauses of other nodes do not count the victims against the budget.
//
// Crashes still count them. A node that restarts slowly may be fetching its state from the
// others, and a further crash could destroy more state than the system promises to survive.

// slowMin is the shortest time after which a cure is slow. Otherwise that time is Plan.Interval.
const slowMin = 3 * time.Second

// haltsProcess reports whether faults of kind k end or suspend the processes of their victims.
func (k Kind) haltsProcess() bool { return faultkind.Of(k).Silences() }

// keepsState reports whether faults of kind k count against the budget, but leave the memory and
// the disks of their victims intact.
func (k Kind) keepsState() bool { return faultkind.Cuts(k) || faultkind.Suspends(k) }

// secondProcess returns the process that injects and cures faults of kind k while k.Process
// waits for a slow cure.
func (k Kind) secondProcess() histories.Process {
	return histories.Named(k.Process().String() + "/2")
}

// setSlowAside marks the cures that have become slow, and moves each to the spare state of its
// kind, if that is idle. wake is the time at which the next cure would become slow, or 0.
func (s *schedule) setSlowAside(ctx gen.Context) (next *schedule, wake histories.Time) {
	for i, k := range s.rules.kinds {
		l := s.states[i]
		if !k.haltsProcess() || l.Attempts == 0 {
			continue
		}
		if at := l.firstCure.Add(max(slowMin, s.rules.interval)); ctx.Time < at {
			wake = gen.Sooner(wake, at)
			continue
		}
		if !l.slow {
			l.slow = true
			s = s.with(i, l)
			s.failed = &failedAttempt{}
		}
		s = s.moveAside(ctx, i)
	}
	return s, wake
}

// moveAside moves the current fault of kind i to the spare state of its kind, so that the kind can
// inject the next one. It does nothing if there is no idle spare state. The steps of a kind never overlap.
func (s *schedule) moveAside(ctx gen.Context, i int) *schedule {
	l := s.states[i]
	j := slices.IndexFunc(s.states, func(o kindState) bool { return o.spare && o.kind == l.kind })
	if j < 0 || s.states[j].Open || l.kind.hasSteps() {
		return s
	}
	free := s.over(ctx, i, ctx.Time)
	free.process, l.spare, l.vigil = s.states[j].process, true, vigil{}
	return s.with(i, free).with(j, l)
}

// anySlow reports whether a slow cure is in progress.
func (s *schedule) anySlow() bool {
	return slices.ContainsFunc(s.states, func(l kindState) bool { return l.slow })
}

// slowVictims returns the victims of the faults whose cures are slow.
func (s *schedule) slowVictims() (nodes []string) {
	for i := range s.states {
		if l := &s.states[i]; l.slow {
			nodes = append(nodes, l.fault.Targets...)
		}
	}
	return nodes
}

// clusterFor returns the state of the cluster for a fault of kind k, given its state sc for
// crashes.
func (s *schedule) clusterFor(k Kind, sc clusterState) clusterState {
	if !k.keepsState() || !s.anySlow() {
		return sc
	}
	sc.counted = slices.DeleteFunc(slices.Clone(sc.counted), s.isSlow)
	return sc
}

// isSlow reports whether the cure of f is slow.
func (s *schedule) isSlow(f Fault) bool {
	return slices.ContainsFunc(s.states, func(l kindState) bool { return l.slow && l.fault.ID == f.ID })
}
