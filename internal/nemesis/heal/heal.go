// Package heal tracks a fault from its injection until its heal is confirmed or given up. Random schedules and
// sequences choose a fault and the time of its release. This package decides when they attempt a heal.
package heal

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

const (
	AttemptsMax = 5           // unconfirmed attempts after which a heal may be given up
	retryAfter  = time.Second // pause after an unconfirmed attempt
)

// A State is the progress of one fault. The zero value stands for no fault, or one that is over.
type State struct {
	Open     bool           // the fault may be in force
	Busy     bool           // its injection or an attempt to heal it is in flight
	Released bool           // it is to be healed
	HealAt   histories.Time // time of the next attempt, if the fault is released
	Attempts int            // attempts to heal it that have begun
}

// Injecting returns the state of a fault whose injection has just begun.
func Injecting() State { return State{Open: true, Busy: true} }

// Active reports whether the injection has completed, and no attempt to heal the fault has begun.
func (s State) Active() bool { return s.Open && !s.Busy && s.Attempts == 0 }

// Healing reports whether an attempt to heal the fault is in flight.
func (s State) Healing() bool { return s.Busy && s.Attempts > 0 }

// Release makes the first attempt due no later than at. It never shortens the pause between attempts.
func (s *State) Release(at histories.Time) {
	if !s.Released || s.Attempts == 0 && at < s.HealAt {
		s.Released, s.HealAt = true, at
	}
}

// Attempt records that an attempt to heal the fault has begun.
func (s *State) Attempt() { s.Busy, s.Attempts = true, s.Attempts+1 }

// Complete records ev, the completion of the operation in flight. Only a confirmed heal or an injection that has
// certainly failed ends the fault.
func (s *State) Complete(ev histories.Op) {
	s.Busy = false
	switch {
	case ev.F == histories.Cure && ev.Type == histories.OK, ev.F == histories.Inject && ev.Type == histories.Fail:
		*s = State{}
	case ev.F == histories.Cure:
		s.HealAt = ev.Time.Add(retryAfter)
	}
}

// Exhausted reports whether AttemptsMax attempts have ended unconfirmed. If one of the nodes has failed for good,
// the limit is ifFailed instead, since each attempt may wait long for that node.
func (s State) Exhausted(nodes []histories.Player, ifFailed int) bool {
	failed := func(p histories.Player) bool { return p.Failed }
	return !s.Busy && (s.Attempts >= AttemptsMax || s.Attempts >= ifFailed && slices.ContainsFunc(nodes, failed))
}

// Due returns the indices of those among n faults whose next attempt is due, the longest overdue first. wake is the
// time at which a further one becomes due, or 0. state must return the zero State for a fault that is given up.
func Due(now histories.Time, n int, state func(i int) State) (due []int, wake histories.Time) {
	for i := range n {
		switch s := state(i); {
		case !s.Open || s.Busy || !s.Released:
		case s.HealAt <= now:
			due = append(due, i)
		case wake == 0 || s.HealAt < wake:
			wake = s.HealAt
		}
	}
	slices.SortStableFunc(due, func(i, j int) int { return cmp.Compare(state(i).HealAt, state(j).HealAt) })
	return due, wake
}
