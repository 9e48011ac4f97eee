package retry

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/retry"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/dependency"
)

// Target declares callers with retries to the harness: nodes, workload, guarantees and planted
// bugs.
var Target = targets.Target{
	Name:   "retry",
	Doc:    "Callers repeat failed calls of a dependency, with exponential backoff, jitter, deadlines and a retry budget.",
	Source: "Brooker: Exponential Backoff And Jitter, AWS Architecture Blog, 2015; Timeouts, retries, and backoff with jitter, Amazon Builders' Library, 2019",
	Nodes: []targets.Role{
		dependency.Role,
		{Name: "caller", Doc: "executes clients' calls, and repeats failed ones", Count: 4, Grows: true, Min: 1, New: New},
	},

	Messages: Messages,
	Flags: append([]targets.Flag{
		targets.Enum("jitter", "random part of the delay between attempts", "additive", "none", "equal", "full", "decorrelated"),
		targets.Enum("backoff", "delays between attempts: exponential doubles --base up to --cap; fixed-steps waits 1, 2, 4 and 8 s", "exponential", "fixed-steps"),
		targets.Duration("base", "delay before the first retry; it doubles with each further one", 100*time.Millisecond, time.Millisecond, time.Hour, 20*time.Millisecond),
		targets.Duration("cap", "longest delay, without additive jitter", 400*time.Millisecond, time.Millisecond, time.Hour),
		targets.Int("attempts", "attempts of a call, the first one included", 5, 1, 1000, 3),
		targets.Duration("attempt-timeout", "time after which an attempt without an answer has failed", 200*time.Millisecond, time.Millisecond, time.Hour),
		targets.Duration("deadline", "time after which a call has no further attempt", 3*time.Second, time.Millisecond, time.Hour, time.Second),
		targets.Int("tokens", "size of each caller's retry budget: a retry takes a token, a success returns a tenth; 0: no budget", 0, 0, 100_000, 10),
		dependency.Optimistic,
	}, dependency.Flags...),
	Apart:        dependency.Apart,
	Route:        dependency.Route,
	Timeout:      func(o node.Options) time.Duration { return policyOf(o).Deadline + slack },
	Patience:     patience,
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,
	Primary:      dependency.Role.Name,

	Serves: []targets.Service{{Service: health.Service{
		Doc: "calls at every caller in contact with the dependency", At: []string{"caller"}, Needs: map[string]string{dependency.Role.Name: "all"}, Partial: "direct",
	}}},
	Answers: dependency.Answers,
	Workloads: []targets.Workload{{
		Name: "calls", Doc: "calls of the dependency, of which few are invalid",
		Ops: dependency.Calls, Final: dependency.Final, Checker: judge, MinOps: dependency.MinOps,
	}, {
		Name: "once", Doc: "one valid call by each client",
		Ops: dependency.Once, Final: dependency.Final, Checker: judge, MinOps: targets.MinOps{Sim: 5, Containers: 5},
	}},

	Promises: []targets.Promise{
		{
			Workload:  "calls",
			Guarantee: "delays, attempts and errors obey the policy; a successful call took effect, and a failed one did not",
			Under:     targets.Misfortunes,
		},
		{Workload: "calls", Guarantee: "a call takes effect once", When: idempotent, Under: targets.Misfortunes},
		{Workload: "once", Guarantee: "each call succeeds, or fails by the policy"},
	},
	Permits: []targets.Permit{
		{Anomaly: "duplicate-effect", When: map[string]string{"idempotent": "false"}, Doc: "An attempt without an answer may have taken effect, and the next one takes effect again."},
		{Anomaly: "thundering-herd", When: map[string]string{"jitter": "none"}, Doc: "Calls that fail together are repeated together."},
	},
	Bugs:        bugs,
	Exploration: targets.Exploration{Refused: "its guarantees are rates and delays of many requests, which a few operations do not show"},

	Uses: uses, Measures: measures,
}

// slack is the time by which a timer may be late.
const slack = 500 * time.Millisecond

// patience returns the time of an attempt that is left for its messages.
func patience(o node.Options) time.Duration {
	p := policyOf(o)
	return min(p.Timeout, p.Deadline) - o.Duration("work")
}

var idempotent = map[string]string{"idempotent": "true"}

// judge returns the checker of the policy that the flags describe.
func judge(p targets.Params) checker.Checker {
	o := policyOf(p.Options)
	return retry.Check(retry.Options{
		Base: o.Base, Cap: o.Cap, Kind: o.Kind, Jitter: o.Jitter,
		Limit: o.Attempts, Deadline: o.Deadline, Tokens: o.Tokens, Slack: slack,
		Timeout: o.Timeout, Transient: dependency.Busy + "|" + dependency.Changed, Busy: dependency.Busy, Parallel: p.Options.Int("parallel"),
	})
}

var failures = []nemesis.Kind{nemesis.Kill, nemesis.Partition}

var bugs = []targets.Bug{{
	Name: "no-cap", Workload: "calls", Under: failures, Anomalies: []string{"delay-too-long"}, Within: 10,
	Doc: "Delays double without limit.",
}, {
	Name: "shift-overflow", Workload: "calls", Under: failures, Anomalies: []string{"delay-too-short"}, Within: 50,
	Flags: map[string]string{"attempts": "80", "base": "10ms", "cap": "20ms", "attempt-timeout": "20ms", "deadline": "10s"},
	Doc:   "The delay is computed by a shift, which overflows after many attempts. Retries then follow at once.",
}, {
	Name: "no-jitter", Workload: "calls", Under: failures, Anomalies: []string{"no-jitter"}, Within: 10,
	Doc: "Delays have no random part, so that calls that fail together are repeated together.",
}, {
	Name: "retry-after-give-up", Workload: "calls", Under: failures, Anomalies: []string{"attempt-after-give-up"}, Within: 10,
	Doc: "A caller reports the final error, but does not stop the timer of the next attempt.",
}, {
	Name: "retry-non-retryable", Workload: "calls", Anomalies: []string{"retried-non-retryable"}, Within: 5,
	Doc: "A caller repeats calls that the dependency has rejected as invalid.",
}, {
	Name: "timeout-is-permanent", Workload: "calls", Under: failures, Anomalies: []string{"misclassified"}, Within: 10,
	Doc: "A caller takes a timeout for an error that every retry would get, and gives up.",
}, {
	Name: "reset-on-any-success", Workload: "calls", Under: failures, Anomalies: []string{"reset-too-often"}, Within: 20,
	Doc: "All calls of a caller share one backoff. A success of one of them resets it for the others.",
}, {
	Name: "key-per-attempt", Workload: "calls", Flags: idempotent, Under: failures, Anomalies: []string{"duplicate-effect"}, Within: 10,
	Doc: "Each attempt has an idempotency key of its own, so that the dependency does not recognize it.",
}, {
	Name: "budget-skips-waiting", Workload: "calls", Flags: map[string]string{"tokens": "10"}, Under: failures, Anomalies: []string{"over-budget"}, Within: 10,
	Doc: "A retry takes its token when it begins, not when it is planned. Retries that wait do not count against the budget.",
}, {
	Name: "reset-means-no-effect", Workload: "calls", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"failed-effect"}, Within: 1000,
	Doc: "A caller believes that an attempt had no effect if the dependency restarted before it answered. If the next attempts are refused, it reports the call as failed.",
}}
