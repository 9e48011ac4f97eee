package downtime

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

const (
	// Settling is the time after a migration, a step or another fault in which failures do not count against a deployment.
	Settling = 2 * time.Second
	// failuresMin is the least number of failures in an anomaly. Concurrent failures count as one, since one
	// broken connection affects all requests in flight.
	failuresMin = 5
	// The rate of these failures must be rateFactor times that of the old stage, and so much higher that an
	// unchanged system shows it with a probability below chanceMax.
	rateFactor, chanceMax = 3, 0.001
	// leaderlessMin is the shortest outage whose redirections are failures. A planned change of the leader takes less.
	leaderlessMin = time.Second
	// requestsMin is the least number of requests with which a stage without an anomaly counts as checked.
	requestsMin = 20

	stagesStat = "stages"
)

// A Stage has the requests of the load while the cluster was old, mixed or new.
type Stage struct {
	Name string `json:"name"` // old, mixed or new
	// Requests is the number of requests that count. The failed ones are among them.
	Requests int `json:"requests"`
	Failures
	// Disturbed describes the failures that do not count, since they met a migration, a step or another fault.
	Disturbed Failures `json:"disturbed,omitzero"`
}

// String returns a phrase such as "mixed: 50 of 1,465 requests failed (HTTP 500 ×50)".
func (s Stage) String() string {
	text := fmt.Sprintf("%s: %s of %s requests failed", s.Name, plural.Number(s.Failed), plural.Number(s.Requests))
	if s.Failed > 0 {
		text += " (" + s.Causes(2) + ")"
	}
	if s.Disturbed.Failed > 0 {
		text += fmt.Sprintf(", and %s more around steps and faults (%s)", plural.Number(s.Disturbed.Failed), s.Disturbed.Causes(1))
	}
	return text
}

// StagesIn returns the stages of the deployment that r has judged, or nil.
func StagesIn(r checker.Result) []Stage {
	for _, part := range r.Parts {
		if part.Checker == DeploymentDeclaration().Name {
			stages, _ := StatOf[[]Stage](part.Stats, stagesStat)
			return stages
		}
	}
	return nil
}

// DeploymentDeclaration returns the declaration of the checker that Deployment returns.
func DeploymentDeclaration() checker.Declaration {
	names := kinds.Names("deployment")
	return checker.Declaration{Name: "deployment", Doc: "requests fail no more often during and after an upgrade than before it", Kinds: names, Timely: names, Records: true}
}

// Deployment returns the checker that compares the failures in the mixed and the new stage of an upgrade with those in
// the old stage. recovery is the time that a node may take to serve again after a step or a fault.
func Deployment(o Options, recovery time.Duration) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		d := deployment{Findings: checker.Find(DeploymentDeclaration()), Options: o, h: h, line: timeline.Of(h), recovery: recovery}
		started, ok := o.firstSuccess(h)
		if !ok {
			d.Vacuous("no request succeeded in any stage")
			return d.Result()
		}
		d.steps = d.line.Faults.OfKind(rollout.Kind)
		all := slices.Collect(o.requests(h))
		failFutileRedirects(all, Outages(h, o, nil))
		disturbed := d.disturbed(all)
		var stages []Stage
		var old []request
		for i, period := range rollout.Stages(h) {
			var counted, spared []request
			for j, r := range all {
				switch {
				case r.final, r.begin < started && r.outcome != succeeded, r.outcome == redirected, !period.Contains(r.end):
				case !disturbed[j]:
					counted = append(counted, r)
				default:
					spared = append(spared, r)
				}
			}
			stages = append(stages, Stage{period.Name, len(counted), failuresOf(failedOnes(counted)), failuresOf(failedOnes(spared))})
			if i == 0 {
				old = counted
			} else {
				d.judge(period.Name, counted, old)
			}
		}
		if len(stages) == 1 {
			d.Skipped("errors of a deployment: no version has changed")
		}
		d.Stats[stagesStat] = stages
		return d.Result()
	})
}

