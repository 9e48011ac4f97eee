package idempotency

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/breaker"
	"github.com/torture-harness/torture/checker/pattern/idempotency"
	"github.com/torture-harness/torture/checker/pattern/retry"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// Target declares a payment service with idempotency keys to the harness: nodes, workload,
// guarantees and planted bugs.
var Target = targets.Target{
	Name:   "idempotency",
	Doc:    "A payment service executes repeated requests once: it stores each reply with a key that the client has chosen.",
	Source: "IETF draft: The Idempotency-Key HTTP Header Field; Leach: Implementing Stripe-like Idempotency Keys in Postgres, 2017",
	Nodes: []targets.Role{
		{Name: "store", Doc: "has the balances and the keys, and changes several records atomically", Count: 1, New: NewStore},
		{Name: "server", Doc: "executes clients' transfers at the store, and has no state of its own", Count: 3, Grows: true, Min: 2, New: NewServer},
		{Name: "caller", Doc: "sends clients' requests to servers, and repeats them; has a circuit breaker", Count: 2, When: called, New: NewCaller},
	},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("replies", "where replies are: atomic stores them together with the transfer; memory keeps them only in each server's memory; none has no keys", "atomic", "memory", "none"),
		targets.Enum("errors", "what a repeated request gets after an error: complete executes it again, repeat gives the same error", "complete", "repeat"),
		targets.Duration("retention", "time after which the store forgets a key", 4*time.Second, 2*time.Second, 30*24*time.Hour, 2*time.Second, 24*time.Hour),
		targets.Bool("callers", "have callers, which the workload service needs", true),
		targets.Int("attempts", "greatest number of attempts of a caller for a request; 1: no retries", 4, 1, 100, 1),
		targets.Int("tokens", "size of each caller's retry budget: a retry takes a token, a success returns a tenth; 0: no budget", 10, 0, 100_000, 0),
		targets.Bool("breaker", "callers have circuit breakers", true),
		targets.Duration("attempt-timeout", "time after which a caller's attempt without an answer has failed", 400*time.Millisecond, time.Millisecond, time.Hour),
		targets.Duration("work", "time that a server needs for a request, beside that of the store", 0, 0, time.Minute),
		targets.Duration("slowdown", "additional time for each other request of the server under way", 0, 0, time.Minute),
	},
	Route:        route,
	Patience:     patience,
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,
	Primary:      "store",

	Serves: []targets.Service{{Service: health.Service{
		Doc: "requests at every server in contact with the store", At: []string{"server"}, Needs: map[string]string{"store": "all"}, Partial: "direct",
	}}, {When: called, Service: health.Service{
		Doc: "reads at every caller in contact with all servers and the store", Ops: []string{"balances", "ledger"}, At: []string{"caller"}, Needs: map[string]string{"store": "all", "server": "all"},
	}}},
	Answers: []string{inProgress, mismatch, overdrawn, busy, blocked},
	Workloads: []targets.Workload{{
		Name: "transfers", Doc: "transfers between accounts, which clients repeat until they know the outcome, and reads of all balances",
		Ops: payments, Final: final, Checker: judge,
		MinOps: least,
	}, {
		Name: "service", Doc: "transfers through callers, which repeat them, and reads of all balances",
		Ops: requests, Final: final, Checker: judgeCallers,
		MinOps: targets.MinOps{Sim: 10, Containers: 10}, // and breakers reject most requests for a second after that
	}},

	Promises: []targets.Promise{
		{Workload: "transfers", Guarantee: "money is neither created nor lost, and no balance is negative; a successful transfer took effect, and a failed one did not", Under: targets.Misfortunes},
		{Workload: "transfers", Guarantee: "requests with the same key take effect once and get the same reply, until the key expires; a key is refused for another transfer", When: atomic, Under: targets.Misfortunes},
		{Workload: "service", Guarantee: "each transfer takes effect at most once, however often callers repeat it; callers obey the rules of retries and circuit breakers", When: service, Under: targets.Misfortunes},
	},
	Permits:     permits(),
	Bugs:        bugs,
	Exploration: targets.Exploration{Refused: "its clients repeat a request until they know the outcome, and a menu has only independent operations"},
	Uses:        uses, Measures: measures,
}

var (
	atomic  = map[string]string{"replies": "atomic"}
	called  = map[string]string{"callers": "true"}
	service = map[string]string{"replies": "atomic", "callers": "true"}

	// While the only store is out of service, no request succeeds.
	least = targets.MinOps{Sim: 25, Containers: 10}
)

// patience returns the time of a caller's attempt that is left for each round trip. A read takes
// two: to a server, and from there to the store.
func patience(o node.Options) time.Duration {
	return (min(o.Duration("attempt-timeout"), callFor) - o.Duration("work")) / 2
}

// permits returns the anomalies that the pattern allows.
func permits() []targets.Permit {
	all := []targets.Permit{
		{Anomaly: "duplicate-after-retention", When: atomic, Doc: "The store has forgotten the key, so that a late repetition is a new transfer."},
		{Anomaly: "cached-error", When: map[string]string{"errors": "repeat"}, Doc: "The stored error is repeated, although the transfer would succeed now."},
	}
	all = append(all, targets.Permit{Anomaly: "refused-after-recovery", When: called, Doc: "An open breaker rejects requests until its cooldown ends, although the service works again."})
	for _, p := range []struct{ replies, why string }{
		{"memory", "A server looks up the key before it executes the transfer, and stores the reply afterwards. Other servers, and a restarted one, do not know it."},
		{"none", "Nobody recognizes a repeated request."},
	} {
		for _, kind := range []string{"duplicate-effect", "different-reply", "payload-mismatch-accepted"} {
			all = append(all, targets.Permit{Anomaly: kind, When: map[string]string{"replies": p.replies}, Doc: p.why})
		}
	}
	return all
}

