// Package breaker judges circuit breakers, which protect a dependency from calls while it
// fails.
package breaker

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/replies"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// Declarations returns the description of the checker breaker: its name, options and kinds
// of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the rules of the breakers under test.
type Options struct {
	// Threshold is the share of failures, from 0 to 1, above which a breaker opens. The zero
	// value stands for 0.5, and AnyFailure for a share of 0. In JSON, 0 is a share of 0.
	Threshold float64 `json:"threshold"`
	// Volume is the least number of results in the window with which it opens.
	Volume int `json:"volume"`
	// Window is the time for which a result counts.
	Window time.Duration `json:"window"`
	// Sustain is the time for which the share must have been above the threshold.
	Sustain time.Duration `json:"sustain,omitempty"`
	// Cooldown is the time for which an open breaker lets no call pass.
	Cooldown time.Duration `json:"cooldown"`
	// Probes is the number of calls that a half-open breaker lets pass. It closes when all
	// of them have succeeded.
	Probes int `json:"probes"`
	// Slack is the time that a breaker may take to change its state.
	Slack time.Duration `json:"slack,omitempty"`
	// Timeout is the time after which a call without a reply is a failure. With it, results are
	// compared with the replies that the dependency has recorded.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Deadline is the time after a call's first attempt, with the id "call/0", at which any of its
	// attempts without a reply is a failure, too. 0: there is none.
	Deadline time.Duration `json:"deadline,omitempty"`
	// Failures are the errors of the dependency that count as failures, and Ignored those that do
	// not count. Each list is separated by "|". Every other reply is a success.
	Failures string `json:"failures,omitempty"`
	Ignored  string `json:"ignored,omitempty"`
}

// AnyFailure is the Threshold of a breaker that opens at any share of failures above 0.
const AnyFailure = -1.0

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	if err := option.Decode(b, (*plain)(o)); err != nil {
		return err
	}
	if option.Zero(b, "threshold") {
		o.Threshold = AnyFailure
	}
	if o.Threshold != AnyFailure && (o.Threshold < 0 || o.Threshold > 1) {
		return fmt.Errorf("option threshold is %v: want a share from 0 to 1, such as 0.5 for 50 %%", o.Threshold)
	}
	return option.NotZero(b, "window", "probes")
}

// withDefaults returns o with defaults in place of 0.
func (o Options) withDefaults() Options {
	switch o.Threshold {
	case 0:
		o.Threshold = 0.5
	case AnyFailure:
		o.Threshold = 0
	}
	if o.Window == 0 {
		o.Window = 10 * time.Second
	}
	o.Volume, o.Probes = max(o.Volume, 1), max(o.Probes, 1)
	return o
}

// Check returns a checker of circuit breakers as Nygard describes them in "Release It!", 2007,
// with a sliding window of results.
//
// It reads these records of a breaker, whose process ends at a crash record:
//
//	state  {"from", "to", "at"?}        CLOSED, OPEN or HALF_OPEN
//	call   {"id", "decision", "at"?}    it lets a call pass (admit), or not (reject)
//	result {"id", "ok", "ignored"?, "at"?}
//	                                    the call ended; an ignored result does not count
//
// and these of the dependency:
//
//	hit   {"id"}                        the call arrived
//	reply {"call", "n"?, "error"?}      it answers the call with the id "call", or "call/n"
//
// Times are in nanoseconds. The field at is the breaker's monotonic clock; without it, the time
// of the op counts. A breaker changes its state at a call or a result, not between them.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := checker.Find(declare())
		f.Permit("refused-after-recovery")
		j := judge{Findings: f, o: o.withDefaults(), h: h, calls: map[string]*call{}, recovered: -1}
		j.prepareOutcomes()
		if err := j.read(ctx); err != nil {
			return f.Unknown(err)
		}
		if j.replies != nil {
			j.replies.JudgeErrors(f)
			j.timeouts.Judge(f)
		}
		f.Stats["calls"], f.Stats["rejected"], f.Stats["opened"] = len(j.calls), j.rejected, j.opened
		if len(j.calls) == 0 {
			f.Vacuous("no breaker decided about a call")
		}
		return f.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "breaker",
		Doc:     "a circuit breaker stops calls of a failing dependency, and only those",
		Kinds:   kinds.Names("breaker"),
		Timely:  []string{"stalled"},
		Looks:   "circuit breakers: their state transitions, and which calls they admit",
		Records: true,
		New:     checker.Bind(Check),
		Options: map[string]string{
			"threshold": "share of failures above which the breaker opens; by default 0.5",
			"volume":    "least number of results with which it opens",
			"window":    `time for which a result counts, by default "10s"`,
			"sustain":   "time for which the share must have been above the threshold",
			"cooldown":  "time for which an open breaker lets no call pass",
			"probes":    "calls that a half-open breaker lets pass; it closes when all have succeeded",
			"timeout":   "time after which a call without a reply is a failure; without it, results are not compared with the dependency's replies",
			"deadline":  "time after a call's first attempt at which a later one may fail before its timeout",
			"failures":  "errors of the dependency that count as failures, separated by |",
			"ignored":   "errors of the dependency that do not count, separated by |; all others count as successes",
			"slack":     "time that a breaker may take to change its state",
		},
		Example: "--option window=10s --option volume=20 --option cooldown=5s",
	}
}

// judge reads the records of breakers and of the dependency in their order.
type judge struct {
	*checker.Findings
	o        Options
	h        histories.History
	nodes    number.Nodes
	breakers []*breaker       // by number of the node
	calls    map[string]*call // by id
	// index of the latest decision to admit a call that then succeeded, or -1
	recovered int

	replies  *replies.Log // nil: results are taken as recorded
	timeouts replies.Timeouts

	rejected, opened int
}

// hitRecord adds the clock, which a dependency may share with a breaker on the same node.
type hitRecord struct {
	record.BreakerHit
	At time.Duration `json:"at" want:"default"`
}

// read judges each record against those before it.
func (j *judge) read(ctx context.Context) error {
	in := recordreader.New(j.h, record.BreakerCall{}, record.BreakerResult{}, hitRecord{}, record.BreakerState{}).Judging(j.Findings)
	for i := range j.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		n := j.nodes.Of(j.h.Process(i))
		if n == number.NotNode {
			continue
		}
		for int(n) >= len(j.breakers) {
			j.breakers = append(j.breakers, newBreaker(j.o))
		}
		if j.replies != nil {
			if err := j.replies.Read(i); err != nil {
				return err
			}
		}
		if f := j.h.F(i); f == histories.CrashRecord || f == histories.RestartRecord {
			j.breakers[n] = newBreaker(j.o)
		}
		v, err := in.Read(i)
		if err != nil {
			return err
		}
		var rule func(*breaker, event)
		now := event{op: i, by: j.nodes.Names[n]}
		switch v := v.(type) {
		case *record.BreakerState:
			rule, now.at, now.from, now.to = j.state, v.At, v.From, v.To
		case *record.BreakerCall:
			rule, now.at, now.id, now.admitted = j.call, v.At, v.ID, v.Decision == "admit"
		case *record.BreakerResult:
			rule, now.at, now.id, now.ok, now.ignored = j.result, v.At, v.ID, v.OK, v.Ignored
		case *hitRecord:
			rule, now.at, now.id = j.hit, v.At, v.ID
		default:
			continue
		}
		if !in.Has("at") {
			now.at = j.h.Time(i).Duration()
		}
		j.overdue(j.breakers[n], now)
		rule(j.breakers[n], now)
	}
	return nil
}
