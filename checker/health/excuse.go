package health

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/contact"
	"github.com/torture-harness/torture/histories"
)

// lateMargin is how long before an anomaly's first op late nodes can still be its cause. They may
// have a backlog to work off.
const lateMargin = 10 * time.Second

// passing are the kinds of anomalies that are over with their last op. Other kinds may cite only the
// start of something that is still missing at the end of the run.
var passing = []string{"unavailable", "late-answer", "delay-too-long", "AC4-needless-abort"}

// LateFor reports whether late nodes can be the cause of a, an anomaly in h of a kind that reports
// slow nodes. They can only if the machine was overloaded, or the harness stood still, at the time
// of the anomaly. They never explain a fault that was not injected, one that the engine refused, or
// one under which no operation succeeded at all.
func LateFor(h histories.History, a checker.Anomaly) bool {
	family, kind, _ := strings.Cut(a.Kind, ":")
	faults := slices.DeleteFunc(h.Intervals(), func(v histories.Interval) bool { return v.Kind != kind })
	verified := func(v histories.Interval) bool { return v.Verified }
	switch {
	case family == "no-operations":
		return false
	case family == "fault-not-verified":
		// With verified faults, the anomaly means that partitions dropped no packets. Load cannot cause that.
		return !slices.ContainsFunc(faults, verified) && slices.ContainsFunc(faults, func(v histories.Interval) bool {
			return !refused(h, h.Pair(v.Inject)) && lateBetween(h, v.Inject, v.Cure, 0)
		})
	case family == "fault-not-cured":
		return !slices.ContainsFunc(faults, func(v histories.Interval) bool {
			return v.Over >= 0 && !v.CuredWell && (refused(h, v.Over) || !lateBetween(h, v.Cure, v.Over, 0))
		})
	case family == "few-operations" && kind != "":
		return slices.ContainsFunc(faults, func(v histories.Interval) bool {
			return v.Verified && succeededBetween(h, v.InForce, v.Cure) && lateBetween(h, v.InForce, v.Cure, 0)
		})
	case family == "final-never-ok":
		return lateBetween(h, checker.EndingOf(h).From, -1, lateMargin)
	case family == "undelivered-effect": // its last op is the end of a long wait, in which nothing arrived
		return lateBetween(h, slices.Max(a.Ops), slices.Max(a.Ops), 2*lateMargin)
	case len(a.Ops) > 0 && slices.Contains(passing, family):
		return lateBetween(h, slices.Min(a.Ops), slices.Max(a.Ops), lateMargin)
	case len(a.Ops) > 0:
		return lateBetween(h, slices.Min(a.Ops), -1, lateMargin)
	}
	return true
}

// tooSlow matches the errors of an injection or a cure that ran out of time, or whose effect did not
// show in time.
var tooSlow = regexp.MustCompile(`(?i)^not seen|^hidden by|deadline exceeded|timeout|timed out|\b(within|after) \d|no answer|not answer`)

// refused reports whether op i completes an injection or a cure with an error that more time would not
// have prevented.
func refused(h histories.History, i int) bool {
	return i >= 0 && i < h.Len() && h.Error(i) != "" && !tooSlow.MatchString(h.Error(i))
}

// quoteRefusal returns the error of the first refused injection among faults, after a colon, or "".
func quoteRefusal(h histories.History, faults []histories.Interval) string {
	for _, v := range faults {
		if done := h.Pair(v.Inject); refused(h, done) {
			first, _, _ := strings.Cut(h.Error(done), "\n") // each victim has a line
			return ": " + first
		}
	}
	return ""
}

// lateBetween reports whether nodes were late at some time between the ops from and to, or within
// margin before. A negative to stands for the last op.
func lateBetween(h histories.History, from, to int, margin time.Duration) bool {
	if to < 0 {
		to = h.Len() - 1
	}
	begin, end := h.Time(from).Add(-margin), h.Time(to)
	for i := from; i > 0 && h.Time(i-1) >= begin; i-- {
		from = i - 1
	}
	for i := from; i < h.Len(); i++ { // a record covers the time before it
		if d := contact.Late(h, i); d > 0 && h.Time(i).Add(-d) <= end {
			return true
		}
	}
	return false
}

// succeededBetween reports whether a client's operation succeeded between the ops from and to. A
// negative to stands for the end of h.
func succeededBetween(h histories.History, from, to int) bool {
	for i := from; i < h.Len() && i != to; i++ {
		if h.Process(i).Client() && h.Type(i) == histories.OK {
			return true
		}
	}
	return false
}