// judge returns the checker of the rules that the flags describe.
func judge(p targets.Params) checker.Checker {
	o := idempotency.Options{
		Initial: accounts * opening, Opening: opening, Retention: p.Options.Duration("retention"), Takeover: claimFor,
		Conflict: mismatch, Progress: inProgress, Errors: []string{overdrawn, busy}, Overdrawn: overdrawn, Contended: busy,
	}
	if p.Options.Flag("replies") == "atomic" { // otherwise the store has no keys
		o.Sweep, o.Repeats = sweep+slack, p.Options.Flag("errors") == "repeat"
	}
	return idempotency.Check(o)
}

// judgeCallers returns the checkers of the service and of its callers.
func judgeCallers(p targets.Params) checker.Checker {
	o, r := policyOf(p.Options), breakerRules
	all := []checker.Checker{
		judge(p),
		checker.Without("effect", retry.Check(retry.Options{
			Base: o.Base, Cap: o.Cap, Kind: o.Kind, Jitter: o.Jitter, Limit: o.Attempts, Deadline: o.Deadline, Tokens: o.Tokens, Slack: slack,
			Timeout: o.Timeout, Transient: inProgress + "|" + busy, Rotates: true,
		})),
	}
	if p.Options.Bool("breaker") {
		all = append(all, breaker.Check(breaker.Options{
			Threshold: float64(r.Threshold) / 100, Volume: r.Volume, Window: r.Window, Sustain: r.Sustain, Cooldown: r.Cooldown, Probes: r.Probes, Slack: 10 * time.Millisecond,
			Timeout: o.Timeout, Deadline: o.Deadline, // every reply of a server is a success
		}))
	}
	return checker.All("service", all...)
}

// slack is the time by which a timer may be late.
const slack = 500 * time.Millisecond

var failures = []nemesis.Kind{nemesis.Kill, nemesis.Partition}

var bugs = []targets.Bug{{
	Name: "check-then-act", Workload: "transfers", Anomalies: []string{"duplicate-effect"}, Within: 10,
	Doc: "A server looks up the key, executes the transfer, and then stores the reply. Two requests at the same time both take effect.",
}, {
	Name: "cache-in-memory", Workload: "transfers", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"duplicate-effect"}, Within: 20,
	Doc: "The store has the keys only in memory, and a restart loses them.",
}, {
	Name: "cache-after-commit", Workload: "transfers", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"duplicate-effect"}, Within: 50,
	Doc: "A server stores the reply after the transfer, in a separate batch. If it crashes in between, the next request takes effect again.",
}, {
	Name: "key-per-server", Workload: "transfers", Under: failures, Anomalies: []string{"duplicate-effect"}, Within: 5,
	Doc: "Each server has keys of its own, so that it does not recognize requests that were sent to another one.",
}, {
	Name: "key-per-attempt", Workload: "service", Under: failures, Anomalies: []string{"duplicate-effect"}, Within: 20,
	Doc: "Each attempt of a caller has a new key, so that no server recognizes it.",
}, {
	Name: "shared-key", Workload: "transfers", Anomalies: []string{"wrong-effect", "lost-acknowledged-effect"}, Within: 10,
	Doc: "Requests at the same server share a variable for the key. A transfer is stored with the key of the request that came after it.",
}, {
	Name: "cache-errors", Workload: "transfers", Anomalies: []string{"cached-error"}, Within: 10,
	Doc: "The store keeps errors like replies. After a failure that has passed, the client gets the old error for ever.",
}, {
	Name: "ignore-payload", Workload: "transfers", Anomalies: []string{"payload-mismatch-accepted"}, Within: 5,
	Doc: "A server does not compare a transfer with the earlier one of the same key, and gives the reply to that.",
}, {
	Name: "loser-fails", Workload: "transfers", Anomalies: []string{"unrelated-error"}, Within: 20,
	Doc: "If two requests claim the same key at the same time, the loser gets an internal error.",
}, {
	Name: "overwrites-silently", Workload: "transfers", Anomalies: []string{"duplicate-effect"}, Within: 100,
	Doc: "A claim replaces the key's record, even if another server has changed it since it was read.",
}, {
	Name: "ignores-steps", Workload: "transfers", Under: []nemesis.Kind{nemesis.Delay}, Anomalies: []string{"lost-acknowledged-effect"}, Within: 5,
	Doc: "A server takes a repeated answer of the store for the answer to its next question.",
}, {
	Name: "releases-any-claim", Workload: "transfers", Under: []nemesis.Kind{nemesis.Delay, nemesis.Pause}, Anomalies: []string{"duplicate-effect"}, Within: 10,
	Doc: "A server that gives up releases the key, even if the transfer has taken effect.",
}, {
	// Found by 1 of 200 seeds.
	Name: "trusts-own-claims", Workload: "transfers", Under: []nemesis.Kind{nemesis.Delay, nemesis.Kill}, Anomalies: []string{"duplicate-effect"}, Within: 3000,
	Doc: "After a restart, a server believes that nobody else takes over its old claims. It replaces the record of such a claim, although another server has executed the transfer.",
}}