// deployment is the judgement of one history.
type deployment struct {
	*checker.Findings
	Options
	h        histories.History
	line     *timeline.Timeline
	steps    timeline.Faults
	recovery time.Duration
}

func failedOnes(all []request) []request {
	return slices.DeleteFunc(slices.Clone(all), func(r request) bool { return r.outcome != failed })
}

// failFutileRedirects counts the redirections during outages as failures, since they lead to no node that serves.
// That holds only once the node that served last has declined a request. Until then, it may still have been the leader.
// Each such failure notes the next success, since a follower does not show when the election has ended.
func failFutileRedirects(all []request, outages []Outage) {
	// The keys say whether the requests are writes.
	leader, futile := map[bool]string{}, map[bool][]int{} // the leader is "" once it has declined
	for i, r := range all {
		if r.outcome == succeeded {
			for _, j := range futile[r.write] {
				all[j].resumed = r.end
			}
			leader[r.write], futile[r.write] = r.node, nil
		} else if r.outcome != refused && r.node == leader[r.write] {
			leader[r.write] = ""
		}
		during := func(o Outage) bool {
			return o.Part == "" && o.Duration >= leaderlessMin && r.write == (o.Requests == "writes") && o.From <= r.began && r.began < o.To()
		}
		if r.outcome == redirected && leader[r.write] == "" && slices.ContainsFunc(outages, during) {
			all[i].outcome, futile[r.write] = failed, append(futile[r.write], i)
		}
	}
}

// disturbed reports for each request whether it may have met a migration, a step or another fault. That holds for
//
//   - a request during a disturbance, or within Settling after it;
//   - a client's first failure at a node after a disturbance, since its connection may have been dead; and
//   - the failures of a node that needs up to the recovery time to serve again, as after an election. All its reads or all
//     its writes must have failed since the disturbance. If that was a step, the node must serve before the next one.
func (d deployment) disturbed(all []request) []bool {
	type connection struct {
		client histories.Process
		node   string
	}
	type streak struct {
		sinceStep   bool
		disturbedAt histories.Time
		requests    []int
	}
	faulty, stepping := d.line.Times(d.line.Faults.Possibly(), Settling), d.line.Times(d.steps.Possibly(), Settling)
	disturbed, streaks, workedAt := make([]bool, len(all)), map[server]streak{}, map[connection]int{}
	for i, r := range all {
		disturbed[i] = faulty.Overlaps(r.began, r.ended)
		at, via := server{r.node, r.write}, connection{d.h.Process(r.end), r.node}
		s, failing := streaks[at]
		switch {
		case r.outcome != failed:
			for _, j := range s.requests {
				disturbed[j] = disturbed[j] || !s.sinceStep || !d.stepBetween(all[j].end, cmp.Or(all[j].resumed, r.end))
			}
			delete(streaks, at)
			workedAt[via] = r.end
			continue
		case disturbed[i]:
			streaks[at] = streak{s.sinceStep || !failing && stepping.Overlaps(r.began, r.ended), r.ended, s.requests}
		case failing && r.ended <= s.disturbedAt.Add(d.recovery):
			streaks[at] = streak{s.sinceStep, s.disturbedAt, append(s.requests, i)}
		}
		if worked, open := workedAt[via]; open {
			disturbed[i] = disturbed[i] || slices.ContainsFunc(d.line.Faults, func(f timeline.Fault) bool { return f.Possibly.Overlaps(worked, r.end) })
			delete(workedAt, via)
		}
	}
	return disturbed
}

// stepBetween reports whether a step began between two ops.
func (d deployment) stepBetween(from, to int) bool {
	return slices.ContainsFunc(d.steps, func(f timeline.Fault) bool { return from < f.Inject && f.Inject < to })
}

