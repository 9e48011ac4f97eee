package breaker

import (
	"cmp"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/breaker"
	"github.com/torture-harness/torture/checker/pattern/retry"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/dependency"
)

// Target declares callers with circuit breakers to the harness: nodes, workload, guarantees and
// planted bugs.
var Target = targets.Target{
	Name:   "breaker",
	Doc:    "Callers stop calling a failing dependency: each has a circuit breaker that opens, cools down and tries again.",
	Source: "Nygard: Release It!, Pragmatic Bookshelf, 2007, section 5.2",
	Nodes: []targets.Role{
		dependency.Role,
		{Name: "caller", Doc: "executes clients' calls through its circuit breaker", Count: 4, Grows: true, Min: 1, New: New},
	},

	Messages: Messages,
	Flags: append([]targets.Flag{
		targets.Int("threshold", "percentage of failed calls above which a breaker opens", 50, 0, 99, 20),
		targets.Int("volume", "least number of results with which it opens", 10, 1, 100_000, 3),
		targets.Duration("window", "time for which a result counts", 2*time.Second, time.Millisecond, time.Hour, 10*time.Second),
		targets.Duration("sustain", "time for which the percentage must have been above the threshold", 200*time.Millisecond, 0, time.Hour, 0),
		targets.Duration("cooldown", "time for which an open breaker rejects all calls", time.Second, time.Millisecond, time.Hour, 5*time.Second),
		targets.Int("probes", "calls that a half-open breaker lets pass; it closes when all have succeeded", 3, 1, 1000, 1),
		targets.Duration("attempt-timeout", "time after which a call without an answer has failed", 200*time.Millisecond, time.Millisecond, time.Hour),
		targets.Bool("breaker", "use circuit breakers; without them, all calls pass", true),
	}, dependency.Flags...),
	Apart:        dependency.Apart,
	Route:        dependency.Route,
	Patience:     func(o node.Options) time.Duration { return o.Duration("attempt-timeout") - o.Duration("work") },
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,
	Primary:      dependency.Role.Name,

	Serves: []targets.Service{{Service: health.Service{
		Doc: "calls at every caller in contact with the dependency", At: []string{"caller"}, Needs: map[string]string{dependency.Role.Name: "all"}, Partial: "direct",
	}}},
	Answers: append([]string{Rejected}, dependency.Answers...),
	Workloads: []targets.Workload{{
		Name: "calls", Doc: "calls of the dependency, of which few are invalid",
		Ops: dependency.Calls, Final: dependency.Final, Checker: judge, MinOps: dependency.MinOps,
	}},

	Promises: []targets.Promise{
		{
			Workload:  "calls",
			Guarantee: "a call takes effect at most once; a successful one did, and a failed one did not",
			Under:     targets.Misfortunes,
		},
		{
			Workload:  "calls",
			Guarantee: "a breaker opens if and only if too many calls fail; no call passes an open one, and it closes after successful trial calls",
			When:      map[string]string{"breaker": "true"},
			Under:     targets.Misfortunes,
		},
	},
	Permits: []targets.Permit{
		{Anomaly: "refused-after-recovery", Doc: "An open breaker rejects calls until its cooldown ends, although the dependency works again."},
	},
	Bugs:        bugs,
	Exploration: targets.Exploration{Refused: "its guarantees are about windows of many calls and their times, which a few operations do not show"},

	Uses: uses, Measures: measures,
}

// slack is the time that a breaker may take to change its state.
const slack = 10 * time.Millisecond

// judge returns the checkers of the breakers and of the calls' effects.
func judge(p targets.Params) checker.Checker {
	effects := retry.Check(retry.Options{Busy: dependency.Busy, Parallel: p.Options.Int("parallel")})
	if !p.Options.Bool("breaker") {
		return effects
	}
	o := p.Options
	return checker.All("calls", effects, breaker.Check(breaker.Options{
		Threshold: cmp.Or(float64(o.Int("threshold"))/100, breaker.AnyFailure),
		Volume:    o.Int("volume"), Window: o.Duration("window"), Sustain: o.Duration("sustain"),
		Cooldown: o.Duration("cooldown"), Probes: o.Int("probes"), Slack: slack,
		Timeout: o.Duration("attempt-timeout"), Failures: dependency.Busy, Ignored: dependency.Invalid,
	}))
}

var failures = []nemesis.Kind{nemesis.Kill, nemesis.Partition}

var bugs = []targets.Bug{{
	Name: "leaks-when-open", Workload: "calls", Under: failures, Anomalies: []string{"leak-when-open"}, Within: 10,
	Doc: "An open breaker lets some calls pass.",
}, {
	Name: "half-open-floods", Workload: "calls", Under: failures, Anomalies: []string{"too-many-probes"}, Within: 20,
	Doc: "A half-open breaker lets all calls pass until the first of them fails.",
}, {
	Name: "never-half-opens", Workload: "calls", Under: failures, Anomalies: []string{"never-half-opens"}, Within: 10,
	Doc: "An open breaker stays open.",
}, {
	Name: "counts-forever", Workload: "calls", Under: failures, Anomalies: []string{"opened-without-cause", "did-not-open"}, Within: 20,
	Doc: "Results never leave the window, so that failures far apart open the breaker, and old successes keep it closed.",
}, {
	Name: "closes-on-timer", Workload: "calls", Under: failures, Anomalies: []string{"closed-without-probe"}, Within: 10,
	Doc: "The breaker closes after its cooldown, without a successful trial call.",
}, {
	Name: "late-reply-closes", Workload: "calls", Under: []nemesis.Kind{nemesis.Pause, nemesis.Partition}, Anomalies: []string{"late-reply-closed"}, Within: 200,
	Doc: "The breaker takes the late success of a call from before it opened for a successful trial call.",
}, {
	Name: "ignored-error-keeps-permit", Workload: "calls", Under: failures, Anomalies: []string{"stuck-half-open"}, Within: 20,
	Doc: "A trial call that ends with an ignored error makes no room for another one. The breaker stays half-open for ever.",
}, {
	Name: "overlooks-breaks", Workload: "calls", Under: []nemesis.Kind{nemesis.Loss, nemesis.Partition}, Anomalies: []string{"opened-without-cause", "did-not-open"}, Within: 20,
	Doc: "The breaker looks at the percentage of failures only when a call ends. It overlooks that the percentage fell for a moment, as an old failure left the window.",
}, {
	Name: "ignores-timeouts", Workload: "calls", Under: failures, Anomalies: []string{"misclassified"}, Within: 10,
	Doc: "A call without an answer counts like an invalid one. So the breaker stays closed while the dependency is silent.",
}, {
	Name: "stale-result-counts", Workload: "calls", Flags: map[string]string{"cooldown": "250ms"}, Under: []nemesis.Kind{nemesis.Pause, nemesis.Kill},
	Anomalies: []string{"opened-without-cause", "late-reply-closed", "too-many-probes"}, Within: 3000,
	Doc: "The breaker counts results of calls that passed before it last changed its state. This matters if the cooldown is hardly longer than the time that a call may take. The circuit breaker of failsafe-go 0.9.8 has this defect.",
}}
