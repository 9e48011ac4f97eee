package resilience

import (
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// States of a breaker, as its records name them.
const (
	closed   = "CLOSED"    // calls pass
	open     = "OPEN"      // no call passes
	halfOpen = "HALF_OPEN" // a few calls pass as probes
)

// Rules are the settings of a breaker.
type Rules struct {
	Bug       string
	Threshold int           // percentage of failures above which the breaker opens
	Volume    int           // least number of results with which it opens
	Window    time.Duration // time for which a result counts
	Sustain   time.Duration // time for which the percentage must have been above the threshold
	Cooldown  time.Duration // time for which an open breaker lets no call pass
	Probes    int           // calls that a half-open breaker lets pass
}

// Circuit is a breaker. It decides which calls reach the dependency. It changes its state at
// calls and results, and needs no timer.
type Circuit struct {
	Rules
	state   string
	changed time.Duration // time of the last change
	round   int           // number of changes so far; results of calls from earlier rounds do not count

	results  []outcome     // while it is closed: results in the window, in the order of their times
	badSince time.Duration // since then, the percentage has been above the threshold; -1: it is not

	passed    int // while it is half-open: probes under way or successful
	succeeded int // successful probes
}

type outcome struct {
	at     time.Duration
	failed bool
}

// NewCircuit returns a closed breaker.
func NewCircuit(r Rules) Circuit { return Circuit{Rules: r, state: closed, badSince: -1} }

// Admit reports whether a call passes. If it does, Result needs the returned round.
func (b *Circuit) Admit(env *node.Env) (round int, passes bool) {
	switch b.state {
	case closed:
		b.expire(env.Now)
		b.trip(env)
	case open:
		if env.Now-b.changed >= b.Cooldown && b.Bug != "never-half-opens" {
			b.change(env, halfOpen)
		}
		if b.Bug == "closes-on-timer" && b.state == halfOpen {
			b.change(env, closed)
		}
	}
	switch b.state {
	case closed:
		passes = true
	case halfOpen:
		if passes = b.passed < b.Probes || b.Bug == "half-open-floods"; passes {
			b.passed++
		}
	case open:
		passes = b.Bug == "leaks-when-open" && env.Rand("leak").IntN(10) == 0
	}
	return b.round, passes
}

// Result counts the result of a call that passed in the given round. An ignored result says
// nothing about the dependency's health. It makes room for another probe.
func (b *Circuit) Result(env *node.Env, round int, ok, ignored bool) {
	if round != b.round && b.Bug != "stale-result-counts" && !(b.Bug == "late-reply-closes" && ok && b.state == halfOpen) {
		return
	}
	switch b.state {
	case closed:
		b.expire(env.Now)
		if !ignored {
			b.results = append(b.results, outcome{env.Now, !ok})
			b.judge(env.Now)
		}
		b.trip(env)
	case halfOpen:
		switch {
		case ignored:
			if b.Bug != "ignored-error-keeps-permit" {
				b.passed--
			}
		case !ok:
			b.change(env, open)
		default:
			if b.succeeded++; b.succeeded >= b.Probes {
				b.change(env, closed)
			}
		}
	}
}

// expire removes results that have left the window. After each of them it looks at the
// percentage again, since that must stay above the threshold without a break.
func (b *Circuit) expire(now time.Duration) {
	for len(b.results) > 0 && b.Bug != "counts-forever" {
		end := b.results[0].at + b.Window
		if end > now {
			return
		}
		for len(b.results) > 0 && b.results[0].at+b.Window == end {
			b.results = b.results[1:]
		}
		if b.Bug != "overlooks-breaks" {
			b.judge(end)
		}
	}
}

// judge notes whether the percentage of failures is above the threshold at a time.
func (b *Circuit) judge(now time.Duration) {
	failures := 0
	for _, r := range b.results {
		if r.failed {
			failures++
		}
	}
	switch bad := len(b.results) >= b.Volume && 100*failures > b.Threshold*len(b.results); {
	case !bad:
		b.badSince = -1
	case b.badSince < 0:
		b.badSince = now
	}
}

// trip opens the breaker if the percentage has been above the threshold for long enough.
func (b *Circuit) trip(env *node.Env) {
	if b.badSince >= 0 && env.Now-b.badSince >= b.Sustain {
		b.change(env, open)
	}
}

// change begins a new round in another state.
func (b *Circuit) change(env *node.Env, to string) {
	record.Add(env, record.BreakerState{From: b.state, To: to, At: env.Now})
	round := b.round + 1
	*b = NewCircuit(b.Rules)
	b.state, b.changed, b.round = to, env.Now, round
}
