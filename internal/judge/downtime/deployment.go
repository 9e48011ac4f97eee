package downtime

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/data/rollout"
	"github.com/torture-harness/torture/internal/data/timeline"
	"github.com/torture-harness/torture/internal/judge/kinds"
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

	stagesStat = "stages"
)

// A Stage has the requests of the load while the cluster was old, mixed or new.
type Stage struct {
	Name string `json:"name"`
	// Requests is the number of those that count. Failures describes those of them that failed.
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
			stages, _ := statOf[[]Stage](part.Stats, stagesStat)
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
		found, line := checker.Find(DeploymentDeclaration()), timeline.Of(h)
		if !o.anySuccess(h) {
			found.Vacuous("no request succeeded in any stage")
			return found.Result()
		}
		all := slices.Collect(o.requests(h))
		disturbed := disturbedRequests(all, line, recovery)
		var stages []Stage
		var old []request
		for i, period := range rollout.Stages(h) {
			var counted, spared []request
			for j, r := range all {
				switch {
				case r.final, r.outcome == redirected, !period.Contains(r.end):
				case !disturbed[j]:
					counted = append(counted, r)
				default:
					spared = append(spared, r)
				}
			}
			stage := Stage{period.Name, len(counted), failuresOf(failedOnes(counted)), failuresOf(failedOnes(spared))}
			switch stages = append(stages, stage); {
			case i == 0:
				old = counted
			case len(old) < failuresMin || len(counted) < failuresMin:
				found.Skipped(fmt.Sprintf("errors in the %s cluster: too few requests were free of steps and faults", stage.Name))
			default:
				found.Looked(fmt.Sprintf("errors in the %s cluster", stage.Name))
				compare(found, line, stage.Name, counted, old)
			}
		}
		if len(stages) == 1 {
			found.Skipped("errors of a deployment: no version has changed")
		}
		found.Stats[stagesStat] = stages
		return found.Result()
	})
}

func failedOnes(all []request) []request {
	return slices.DeleteFunc(slices.Clone(all), func(r request) bool { return r.outcome != failed })
}

// disturbedRequests reports for each request whether it may have met a migration, a step or another fault.
//
// That also holds for up to the recovery time at a node that needs longer than Settling to serve again, as after an
// election. All its reads or writes must have failed since the disturbance, and one must succeed before the next step.
func disturbedRequests(all []request, line *timeline.Timeline, recovery time.Duration) []bool {
	type streak struct {
		disturbedAt histories.Time
		requests    []int
	}
	faulty, steps := line.Times(line.Faults.Possibly(), Settling), line.Faults.OfKind(rollout.Kind)
	disturbed, streaks := make([]bool, len(all)), map[server]streak{}
	for i, r := range all {
		disturbed[i] = faulty.Overlaps(r.began, r.ended)
		at := server{r.node, r.write}
		s, failing := streaks[at]
		switch {
		case r.outcome != failed:
			for _, j := range s.requests {
				disturbed[j] = !slices.ContainsFunc(steps, func(f timeline.Fault) bool { return all[j].end < f.Inject && f.Inject < r.end })
			}
			delete(streaks, at)
		case disturbed[i]:
			streaks[at] = streak{r.ended, s.requests}
		case failing && r.ended <= s.disturbedAt.Add(recovery):
			streaks[at] = streak{s.disturbedAt, append(s.requests, i)}
		}
	}
	return disturbed
}

// compare adds an anomaly if the requests of a stage fail clearly more often than the old ones. It also looks at
// the requests between each two steps, since two versions may meet for only a part of the mixed stage.
func compare(found *checker.Findings, line *timeline.Timeline, name string, stage, old []request) {
	samples, rest := [][]request{stage}, stage
	for _, step := range line.Faults.OfKind(rollout.Kind) {
		if n := slices.IndexFunc(rest, func(r request) bool { return r.end > step.Inject }); n > 0 {
			samples, rest = append(samples, rest[:n]), rest[n:]
		}
	}
	if !slices.ContainsFunc(append(samples, rest), func(sample []request) bool { return failsMoreOften(sample, old) }) {
		return
	}
	failures := failedOnes(stage)
	all := Outage{}.with(failures)
	found.Addf("failing-deployment", slices.Compact(all.Ops[:]),
		"%s of %s requests failed in the %s cluster, between %s and %s: %s. No step, migration or other fault was in force, or had ended less than %v before. In the old cluster, %s of %s failed",
		plural.Number(all.Failed), plural.Number(len(stage)), name, Brief(failures[0].began.Duration()), Brief(failures[len(failures)-1].ended.Duration()),
		all.Causes(3), Settling, plural.Number(len(failedOnes(old))), plural.Number(len(old)))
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

// separateFailures returns the number of failed requests, in which concurrent ones count once.
func separateFailures(all []request) (n int) {
	latest := -1
	for _, r := range all {
		if r.outcome == failed && r.begin > latest {
			n, latest = n+1, r.end
		}
	}
	return n
}
