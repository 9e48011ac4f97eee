// Package retry judges callers that repeat failed calls of a dependency: when they try
// again, how often, and what they report in the end.
package retry

import (
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/replies"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Declarations returns the description of the checker retry: its name, options and kinds
// of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the rules that the callers under test follow. A rule that is 0 is not judged.
type Options struct {
	// Base is the delay before the first retry, without jitter. It doubles with each
	// further retry, up to Cap.
	Base time.Duration `json:"base,omitempty"`
	Cap  time.Duration `json:"cap,omitempty"`
	// Kind is the kind of jitter, one of jitters. Empty: additive.
	Kind string `json:"kind,omitempty"`
	// Jitter is the longest time that additive jitter adds.
	Jitter time.Duration `json:"jitter,omitempty"`
	// Limit is the number of attempts of a call, the first one included.
	Limit int `json:"limit,omitempty"`
	// Deadline is the time, counted from the first attempt, after which no attempt begins.
	Deadline time.Duration `json:"deadline,omitempty"`
	// Tokens is the size of a caller's token bucket. A retry takes a token when it is
	// planned, and each success returns a tenth of one.
	Tokens int `json:"tokens,omitempty"`
	// Slack is the time by which timers may be late.
	Slack time.Duration `json:"slack,omitempty"`
	// Timeout is the time after which an attempt without a reply has failed. With it, the ends of
	// attempts are compared with the replies that the dependency has recorded.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Transient are the errors of the dependency that allow a retry, separated by "|". Its others
	// are permanent.
	Transient string `json:"transient,omitempty"`
	// Rotates says that the dependency has several servers, and that callers ask them in turn.
	Rotates bool `json:"rotates,omitempty"`
	// Busy is the error of a dependency that has Parallel other attempts under way. If Parallel
	// is 0, the dependency is never busy.
	Busy     string `json:"busy,omitempty"`
	Parallel int    `json:"parallel,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// Check returns a checker of retries with exponential backoff. The kinds of jitter are those
// of Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog, 2015; additive is the
// formula min(cap, base·2ⁿ) + random(0, jitter).
//
// The checker reads these records of the callers, and their crash and restart records:
//
//	attempt     {"call", "at"?}            an attempt of a call begins
//	attempt-end {"call", "result", "retryable"?, "after"?, "wait"?, "at"?}
//	                                       it ends: "ok", or an error
//	give-up     {"call", "error", "at"?}   the caller reports the error to its client
//	success     {"call"}                   it reports the success; optional
//
// All times are in nanoseconds. The field at is the caller's monotonic clock; without it, the
// time of the op counts. The dependency can request a delay by after. The caller plans its
// next attempt for wait after this one has ended. Only with wait are the rules about random
// numbers judged: no-jitter, uneven-jitter and thundering-herd.
//
// The dependency can record its effects:
//
//	effect {"call", "value"?, "result"?}
//
// With value, the checker compares them with the clients' operations call value → result. The
// dependency can also record each attempt that arrives, and its answer:
//
//	hit   {"id"}
//	reply {"call", "n"?, "error"?, "after"?}
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := checker.Find(declare())
		if err := option.OneOf("kind", o.Kind, jitters); err != nil {
			return f.Unknown(err)
		}
		r := retries{Findings: f, o: o, h: h}
		if err := r.read(ctx); err != nil {
			return f.Unknown(err)
		}
		r.abandoned()
		r.busy()
		if r.replies != nil {
			r.replies.JudgeErrors(f)
			r.timeouts.Judge(f)
			r.rotation()
		}
		r.spread.judge(f)
		e := effects{Findings: f, h: h, of: map[string]int{}}
		if err := e.read(); err != nil {
			return f.Unknown(err)
		}
		f.Stats["calls"], f.Stats["attempts"] = r.calls, r.attempts
		if r.attempts == 0 && len(e.of) == 0 {
			f.Vacuous("no caller attempted anything")
		}
		if r.attempts > 0 && o.Base == 0 {
			f.Skipped("delays between attempts: the option base is not set")
		}
		return f.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "retry",
		Doc:     "callers repeat failed calls by the rules of exponential backoff",
		Kinds:   kinds.Names("retry"),
		Timely:  []string{"abandoned", "delay-too-long", "stalled"},
		Looks:   "retries: their number, order and effects, and that none follows a non-retryable error",
		Records: true,
		New:     checker.Bind(Check),
		Options: map[string]string{
			"base":      `delay before the first retry, such as "100ms"; without it, delays are not judged`,
			"cap":       "longest delay, without additive jitter; 0: none",
			"kind":      "kind of jitter: additive (the default), none, equal, full or decorrelated",
			"jitter":    "longest time that additive jitter adds to a delay",
			"limit":     "attempts of a call, the first included; 0: no limit",
			"deadline":  "time after a call's first attempt in which others may begin; 0: no limit",
			"tokens":    "size of a caller's token bucket, the retry budget; 0: no budget",
			"timeout":   "time after which an attempt without a reply has failed; without it, attempts are not compared with the dependency's replies",
			"transient": "errors of the dependency that allow a retry, separated by |; its others are permanent",
			"rotates":   "true if callers ask several servers in turn; needs timeout",
			"busy":      "error of a dependency that has too many attempts under way",
			"parallel":  "number of attempts under way at which the dependency is busy; 0: the dependency is never busy",
			"slack":     "time by which timers may be late",
		},
		Example: "--option base=100ms --option cap=400ms --option jitter=100ms --option limit=5",
	}
}

// retries reads the records of callers in their order.
type retries struct {
	*checker.Findings
	o       Options
	h       histories.History
	nodes   number.Nodes
	contact *timeline.Contact
	callers []*caller // by number of the node
	spread  spread

	replies    *replies.Log // nil: the ends of attempts are taken as recorded
	timeouts   replies.Timeouts
	unanswered []replies.Attempt // failed attempts whose callers had no reply

	calls, attempts int
}

// A caller is a node that executes calls, since its last restart.
type caller struct {
	calls     map[string]*call
	order     []*call // the same, in the order of their first attempts
	tokens    int     // tenths of a token that it has spent
	succeeded int     // index of the latest end of a successful attempt, or -1
	failed    int     // index of the latest end of a failed one, or -1
}

func newCaller() *caller { return &caller{calls: map[string]*call{}, succeeded: -1, failed: -1} }

// read judges each record against those before it.
func (r *retries) read(ctx context.Context) error {
	for i := range r.h.Len() {
		r.nodes.Of(r.h.Process(i))
	}
	r.contact = timeline.Of(r.h).Contact(r.nodes.Names)
	for range r.nodes.Names {
		r.callers = append(r.callers, newCaller())
	}
	r.spread = newSpread(r.o)
	r.prepareOutcomes()
	in := recordreader.New(r.h, record.Attempt{}, record.AttemptEnd{}, record.RetryGiveUp{}, record.RetrySuccess{}).Judging(r.Findings)
	for i := range r.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		n := r.nodes.Of(r.h.Process(i))
		if n == number.NotNode {
			continue
		}
		if r.replies != nil {
			if err := r.replies.Read(i); err != nil {
				return err
			}
		}
		if f := r.h.F(i); f == histories.CrashRecord || f == histories.RestartRecord {
			r.callers[n] = newCaller()
		}
		v, err := in.Read(i)
		if err != nil {
			return err
		}
		var rule func(*caller, event) error
		now := event{op: i, node: int(n)}
		switch v := v.(type) {
		case *record.Attempt:
			rule, now.call, now.at = r.attempt, v.Call, v.At
		case *record.AttemptEnd:
			rule, now.call, now.at, now.result = r.end, v.Call, v.At, v.Result
			now.after, now.permanent = v.After, v.Retryable != nil && !*v.Retryable
			if v.Wait != nil {
				now.wait, now.planned = *v.Wait, true
			}
		case *record.RetryGiveUp:
			rule, now.call, now.at, now.result = r.giveUp, v.Call, v.At, v.Error
		case *record.RetrySuccess:
			rule, now.call = r.success, v.Call
		default:
			continue
		}
		if !in.Has("at") {
			now.at = r.h.Time(i).Duration()
		}
		if err := rule(r.callers[n], now); err != nil {
			return err
		}
	}
	return nil
}
