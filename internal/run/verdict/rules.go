package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/targets/workload"
)

// RateLimit is the code of the reason for a system that may limit the rate of its requests.
const RateLimit = "rate-limit"

type anomaly = checker.Anomaly

// rules is the table. A rule sees only the anomalies that the rules before it have left.
var rules = []rule{
	{code: "permitted", effect: permit, onward: true,
		when:   func(e *evidence) bool { return len(e.Permits) > 0 },
		covers: (*evidence).permitted},

	{code: "short-timeout", effect: vacuous, onward: true,
		when:   func(e *evidence) bool { return min(e.Manifest.Timeout, e.NodeTimeout) < e.RoundTrips },
		covers: func(e *evidence, a anomaly, _ bool) bool { return e.traitsOf(a, false).Unserved },
		says: func(e *evidence, _ anomaly) string {
			if wait := e.Manifest.Timeout; wait < e.RoundTrips {
				return fmt.Sprintf("clients wait for %v, which is less than two round trips between nodes (%v): raise --timeout", wait, e.RoundTrips)
			}
			return fmt.Sprintf("the nodes' timeouts leave %v for messages, which is less than two round trips (%v): raise these timeouts", max(e.NodeTimeout, 0), e.RoundTrips)
		}},
	{code: "early-end", effect: unknown, onward: true,
		when:   func(e *evidence) bool { return e.incomplete() && e.waited() < e.FinalTimeout },
		covers: func(e *evidence, a anomaly, timely bool) bool { return e.traitsOf(a, timely).AfterFinalWait },
		says: func(e *evidence, a anomaly) string {
			return fmt.Sprintf("%s; the run ended after %v of the %v that nodes may take", a.Why, e.waited().Round(time.Second/10), e.FinalTimeout)
		}},
	{code: RateLimit, effect: unknown,
		when: func(e *evidence) bool { return e.External },
		covers: func(e *evidence, a anomaly, timely bool) bool {
			return e.traitsOf(a, timely).NeverResumes && fact.PartlyServed.In(a.Facts)
		},
		says: func(e *evidence, a anomaly) string {
			return fmt.Sprintf("%s; torture cannot see the cause. If the system limits its rate, lower --rate (currently %g/s)", a.Why, e.Manifest.Rate)
		}},
	{code: "external", effect: unknown, onward: true,
		when:   func(e *evidence) bool { return e.External },
		covers: func(e *evidence, a anomaly, timely bool) bool { return e.traitsOf(a, timely).NeverResumes },
		says:   func(_ *evidence, a anomaly) string { return a.Why + "; torture cannot see the cause" }},
	{code: "ongoing", effect: unknown, onward: true,
		when: func(e *evidence) bool { return e.Ongoing },
		covers: func(e *evidence, a anomaly, timely bool) bool {
			return timely || e.Manifest.System && kinds.CheckerNamed(a.Part).NeedsEnd
		},
		says: fixed("the run goes on")},
	{code: "load-ended", effect: vacuous,
		when:   func(e *evidence) bool { return e.r.Verdict == checker.Invalid && e.endedFor() != "" },
		covers: (*evidence).lacksTime,
		says:   fixed("the load and the faults ended early, since a violation was certain")},
	{code: "overload", effect: excuse,
		when:   func(e *evidence) bool { return e.RealTime && len(e.r.Anomalies) > 0 && health.Late(e.h) != "" },
		covers: (*evidence).overloaded,
		says:   func(e *evidence, _ anomaly) string { return health.Late(e.h) }},

	{code: "no-leader", effect: note,
		when:   func(e *evidence) bool { return e.LeaderProbe && !e.incomplete() && !e.sawLeader() },
		covers: (*evidence).waitedForLeader,
		says:   fixed(noLeader),
		states: func(*evidence, anomaly) (string, any) { return fact.NoLeader.Holds() },
		skips:  func(*evidence) string { return "faults at the leader: " + noLeader }},
	{code: "unhealed", effect: note,
		when:   func(e *evidence) bool { return e.RealTime },
		covers: func(e *evidence, a anomaly, _ bool) bool { return len(e.failedHeals(a)) > 0 },
		says:   func(e *evidence, a anomaly) string { return strings.Join(e.failedHeals(a), "; ") },
		skips:  (*evidence).unhealed},
	{code: "obstacle", effect: note,
		when:   func(e *evidence) bool { return e.RealTime },
		covers: func(e *evidence, a anomaly, _ bool) bool { return len(e.obstacles(a)) > 0 },
		says: func(e *evidence, a anomaly) string {
			return "torture's own faults were in the way: " + strings.Join(e.obstacles(a), ", ")
		},
		states: func(e *evidence, a anomaly) (string, any) { return fact.Obstacles.Are(e.obstacles(a)...) }},
	{code: "mute-service", effect: note,
		when:   func(e *evidence) bool { return len(e.Manifest.Services) == len(e.Nodes) },
		covers: func(e *evidence, a anomaly, _ bool) bool { return e.muteService(a) != "" },
		says: func(e *evidence, a anomaly) string {
			return fmt.Sprintf("%s answered nothing in the whole run: if it is no part of the cluster, pass --treat %[1]s=bystander", e.muteService(a))
		}},
	{code: "stuck-element", effect: note,
		when:   func(e *evidence) bool { return e.Manifest.System && workload.Of("", e.Manifest.Workload).Consumes },
		covers: func(e *evidence, a anomaly, _ bool) bool { return e.dequeuedByCanary(a) != "" },
		says: func(e *evidence, a anomaly) string {
			return fmt.Sprintf("at least the element %s was only stuck or late: the queue delivered it when the load resumed after the final reads", e.dequeuedByCanary(a))
		}},
	{code: "overdue", effect: note,
		when:   func(e *evidence) bool { return e.Manifest.System },
		covers: (*evidence).missedByOverdueRead,
		says: func(e *evidence, a anomaly) string {
			return fmt.Sprintf("the final reads waited %v for it. If the system may need longer, as to deliver a job again, give it that time with --recovery",
				e.finalReadsUntil(slices.Max(a.Ops)).Round(time.Second))
		}},
	{code: "fixed-keys", effect: note,
		when: func(e *evidence) bool { return e.RealTime && e.r.Verdict == checker.Invalid && e.onlyFixedKeys() },
		covers: func(e *evidence, a anomaly, _ bool) bool {
			isFirst := a.Kind == e.r.Anomalies[0].Kind && slices.Equal(a.Ops, e.r.Anomalies[0].Ops)
			return isFirst && kinds.TraitsOf(a.Kind).Crash == kinds.NoCrash // an early crash leaves no time to read new keys
		},
		says: func(e *evidence, _ anomaly) string {
			return fmt.Sprintf("no read of a key beyond k%d returned a value. If the client's writes do not create keys, pass --variants none", e.lastFixedKey())
		}},

	{code: "broken-client", effect: void,
		when: func(e *evidence) bool { return e.BrokenClient },
		says: fixed("the client program is broken, so the history proves nothing about the system")},
	{code: "failed-command", effect: void,
		when: func(e *evidence) bool { return e.failedCommand() != "" },
		says: func(e *evidence, _ anomaly) string { return e.failedCommand() }},
	{code: "stray-client", effect: void,
		when: func(e *evidence) bool { return e.Manifest.System && len(e.strayCalls()) > 0 },
		says: func(e *evidence, _ anomaly) string {
			calls := e.strayCalls()
			which := fmt.Sprintf("op %d, a %s at %s,", calls[0], e.h.F(calls[0]), e.h.Node(calls[0]))
			if len(calls) > 1 {
				which += fmt.Sprintf(" and %d more", len(calls)-1)
			}
			return which + " began and succeeded while all nodes were paused or down, so the client talks to something else than these nodes. " +
				"Make it connect only to the addresses in its requests, and not to one that the system advertises. Turn its cache off"
		}},
	{code: "violation-gone", effect: vacuous,
		when: func(e *evidence) bool { return e.r.Verdict == checker.Valid && e.endedFor() != "" },
		says: func(e *evidence, _ anomaly) string {
			return fmt.Sprintf("the load ended early for the anomaly %.100s, which this check does not report", e.endedFor())
		}},
	{code: "unproven", effect: unknown,
		when: func(e *evidence) bool { return e.r.Verdict == checker.Valid && unwaivedDoubt(e.r) != "" },
		says: func(e *evidence, _ anomaly) string { return reason.NotProven + unwaivedDoubt(e.r) }},
	{code: "incomplete", effect: unknown,
		when: (*evidence).incomplete,
		says: func(e *evidence, _ anomaly) string {
			c := e.h.Completeness()
			switch {
			case e.Cut != "":
				return e.Cut
			case e.File && c == histories.Truncated:
				return fmt.Sprintf("%s. To judge this part alone, remove the field %s from its first op", Incompleteness(c), histories.OpsMark)
			}
			return Incompleteness(c)
		},
		skips: func(e *evidence) string {
			if !e.File || e.r.Verdict != checker.Invalid {
				return ""
			}
			return "the missing ops, since " + cmp.Or(e.Cut, Incompleteness(e.h.Completeness()))
		}},
	{code: "doubtful-end", effect: void,
		when: func(e *evidence) bool {
			return e.File && e.incomplete() && e.r.Verdict == checker.Invalid && len(e.r.Anomalies) > 0 && e.mayFakeAnomalies()
		},
		says: func(e *evidence, _ anomaly) string {
			return fmt.Sprintf("%s. That may be the cause of the anomaly %s, which only the run's directory can tell: pass it to %s check",
				Incompleteness(e.h.Completeness()), e.r.Anomalies[0].Kind, e.Program)
		}},
	{code: "no-ops", effect: vacuous, // a run that is killed before its first op leaves no mark
		when: func(e *evidence) bool { return e.File && e.h.Len() == 0 && e.r.Verdict == checker.Valid },
		says: fixed("the history has no ops")},
	{code: "nothing-checked", effect: vacuous, // in a run, other checkers stand beside such a one
		when: func(e *evidence) bool {
			listsChecks := kinds.CheckerNamed(e.r.Checker).Kinds != nil // a user's checker need not
			return e.File && e.ReadsRecords && listsChecks && e.r.Verdict == checker.Valid && len(e.r.Checked) == 0
		},
		says: fixed("the history has nothing that this checker judges")},
}

const noLeader = "no node ever passed the probe leader"

// unwaivedDoubt returns the first Result.Unproven in r whose checker the user has not asked for less than a proof, or "".
func unwaivedDoubt(r checker.Result) string {
	inherited := false
	for _, part := range r.Parts {
		if doubt := unwaivedDoubt(part); doubt != "" {
			return doubt
		}
		inherited = inherited || part.Unproven != ""
	}
	if inherited || r.Stats[reason.WaivedStat] != nil {
		return ""
	}
	return r.Unproven
}

// fixed returns a sentence without values.
func fixed(sentence string) func(*evidence, anomaly) string {
	return func(*evidence, anomaly) string { return sentence }
}

// traitsOf returns the traits of a's kind. It returns none if the checker of the workload reports a for
// something else than slow nodes, since a user's checker may give its anomalies any name.
func (e *evidence) traitsOf(a anomaly, timely bool) kinds.Traits {
	if !timely && e.ofWorkload(a) {
		return kinds.Traits{}
	}
	return kinds.TraitsOf(a.Kind)
}
