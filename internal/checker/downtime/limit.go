package downtime

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// LimitDeclaration returns the declaration of the checker that Limit returns.
func LimitDeclaration() checker.Declaration {
	names := kinds.Names("outages")
	return checker.Declaration{Name: "outages", Doc: "no outage is longer than --max-outage", Kinds: names, Timely: names, Records: true}
}

// doubtStat is the name under which the Stats of Limit have the period that makes its verdict Unknown.
const doubtStat = "doubtful-outage"

// DoubtIn returns the period of r that may be an outage above the limit, although Outages does not list it.
func DoubtIn(r checker.Result) (out Outage, found bool) {
	for _, part := range r.Parts {
		out, found = DoubtIn(part)
		if found {
			return out, true
		}
	}
	return StatOf[Outage](r.Stats, doubtStat)
}

// Limit returns the checker of the longest outage that a run allows. Time does not count while faults take away what
// the system needs. The verdict is Unknown if an outage has no known end, and so may exceed the limit.
// With the limit 0, each other request that fails is an anomaly, but requests may wait.
func Limit(o Options, limit time.Duration, needs outage.Needs) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		line := timeline.Of(h)
		found, excused := checker.Find(LimitDeclaration()), unable(line, needs)
		started, ok := o.firstSuccess(h)
		if !ok {
			found.Vacuous("no request succeeded, so no outage began")
			return found.Result()
		}
		var uncounted timeline.Periods[histories.Time]
		var reported timeline.Periods[int]
		for _, out := range Outages(h, o, &limit) {
			spared := excused.Within(out.From, out.To()).Duration()
			counted := out.Duration - spared
			if spared > 0 {
				uncounted = timeline.Union(uncounted, []timeline.Period[histories.Time]{{From: out.From, To: out.To()}})
			}
			if limit == 0 && (counted < Shortest || out.Delayed > 0) {
				continue
			}
			if counted <= limit {
				atMost := out.resumed - out.From - excused.Within(out.From, out.resumed)
				if out.endless && atMost.Duration() > limit {
					found.Undecided(fmt.Sprintf("%s. The load ended or waited for a client before this outage had ended, so it may exceed the limit of %v", out, limit))
				}
				continue
			}
			why := fmt.Sprintf("%s. The limit is %v", out, limit)
			if spared > 0 {
				why += fmt.Sprintf(", and %s count: for the rest, torture had taken a majority or a whole service away", Brief(counted))
			}
			found.Addf("long-outage", out.ops(), "%s", why)
			reported = timeline.Union(reported, []timeline.Period[int]{{From: out.Ops[0], To: out.Ops[1]}})
		}
		if limit > 0 && len(reported) == 0 {
			for _, out := range o.doubtful(h, limit) {
				if out.Duration-excused.Within(out.From, out.To()).Duration() > limit {
					out.blame(line)
					found.Stats[doubtStat] = out
					found.Undecided(fmt.Sprintf("%s. That exceeds the limit of %v, unless they were served between these attempts: look up the op in the servers' logs, or raise --rate", out, limit))
					break
				}
			}
		}
		if limit == 0 {
			found.Looked("whether any request fails")
			reportFailures(found, h, o, func(r request) bool {
				return r.begin < started || excused.Overlaps(r.began, r.ended) || reported.Contains(r.end)
			})
		} else {
			found.Looked(fmt.Sprintf("whether any outage is longer than %v", limit))
		}
		var total histories.Time
		for _, p := range uncounted {
			total += excused.Within(p.From, p.To)
		}
		if total > 0 {
			found.Skipped(Brief(total.Duration()) + " of the outages, in which torture had taken a majority or a whole service away")
		}
		return found.Result()
	})
}

// reportFailures adds an anomaly for each burst of the failed requests that skip does not select.
func reportFailures(found *checker.Findings, h histories.History, o Options, skip func(request) bool) {
	var burst []request
	line := timeline.Of(h)
	report := func() {
		if len(burst) == 0 {
			return
		}
		out := Outage{From: burst[0].began, Duration: (burst[len(burst)-1].ended - burst[0].began).Duration()}.with(burst)
		out.blame(line)
		found.Addf("failed-request", out.ops(), "%s failed from %s on, %s: %s. With the limit 0, no request may fail",
			plural.Count(out.Failed, "request"), Brief(out.From.Duration()), out.Cause(), out.Causes(2))
		burst = nil
	}
	for r := range o.requests(h) {
		if r.outcome != failed || skip(r) {
			continue
		}
		if len(burst) > 0 && r.began > burst[len(burst)-1].ended.Add(idleMin) {
			report()
		}
		burst = append(burst, r)
	}
	report()
}

// unable returns the times in which the faults may have taken away what the system needs.
func unable(line *timeline.Timeline, needs outage.Needs) timeline.Periods[histories.Time] {
	var changes []int
	decoded := make([]outage.Fault, len(line.Faults))
	for i, f := range line.Faults {
		changes, decoded[i] = append(changes, f.Possibly.From, f.Possibly.To), outage.Decode(f.Value)
	}
	slices.Sort(changes)
	changes = slices.Compact(changes)
	var ops []timeline.Period[int]
	for i := 1; i < len(changes); i++ {
		p := timeline.Period[int]{From: changes[i-1], To: changes[i]}
		var inForce []outage.Fault
		for j, f := range line.Faults {
			if !f.Failed && f.Possibly.Contains(p.From) && f.Possibly.Contains(p.To) {
				inForce = append(inForce, decoded[j])
			}
		}
		if needs.Lacking(inForce) {
			ops = append(ops, p)
		}
	}
	return line.Times(timeline.Union(ops), 0)
}