// judge compares the requests of a stage with the old ones. The verdict is Unknown if the failures may have another cause
// than the upgrade.
func (d deployment) judge(name string, stage, old []request) {
	if !d.worse(stage, old) {
		if min(len(stage), len(old)) < requestsMin {
			d.Skipped(fmt.Sprintf("errors in the %s cluster: too few requests were free of steps and faults. Try --nemesis upgrade alone, without --time-limit", name))
		} else {
			d.Looked(fmt.Sprintf("errors in the %s cluster", name))
		}
		return
	}
	failures := failedOnes(stage)
	all := Outage{}.with(failures)
	seen := fmt.Sprintf("%s of %s requests failed in the %s cluster, between %s and %s: %s. In the old cluster, %s of %s failed",
		plural.Number(all.Failed), plural.Number(len(stage)), name, Brief(failures[0].began.Duration()), Brief(failures[len(failures)-1].ended.Duration()),
		all.Causes(3), plural.Number(len(failedOnes(old))), plural.Number(len(old)))
	others := d.line.Faults.Where(func(f timeline.Fault) bool { return f.Kind != rollout.Kind })
	recovering := d.line.Times(others.Possibly(), d.recovery)
	worseWithout := func(doubtful func(request) bool) bool {
		return d.worse(slices.DeleteFunc(slices.Clone(stage), doubtful), old)
	}
	switch {
	case d.Undeclared && !worseWithout(func(r request) bool { return r.outcome == failed && d.h.Type(r.end) == histories.Fail }):
		d.Undecided(seen + ". These errors may be right answers to your operations. Report a right refusal as mismatch")
	case !worseWithout(func(r request) bool { return recovering.Overlaps(r.began, r.ended) }):
		d.Undecided(seen + ". The system may still have been recovering from other faults. Repeat the run with --nemesis upgrade alone")
	default:
		d.Looked(fmt.Sprintf("errors in the %s cluster", name))
		d.Addf("failing-deployment", all.ops(), "%s. Requests during a migration, a step or another fault do not count, nor do those of the next %v", seen, Settling)
	}
}

// worse reports whether the requests of a stage fail clearly more often than the old ones. It also looks at
// the requests between each two steps, since two versions may meet for only a part of the mixed stage.
func (d deployment) worse(stage, old []request) bool {
	samples, rest := [][]request{stage}, stage
	for _, step := range d.steps {
		if n := slices.IndexFunc(rest, func(r request) bool { return r.end > step.Inject }); n > 0 {
			samples, rest = append(samples, rest[:n]), rest[n:]
		}
	}
	return len(old) > 0 && slices.ContainsFunc(append(samples, rest), func(sample []request) bool { return failsMoreOften(sample, old) })
}

// failsMoreOften reports whether the requests of sample fail clearly more often than the old ones.
func failsMoreOften(sample, old []request) bool {
	now, before := separateFailures(sample), separateFailures(old)
	if now < failuresMin || now*len(old) < rateFactor*before*len(sample) {
		return false
	}
	// At equal rates, each failure falls into the sample with the sample's share of the requests.
	share, all, chance := float64(len(sample))/float64(len(sample)+len(old)), now+before, 0.0
	logFactorial := func(n int) float64 { v, _ := math.Lgamma(float64(n + 1)); return v }
	for k := now; k <= all; k++ {
		chance += math.Exp(logFactorial(all) - logFactorial(k) - logFactorial(all-k) + float64(k)*math.Log(share) + float64(all-k)*math.Log1p(-share))
	}
	return chance < chanceMax
}

// separateFailures returns the number of failed requests, in which concurrent ones count once. Two are separate after all if
// their node has served such a request between their starts, and another between their ends. So one stall counts once,
// and so does one broken connection. But requests that hang now and then count one by one.
func separateFailures(all []request) (n int) {
	served := map[server][]request{}
	servedBetween := func(at server, from, to int) bool {
		later := sort.Search(len(served[at]), func(i int) bool { return served[at][i].end > from })
		for _, s := range served[at][later:] {
			if s.end > to || s.begin > from {
				return s.end < to
			}
		}
		return false
	}
	latest := request{end: -1}
	for _, r := range all {
		switch at := (server{r.node, r.write}); {
		case r.outcome == succeeded:
			served[at] = append(served[at], r)
		case r.outcome != failed:
		case r.begin > latest.end, servedBetween(at, latest.begin, r.begin) && servedBetween(at, latest.end, r.end):
			n, latest = n+1, r
		}
	}
	return n
}
