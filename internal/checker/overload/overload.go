// Package overload decides which anomalies an overloaded machine or a stalled harness can explain. Overload
// explains an anomaly only if both fall into the same time, and if the history shows no other cause.
package overload

import (
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// margin is how long before an anomaly's first op late nodes can still be its cause. They may
// have a backlog to work off.
const margin = 10 * time.Second

// Explains reports whether late nodes can be the cause of an anomaly in h, whose timeline is t. The kind of
// the anomaly must be one that reports slow nodes. They explain nothing that ends while a node is in a crash loop.
func Explains(h histories.History, t *timeline.Timeline, kind string, ops []int) bool {
	when, name := conditionOf(kind)
	switch {
	case when == kinds.NeverOverload:
		return false
	case when == kinds.AtInjections, when == kinds.AtHeals:
		attempts := Attempts(h, t, kind)
		return len(attempts) > 0 && !slices.ContainsFunc(attempts, func(a Attempt) bool { return a.Refused || a.Obstacles != nil || a.exited || !a.late })
	case !IsDelay(kind) && len(looping(t, endOf(ops), until(when, ops))) > 0:
		return false
	case when == kinds.UnderFault && name != "":
		return slices.ContainsFunc(t.Faults.OfKind(name), func(f timeline.Fault) bool {
			return f.Verified && t.LateBetween(f.InForce, f.Cure, 0) &&
				first(h, f.InForce, f.Cure, func(i int) bool { return h.Type(i) == histories.OK }) >= 0
		})
	case when == kinds.IfTimedOut && len(ops) == 0: // a system that has refused every call was not too slow
		return first(h, 0, -1, func(i int) bool { return h.F(i) == name && h.Type(i) == histories.Info }) >= 0
	case when == kinds.InFinalPhase:
		return t.LateBetween(max(0, first(h, 0, -1, h.Final)), -1, margin)
	case len(ops) == 0:
		return true
	case when == kinds.AtLastOp:
		return t.LateBetween(slices.Max(ops), slices.Max(ops), 2*margin)
	case when.EndsWithLastOp():
		return t.LateBetween(slices.Min(ops), slices.Max(ops), margin)
	}
	return t.LateBetween(slices.Min(ops), -1, margin)
}

// IsDelay reports whether an anomaly of this kind is nothing but a measured delay. Exits and prompt errors then
// say nothing about its cause.
func IsDelay(kind string) bool { return kinds.TraitsOf(kind).Overload == kinds.DuringDelay }

// conditionOf returns the condition under which overload explains a kind of anomaly, and the part of the kind after its colon.
func conditionOf(kind string) (when kinds.Overload, name string) {
	family, name, _ := strings.Cut(kind, ":")
	return kinds.TraitsOf(family).Overload, name
}

// endOf returns the last of the ops of an anomaly. One without ops is about the whole history.
func endOf(ops []int) int {
	if len(ops) == 0 {
		return histories.Never
	}
	return slices.Max(ops)
}

// until returns the op up to which an anomaly may have lasted.
func until(when kinds.Overload, ops []int) int {
	if when.EndsWithLastOp() {
		return endOf(ops)
	}
	return histories.Never
}

// first returns the first op of a client between from and to that fits, or -1. A negative to stands for
// the end of h.
func first(h histories.History, from, to int, fits func(int) bool) int {
	for i := from; i < h.Len() && i != to; i++ {
		if h.Process(i).Client() && fits(i) {
			return i
		}
	}
	return -1
}

// An Attempt is an injection or a heal that was not verified.
type Attempt struct {
	Fault   string // its id
	Refused bool   // it ended with an error that more time would not have prevented
	// Obstacles are the kinds of the other faults that hid its effect, or that could keep the
	// system from carrying it out.
	Obstacles []string
	// Error and Checks are from its completion.
	Error  string
	Checks []Check

	late   bool
	exited bool // a victim that failed its check had ended by itself
}

// A Check is an observation at a victim of a fault, as in nemesis.Check.
type Check struct {
	Node, Got string
	OK        bool
}

// Attempts returns the attempts behind an anomaly of the kind fault-not-verified:K or fault-not-cured:K. It
// returns nil if some injection was verified, since the anomaly then means that the faults met no traffic.
func Attempts(h histories.History, t *timeline.Timeline, kind string) (all []Attempt) {
	when, name := conditionOf(kind)
	for _, f := range t.Faults.OfKind(name) {
		switch {
		case when == kinds.AtInjections && f.Verified:
			return nil
		case when == kinds.AtInjections:
			a := attempt(h, t, f, f.Inject, h.Pair(f.Inject))
			a.late = t.LateBetween(f.Inject, f.Cure, 0)
			all = append(all, a)
		case when == kinds.AtHeals && f.Over >= 0 && !f.CuredWell:
			a := attempt(h, t, f, f.Cure, f.Over)
			a.late = t.LateBetween(f.Cure, f.Over, 0)
			all = append(all, a)
		}
	}
	return all
}

// attempt returns the injection or the heal of f between two ops. done is negative if it has no completion.
func attempt(h histories.History, t *timeline.Timeline, f timeline.Fault, began, done int) Attempt {
	type evidence struct {
		Checks   []Check
		Holders  []string
		TimedOut bool `json:"timed-out"`
	}
	a, e := Attempt{Fault: f.ID}, evidence{}
	if done >= 0 && done < h.Len() {
		e, _ = histories.Decode[evidence](h.At(done)) // without evidence, the error remains
		a.Error, a.Checks = h.Error(done), e.Checks
	} else {
		done = histories.Never
	}
	unseen := slices.ContainsFunc(e.Checks, func(c Check) bool { return !c.OK })
	a.Refused = a.Error != "" && !e.TimedOut && !unseen && e.Holders == nil
	a.exited = slices.ContainsFunc(f.Targets, func(node string) bool {
		failed := !unseen || slices.ContainsFunc(e.Checks, func(c Check) bool { return !c.OK && c.Node == node })
		return failed && exited(t, node, done)
	})
	for _, other := range t.Faults {
		hides := len(e.Checks) == 0 && slices.Contains(e.Holders, other.ID)
		blocks := f.Traits().Admin && (other.Traits().Disables() || other.Traits().Degrades) && other.Possibly.Overlaps(began, done)
		if other.ID != f.ID && (hides || blocks) && !slices.Contains(a.Obstacles, other.Kind) {
			a.Obstacles = append(a.Obstacles, other.Kind)
		}
	}
	return a
}
