package canary

import (
	"math"
	"slices"
)

const (
	// windowMax is the number of the latest canaries that must do as well as the baseline. A system
	// that fails every fifth request passes that in one of 70,000 tries.
	windowMax = 50
	// windowMin replaces it in a run with very few operations.
	windowMin = 10
	// perFailure is the number of canaries of a class that each of its failures adds to its own window.
	perFailure = 15
	// searchWindows is the number of windows within which every kind of request should have occurred.
	searchWindows = 4
	// steadyWindows is the number of windows after which a slightly higher share of failures passes.
	steadyWindows = 10
	// slightlyAbove and farAbove are differences between two shares of failures.
	slightlyAbove, farAbove = 0.08, 0.15
	// attemptsMin is the least number of requests from which a rule concludes anything.
	attemptsMin = 5
)

func (a *account) window() int { return min(max(a.calls/4, windowMin), windowMax) }

// recovered reports whether the canaries so far show that the system serves as it did before the faults.
func (a *account) recovered() bool {
	n := len(a.canaries())
	switch {
	case n < a.window(), a.wrote && !a.wroteAgain, slices.ContainsFunc(a.series, a.unserved):
		return false
	case n < searchWindows*a.window() && !a.covered():
		return false
	case !slices.ContainsFunc(a.series, a.failsLately):
		return true
	}
	worse := func(s *series) bool { return a.excess(s) > slightlyAbove }
	return n >= steadyWindows*a.window() && !slices.ContainsFunc(a.series, worse)
}

// covered reports whether each node got a canary of each class that it has often served.
func (a *account) covered() bool {
	for s, n := range a.successes {
		if a.byScope[s] == nil && n*100 >= a.calls {
			return false
		}
	}
	return true
}

// unserved reports whether s has a class that has succeeded earlier, and that no node serves now.
func (a *account) unserved(s *series) bool {
	if s.f == "" || s.node != "" || s.count[served] > 0 {
		return false
	}
	return a.hasServed(s.class) || slices.ContainsFunc(a.finals, func(f *finalOp) bool { return f.succeeded && f.first.class == s.class })
}

// hasServed reports whether some node has served a request of class c before the final operations.
func (a *account) hasServed(c class) bool {
	for earlier := range a.successes {
		if earlier.class == c {
			return true
		}
	}
	return false
}

// failsLately reports whether the latest canaries of s do worse than the baseline. The more canaries
// have failed, the more of the latest ones count. A single node gets few, so its window grows slowly.
func (a *account) failsLately(s *series) bool {
	n := min(a.window(), perFailure*s.count[failed])
	if s.node != "" {
		n = min(a.window()/2, s.count[failed])
	}
	allowed := int(math.Round(float64(n) * a.baseline.of(s.scope).share()))
	return ratioOf(s.calls[max(0, len(s.calls)-n):]).failed > allowed
}

// laterHalf returns the later half of the canaries of s. The first ones may fail on dead connections.
func (s *series) laterHalf() []call { return s.calls[len(s.calls)/2:] }

// excess returns by how much the share of failures in the later half of s exceeds that of the baseline.
func (a *account) excess(s *series) float64 {
	if len(s.calls) < attemptsMin {
		return 0
	}
	return ratioOf(s.laterHalf()).share() - a.baseline.of(s.scope).share()
}

// failsInTheEnd reports whether a canary of s failed after the system's time was up, or else its last one did.
func (a *account) failsInTheEnd(s *series) bool {
	return ratioOf(a.late(s.calls)).failed > 0 || s.calls[len(s.calls)-1].sense == failed
}

// late returns the canaries of calls that began after the system's time was up.
func (a *account) late(calls []call) []call {
	i := len(calls)
	for i > 0 && calls[i-1].began >= a.start.Add(a.Patience) {
		i--
	}
	return calls[i:]
}

// expired reports whether the system has had its whole time. A system that recovers at the last
// moment may still show that: after Patience, canaries go on for some windows unless they fail.
func (a *account) expired() bool {
	late := a.late(a.canaries())
	return ratioOf(late).failed >= attemptsMin || len(late) >= searchWindows*a.window()
}

// refusedByAll reports whether no node has served f, although clients repeated it for their whole
// time. The last attempt may end sooner, since it shares that time with other final operations.
func (a *account) refusedByAll(f *finalOp) bool {
	return !f.succeeded && f.last.ended >= max(f.first.began, a.recoveryEnd).Add(a.Patience*3/4)
}
