package health

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/timeline"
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
	line := timeline.Of(h)
	faults := line.Faults.OfKind(kind)
	verified := func(v timeline.Fault) bool { return v.Verified }
	switch {
	case family == "no-operations":
		return false
	case family == "fault-not-verified":
		// With verified faults, the anomaly means that partitions dropped no packets. Load cannot cause that.
		return !slices.ContainsFunc(faults, verified) && slices.ContainsFunc(faults, func(v timeline.Fault) bool {
			return !refused(h, h.Pair(v.Inject)) && line.LateBetween(v.Inject, v.Cure, 0)
		})
	case family == "fault-not-cured":
		return !slices.ContainsFunc(faults, func(v timeline.Fault) bool {
			return v.Over >= 0 && !v.CuredWell && (refused(h, v.Over) || !line.LateBetween(v.Cure, v.Over, 0))
		})
	case family == "few-operations" && kind != "":
		return slices.ContainsFunc(faults, func(v timeline.Fault) bool {
			return v.Verified && succeededBetween(h, v.InForce, v.Cure) && line.LateBetween(v.InForce, v.Cure, 0)
		})
	case family == "final-never-ok":
		return line.LateBetween(checker.EndingOf(h).From, -1, lateMargin)
	case family == "undelivered-effect": // its last op is the end of a long wait, in which nothing arrived
		return line.LateBetween(slices.Max(a.Ops), slices.Max(a.Ops), 2*lateMargin)
	case len(a.Ops) > 0 && slices.Contains(passing, family):
		return line.LateBetween(slices.Min(a.Ops), slices.Max(a.Ops), lateMargin)
	case len(a.Ops) > 0:
		return line.LateBetween(slices.Min(a.Ops), -1, lateMargin)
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
func quoteRefusal(h histories.History, faults timeline.Faults) string {
	for _, v := range faults {
		if done := h.Pair(v.Inject); refused(h, done) {
			first, _, _ := strings.Cut(h.Error(done), "\n") // each victim has a line
			return ": " + first
		}
	}
	return ""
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
