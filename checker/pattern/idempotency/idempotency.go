// Package idempotency judges services whose clients can repeat a request with the same key: it
// must take effect once, and all requests with that key must get the same reply.
package idempotency

import (
	"cmp"
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Declarations returns the description of the checker idempotency: its name, options and kinds
// of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options describe the service under test. A rule whose option is missing is not judged.
type Options struct {
	// Initial is the sum of all balances at first. The zero value means that it is not
	// known. In JSON, 0 is a sum of 0.
	Initial int64 `json:"initial,omitempty"`
	// Opening is the balance of each account at first. For 0, the same holds as for Initial.
	Opening int64 `json:"opening,omitempty"`
	// Retention is the time for which the service remembers a key at least. 0: for ever.
	Retention time.Duration `json:"retention,omitempty"`
	// Sweep is the time after the retention time within which the service forgets a key.
	Sweep time.Duration `json:"sweep,omitempty"`
	// Conflict is the error for a key that was used for another transfer. Empty: conflict.
	Conflict string `json:"conflict,omitempty"`
	// Progress is the error for a key whose first request is in progress. Empty: in progress.
	Progress string `json:"progress,omitempty"`
	// Takeover is the time after which a request counts as abandoned, so that the next one
	// with its key must be executed.
	Takeover time.Duration `json:"takeover,omitempty"`
	// Errors are the errors with which the execution of a transfer can end.
	Errors []string `json:"errors,omitempty"`
	// Repeats says that the service stores these errors like replies: until it forgets the key,
	// each request gets the same one.
	Repeats bool `json:"repeats,omitempty"`
	// Overdrawn is the error for a transfer of more than the payer has. It needs Opening.
	Overdrawn string `json:"overdrawn,omitempty"`
	// Contended is the error for a transfer whose accounts others have changed meanwhile.
	Contended string `json:"contended,omitempty"`

	zeroInitial, zeroOpening bool // the JSON options gave that amount as 0
}

func (o Options) knowsInitial() bool { return o.Initial != 0 || o.zeroInitial }
func (o Options) knowsOpening() bool { return o.Opening != 0 || o.zeroOpening }

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	o.zeroInitial, o.zeroOpening = option.Zero(b, "initial"), option.Zero(b, "opening")
	return option.Decode(b, (*plain)(o))
}

// Check returns a checker of idempotency keys. It reads these operations of clients:
//
//	transfer {"key", "from", "to", "amount"}   the answer can have the field reply
//	ledger   → [{"key", "from"?, "to"?, "amount"?, "id"?}, …]   all effects, in their order
//	balances → {account: balance, …}   the field entries is the length of the ledger then
//
// Members of a transfer beside its key are its payload. If a reply is an object with the member
// id, that is the unique name of the transfer. A service can also record:
//
//	claim   {"key"}          it has stored the key without an effect
//	execute {"key"}          it begins to execute a transfer
//	effect  {"key"}          a transfer took effect
//	expire  {"key", "age"?}  the service has forgotten a key, after so many nanoseconds
//
// Without records of effect and expire, a key counts as forgotten after Retention. A second
// effect after that is permitted.
//
// The workload idempotency of real systems has other operations, and takes no options. The key of
// each operation is an account:
//
//	submit {"idempotency-key"} → id, or {"id", …}
//	effects    → [{"id", "idempotency-key"}, …]   in any order
//	downstream → [id, …]                          in any order
//
// These reads may lag. A read proves that something is missing only if its invocation has the
// field overdue.
func Check(given Options) checker.Checker {
	o := given
	o.Conflict, o.Progress = cmp.Or(o.Conflict, "conflict"), cmp.Or(o.Progress, "in progress")
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		if idempotent.Occurs(h) {
			return checkAccounts(ctx, h, given)
		}
		f := checker.Find(declare())
		f.Permit("duplicate-after-retention")
		line := timeline.Of(h)
		c := &history{Findings: f, o: o, h: h, keys: map[string]*key{}, line: line, disturbed: line.Disturbed(), outages: map[histories.Process]timeline.Periods[int]{}}
		if err := c.read(ctx); err != nil {
			return f.Unknown(err)
		}
		for _, k := range c.order {
			c.expiries(k)
			c.effects(k)
			c.kept(k)
			c.replies(k)
			c.errors(k)
			c.refusals(k)
		}
		c.ledgers()
		c.ids()
		agree, err := c.balances()
		if err != nil {
			return f.Unknown(err)
		}
		if agree { // otherwise the ledger does not tell what payers had
			c.refused()
			c.contended()
		}
		f.Stats["keys"], f.Stats["requests"] = len(c.order), c.requests
		f.Vacuous(records.Unread(h, "ledger", "balances"))
		if c.requests == 0 {
			f.Vacuous("no client requested a transfer")
		}
		if len(c.reads) == 0 && !c.recorded {
			f.Skipped("effects: no client read the ledger")
		}
		return f.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "idempotency",
		Doc:     "requests with the same key take effect once, and get the same reply",
		Kinds:   kinds.Names("idempotency"),
		Looks:   "whether requests with the same idempotency key are applied once, and get consistent replies",
		Records: true,
		Fields:  []string{"reply", "entries", catchup.Overdue},
		Timely:  []string{"undelivered-effect"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"initial":   "sum of all balances at first",
			"opening":   "balance of each account at first",
			"retention": "time for which the service remembers a key at least; 0: for ever",
			"sweep":     "time after the retention within which the service forgets a key; 0: not judged",
			"conflict":  "error for a key that was used for another transfer (default: conflict)",
			"progress":  "error for a key whose first request is in progress (default: in progress)",
			"takeover":  "time after which an abandoned request no longer blocks its key",
			"errors":    "errors with which the execution of a transfer can end",
			"repeats":   "the service stores these errors, and repeats them until it forgets the key",
			"contended": "error for a transfer whose accounts others have changed meanwhile",
			"overdrawn": "error for a transfer of more than the payer has; needs opening",
		},
		Example: `--option initial=1000 --option retention=24h`,
	}
}
