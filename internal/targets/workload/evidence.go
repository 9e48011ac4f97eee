package workload

import (
	"encoding/json"
	"iter"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// longer is the advice for a defect whose events come with time.
const longer = "a longer --time-limit"

// evidence is a run, prepared for the rules of defects.
type evidence struct {
	Run
	// h is the history before the recovery check. No final read follows the probe's writes, so they would seem lost.
	h      histories.History
	traits Traits
	faults []fault // in the order of their injection
	reigns timeline.Reigns
	// refuted means that an anomaly involves a successful operation. Without one, the checker has
	// accepted every result.
	refuted   bool
	violated  map[guarantee]bool                 // the results of violates so far
	checkerOf func(model string) checker.Checker // that of the workload, even if the run has lost its other traits
	// overlooked means that a rule has asked for symptoms that the run's checker would not notice.
	overlooked bool

	// These are computed at their first use.
	cuts     func() []cut
	sessions func() registers.Exposure
	queue    func() queueCounts
	requests func() idempotent.Log
}

// A fault has its place in the history. Cure and Over are the ends of the periods in which it was certainly
// and possibly in force, and at most the length of the history.
type fault struct {
	timeline.Fault
	spec nemesis.Fault
	seen nemesis.Evidence // of its injection and its cure together
}

func newEvidence(r Run) *evidence {
	h, _ := catchup.BeforeCanaries(r.History)
	e := &evidence{Run: r, h: h, traits: Of(r.Target, r.Workload), faults: faultsIn(h), reigns: timeline.ReignsIn(h, r.Leader), violated: map[guarantee]bool{}}
	e.checkerOf = e.traits.checkerOf
	succeeded := func(i int) bool {
		whole := r.History // an anomaly may involve the probe's operations
		return i >= 0 && i < whole.Len() && whole.Process(i).Client() && whole.Type(max(i, whole.Pair(i))) == histories.OK
	}
	e.refuted = slices.ContainsFunc(r.Result.Anomalies, func(a checker.Anomaly) bool { return slices.ContainsFunc(a.Ops, succeeded) })
	e.cuts = sync.OnceValue(e.findCuts)
	e.sessions = sync.OnceValue(func() registers.Exposure { return registers.Expose(h) })
	e.queue = sync.OnceValue(func() queueCounts { return countQueue(h) })
	e.requests = sync.OnceValue(func() idempotent.Log {
		log, _ := idempotent.LogOf(h) // a malformed history has no requests, and supports no claim
		return log
	})
	if e.traits.adapt != nil {
		e.traits.adapt(e)
	}
	// A crash makes a run invalid even if the checker of its results has given up.
	resultsUnjudged := r.Result.Verdict == checker.Invalid && !e.refuted && undecided(r.Result)
	if r.Lenient || resultsUnjudged {
		e.traits = Traits{}
	}
	return e
}

// undecided reports whether r or one of its parts is Unknown.
func undecided(r checker.Result) bool {
	return r.Verdict == checker.Unknown || slices.ContainsFunc(r.Parts, undecided)
}

func faultsIn(h histories.History) (all []fault) {
	for _, v := range timeline.Of(h).Faults {
		f := fault{Fault: v}
		if json.Unmarshal(v.Value, &f.spec) != nil {
			continue
		}
		for _, i := range []int{v.InForce, v.Over} {
			if i >= 0 {
				_ = json.Unmarshal(h.Value(i), &f.seen) // unreadable evidence supports no claim
			}
		}
		f.Cure, f.Over = min(v.Certainly.To, h.Len()), min(v.Possibly.To, h.Len())
		all = append(all, f)
	}
	return all
}

// inCharge reports whether node was the only leader at the index i, or the system has no known leader.
// A follower may just forward a request, and one of several leaders need not own the key.
func (e *evidence) inCharge(node string, i int) bool {
	return e.Leader == "" || slices.Equal(e.reigns.LeadersAt(i), []string{node})
}

// aim returns the flag that directs faults at a node in charge.
func (e *evidence) aim() string {
	if e.Leader == "" {
		return "--aim one"
	}
	return "--aim leader"
}

// verified returns the faults of these kinds that were observed in force.
func (e *evidence) verified(kinds ...nemesis.Kind) []fault {
	return slices.DeleteFunc(slices.Clone(e.faults), func(f fault) bool { return !f.Verified || !slices.Contains(kinds, f.spec.Kind) })
}

// bySymptom completes the rule of a defect that shows by one of some symptoms. occurred reports
// whether the history has the events that the defect needs.
func (e *evidence) bySymptom(some symptoms, advice string, occurred func() bool) (bool, string) {
	switch {
	case e.traits.noticed()&some != 0:
		return occurred(), advice
	case e.traits.shows&some != 0:
		advice = e.advise(advice+" ", e.traits.stricter)
	default:
		advice = ""
	}
	e.overlooked = true
	return false, advice
}

// accessAt returns the access of the client's op with index i.
func (e *evidence) accessAt(i int) access {
	if e.traits.access == nil {
		return access{}
	}
	return e.traits.access(e.h.At(i))
}

// shifted returns the index of the first op that is at least d later than the op i. d may be negative.
func (e *evidence) shifted(i int, d time.Duration) int {
	if i >= e.h.Len() {
		return e.h.Len()
	}
	at := e.h.Time(i).Add(d)
	return sort.Search(e.h.Len(), func(j int) bool { return e.h.Time(j) >= at })
}

// ops returns the indices of the clients' ops in a range that have one of these types.
func (e *evidence) ops(from, to int, types ...histories.Type) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := from; i < to; i++ {
			if e.h.Process(i).Client() && slices.Contains(types, e.h.Type(i)) && !yield(i) {
				return
			}
		}
	}
}

// anyOp reports whether a client's op in a range has this type, and fits.
func (e *evidence) anyOp(from, to int, typ histories.Type, fits func(i int) bool) bool {
	for i := range e.ops(from, to, typ) {
		if fits(i) {
			return true
		}
	}
	return false
}

// anySuccess reports whether an operation succeeded in a range of indices.
func (e *evidence) anySuccess(from, to int) bool {
	return e.anyOp(from, to, histories.OK, func(int) bool { return true })
}

// tested reports whether the invocation i has put its node to the test. It has not if it never
// arrived. The answer not-leader counts only from a former leader, since a follower always gives it.
func (e *evidence) tested(i int) bool {
	end := e.h.Pair(i)
	if end < 0 || e.h.Type(end) != histories.Fail {
		return true
	}
	redirected := e.Leader == "" && e.h.Error(end) == string(system.NotLeader)
	return !redirected && !strings.HasPrefix(e.h.Error(end), histories.NotReceived)
}

// underLoad returns the rule of a defect that needs successful operations during a fault whose kind fits.
func underLoad(fits func(nemesis.Kind) bool) rule {
	return func(e *evidence) (bool, string) {
		return slices.ContainsFunc(e.verifiedIf(fits), func(f fault) bool { return e.anySuccess(f.Inject, f.Over) }), "a higher --rate"
	}
}
