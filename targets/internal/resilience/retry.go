// Package resilience has the rules by which callers protect themselves and the services that they
// depend on: retries with backoff and a budget, and circuit breakers. The nodes of several targets
// follow them.
package resilience

import (
	"math/rand/v2"
	"time"
)

// Policy has the rules by which a caller repeats failed attempts.
type Policy struct {
	Bug      string
	Kind     string        // kind of jitter: additive, none, equal, full or decorrelated
	Base     time.Duration // delay before the first retry, without jitter
	Cap      time.Duration // longest delay, without additive jitter
	Jitter   time.Duration // longest time that additive jitter adds
	Attempts int           // greatest number of attempts
	Timeout  time.Duration // time after which an attempt without an answer has failed
	Deadline time.Duration // time after which no attempt begins
	Tokens   int           // size of the token bucket; 0: retries need no tokens
}

// backoff returns min(cap, base·2ⁿ), the delay before retry n without jitter.
func (p Policy) backoff(n int) time.Duration {
	switch p.Bug {
	case "no-cap":
		return p.Base << n
	case "shift-overflow":
		return min(p.Base<<n, p.Cap)
	}
	d := min(p.Base, p.Cap)
	for ; n > 0 && d < p.Cap; n-- {
		d = min(2*d, p.Cap)
	}
	return d
}

// delay returns the time until retry n, counted from 0. The argument previous is the call's
// last delay, or 0. If the dependency requests a longer delay by after, that takes the place of
// the shortest delay allowed, and jitter is added to it.
func (p Policy) delay(r *rand.Rand, n int, previous, after time.Duration) time.Duration {
	low, high := p.backoff(n), p.backoff(n)
	switch p.Kind {
	case "additive":
		high += p.Jitter
	case "equal":
		low /= 2
	case "full":
		low = 0
	case "decorrelated":
		low, high = min(p.Base, p.Cap), min(3*max(previous, p.Base), p.Cap)
	}
	low, high = max(low, after), high+max(0, after-low)
	if high <= low || p.Bug == "no-jitter" {
		return low
	}
	return low + time.Duration(r.Int64N(int64(high-low)+1))
}

// Call is the progress of a call.
type Call struct {
	Began   time.Duration
	Attempt int           // number of the attempt, from 0
	Retries int           // number of the next retry, from 0: the exponent of its delay
	Wait    time.Duration // delay before the latest attempt, or 0
}

// Retries decides when a caller repeats its failed attempts. All calls of the caller share its
// budget.
type Retries struct {
	Policy
	left int // tokens, in tenths
}

// NewRetries returns Retries with a full budget.
func NewRetries(p Policy) Retries { return Retries{p, 10 * p.Tokens} }

// Again returns the delay until the next attempt of c, whose latest one has just failed. It
// returns false if the call must not be repeated. The dependency requests a delay by after, and
// a permanent error would occur again.
func (r *Retries) Again(rand *rand.Rand, c *Call, now, after time.Duration, permanent bool) (wait time.Duration, ok bool) {
	wait = r.delay(rand, c.Retries, c.Wait, after)
	switch {
	case permanent && r.Bug != "retry-non-retryable", c.Attempt+1 >= r.Attempts, now+wait >= c.Began+r.Deadline, r.Tokens > 0 && r.left < 10:
		return 0, false
	case r.Bug != "budget-skips-waiting":
		r.left -= 10
	}
	c.Retries++
	c.Wait = wait
	return wait, true
}

// Begin counts the next attempt of c, whose time has come.
func (r *Retries) Begin(c *Call) {
	if r.Bug == "budget-skips-waiting" {
		r.left -= 10
	}
	c.Attempt++
}

// Succeed returns a tenth of a token to the budget, after a successful attempt.
func (r *Retries) Succeed() { r.left = min(r.left+1, 10*r.Tokens) }
