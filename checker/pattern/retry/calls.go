package retry

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A call has the attempts of one call so far. Indices of ops are -1 if there is no such op.
type call struct {
	name     string
	first    int           // op of the first attempt
	began    time.Duration // time of the first attempt
	attempts int
	running  int           // op of the attempt under way
	tried    time.Duration // time at which the latest attempt began
	last     event         // end of the last attempt
	delay    time.Duration // before the last attempt, as planned
	window   window        // allowed delays after the last attempt
	others   int           // latest failure of another call before that, or -1
	gaveUp   int           // op that reported an error to the client
	reported bool          // the client knows the result
}

// ended reports whether an attempt has ended.
func (c *call) ended() bool { return c.last.call != "" }

func (c *call) succeeded() bool { return c.last.result == "ok" }

// attempt judges the beginning of an attempt.
func (r *retries) attempt(by *caller, now event) error {
	r.attempts++
	c := by.calls[now.call]
	if c == nil {
		c = &call{name: now.call, first: now.op, began: now.at, attempts: 1, others: -1, gaveUp: -1}
		by.calls[now.call], by.order = c, append(by.order, c)
		r.calls++
		r.begin(c, now)
		return nil
	}
	if c.delay = now.at - c.last.at; c.last.planned {
		c.delay = c.last.wait
	}
	switch name := r.name(now); {
	case c.gaveUp >= 0:
		r.Addf("attempt-after-give-up", []int{c.gaveUp, now.op}, "%s: op %d is another attempt, although the caller gave up in op %d", name, now.op, c.gaveUp)
	case c.running >= 0:
		r.Addf("overlapping-attempts", []int{c.running, now.op}, "%s: op %d is another attempt, although that of op %d had not ended", name, now.op, c.running)
	case c.succeeded():
		r.Addf("retried-success", []int{c.last.op, now.op}, "%s: op %d is another attempt, although op %d had succeeded", name, now.op, c.last.op)
	case c.last.permanent:
		r.Addf("retried-non-retryable", []int{c.last.op, now.op}, "%s: op %d is another attempt, although the error %s in op %d is permanent", name, now.op, c.last.result, c.last.op)
	default:
		r.retry(by, c, now)
	}
	c.attempts++
	r.begin(c, now)
	return nil
}

// retry judges an attempt after a failed one that may be repeated.
func (r *retries) retry(by *caller, c *call, now event) {
	name, o := r.name(now), r.o
	if o.Limit > 0 && c.attempts >= o.Limit {
		r.Addf("too-many-attempts", []int{c.first, now.op}, "%s: op %d is attempt %d since op %d, but the limit is %d", name, now.op, c.attempts+1, c.first, o.Limit)
	}
	if took := now.at - c.began; o.Deadline > 0 && took > o.Deadline {
		r.Addf("deadline-exceeded", []int{c.first, now.op}, "%s: op %d is an attempt %v after the first one in op %d, but the deadline is %v", name, now.op, took, c.first, o.Deadline)
	}
	delay := now.at - c.last.at
	if !c.last.planned {
		r.spend(by, now)
		r.judgeDelay(by, c, now, delay, o.Slack)
		return
	}
	ops := []int{c.last.op, now.op}
	switch late := delay - c.last.wait; {
	case late < 0:
		r.Addf("delay-too-short", ops, "%s: op %d began %v after the failure in op %d, although the caller had planned to wait %v", name, now.op, delay, c.last.op, c.last.wait)
	case late > o.Slack && r.ran(now.node, c.last.op, now.op):
		r.Addf("delay-too-long", ops, "%s: op %d began %v after the failure in op %d, although the caller had planned to wait %v", name, now.op, delay, c.last.op, c.last.wait)
	}
}

// end judges the end of an attempt and, if the record has it, the planned delay until the
// next one.
func (r *retries) end(by *caller, now event) error {
	c := by.calls[now.call]
	if c == nil {
		return records.Missing(r.h.At(now.op), "the call has no attempt before this op")
	}
	if c.running < 0 {
		r.Addf("ended-twice", []int{c.last.op, now.op}, "%s: op %d ends an attempt that had ended in op %d", r.name(now), now.op, c.last.op)
		return nil
	}
	r.classified(c, now)
	c.running, c.last, c.others = -1, now, by.failed
	if c.succeeded() {
		by.succeeded, by.tokens = now.op, max(0, by.tokens-1)
		return nil
	}
	by.failed = now.op
	c.window = r.o.window(c.attempts-1, c.delay).from(now.after)
	if now.planned {
		r.spend(by, now)
		r.judgeDelay(by, c, now, now.wait, 0)
		if r.o.Deadline == 0 || now.at+c.window.high < c.began+r.o.Deadline {
			r.spread.add(r.h.Clock(now.op), c.attempts-1, now, c.window)
		}
	}
	return nil
}

// spend takes a token for a retry.
func (r *retries) spend(by *caller, now event) {
	if r.o.Tokens == 0 {
		return
	}
	if r.empty(by) {
		r.With(fact.RetryBudget.Is(r.o.Tokens)).
			Addf("over-budget", []int{now.op}, "%s: op %d takes a token for a retry, but the caller's budget of %d has none left", r.name(now), now.op, r.o.Tokens)
		return
	}
	by.tokens += 10
}

// empty reports whether the caller has less than one token.
func (r *retries) empty(by *caller) bool { return r.o.Tokens > 0 && by.tokens > 10*(r.o.Tokens-1) }

// judgeDelay compares the delay d before a retry with the allowed ones. Timers may be late by
// slack.
func (r *retries) judgeDelay(by *caller, c *call, now event, d, slack time.Duration) {
	if r.o.Base == 0 || max(c.last.after, c.window.low) <= d && d <= c.window.high+slack {
		return
	}
	w, name, ops := c.window, r.name(now), []int{c.last.op, now.op}
	if now.op == c.last.op {
		ops = ops[:1]
	}
	allowed := fmt.Sprintf("the rules allow %v to %v", w.low, w.high)
	if w.low == w.high {
		allowed = fmt.Sprintf("the rules demand %v", w.low)
	}
	n := c.attempts - 1
	switch {
	case d < c.last.after:
		r.Addf("retry-after-ignored", ops, "%s: retry %d comes %v after the failure in op %d, but the dependency had requested %v", name, n+1, d, c.last.op, c.last.after)
	case d < w.low && by.succeeded > c.first && r.fits(d, 0, n):
		r.Addf("reset-too-often", append(ops, by.succeeded), "%s: retry %d comes %v after the failure in op %d, but %s: the backoff began anew, as another call succeeded in op %d",
			name, n+1, d, c.last.op, allowed, by.succeeded)
	case d < w.low:
		r.Addf("delay-too-short", ops, "%s: retry %d comes %v after the failure in op %d, but %s", name, n+1, d, c.last.op, allowed)
	case !r.ran(now.node, c.last.op, now.op):
	case n == 0 && c.others >= 0 && r.fits(d, 1, 64):
		r.Addf("state-not-reset", append(ops, c.others), "%s: the first retry comes %v after the failure in op %d, but %s: the backoff goes on from another call, which failed in op %d",
			name, d, c.last.op, allowed, c.others)
	default:
		r.Addf("delay-too-long", ops, "%s: retry %d comes %v after the failure in op %d, but %s", name, n+1, d, c.last.op, allowed)
	}
}

// fits reports whether d is allowed before one of the retries from from to to-1.
func (r *retries) fits(d time.Duration, from, to int) bool {
	for n := from; n < to; n++ {
		if r.o.window(n, 0).has(d) {
			return true
		}
	}
	return false
}

// giveUp judges the error that a caller reports in the end.
func (r *retries) giveUp(by *caller, now event) error {
	c := by.calls[now.call]
	if c == nil || !c.ended() {
		return records.Missing(r.h.At(now.op), "no attempt of the call ended before this op")
	}
	name, o := r.name(now), r.o
	if now.result != c.last.result {
		r.Addf("wrong-final-error", []int{c.last.op, now.op}, "%s: the caller gave up with the error %s in op %d, but the last attempt ended with %s in op %d", name, now.result, now.op, c.last.result, c.last.op)
	}
	late := o.Deadline > 0 && (c.last.at+c.window.high >= c.began+o.Deadline || now.at >= c.began+o.Deadline)
	if o.Limit > 0 && c.attempts < o.Limit && !c.succeeded() && !c.last.permanent && !late && !r.empty(by) {
		r.Addf("gave-up-early", []int{c.last.op, now.op}, "%s: the caller gave up in op %d after %d of %d attempts, although the error %s in op %d allows a retry",
			name, now.op, c.attempts, o.Limit, c.last.result, c.last.op)
	}
	c.gaveUp, c.reported = now.op, true
	return nil
}

// success judges the success that a caller reports in the end.
func (r *retries) success(by *caller, now event) error {
	c := by.calls[now.call]
	if c == nil || !c.ended() {
		return records.Missing(r.h.At(now.op), "no attempt of the call ended before this op")
	}
	if !c.succeeded() {
		r.Addf("wrong-final-error", []int{c.last.op, now.op}, "%s: the caller reported a success in op %d, but the last attempt ended with %s in op %d", r.name(now), now.op, c.last.result, c.last.op)
	}
	c.reported = true
	return nil
}

// abandoned reports calls that neither succeeded nor failed, long after their deadline. The
// caller must have run since their beginning. Its clock may be half as fast as others.
func (r *retries) abandoned() {
	if r.o.Deadline == 0 || r.h.Len() == 0 {
		return
	}
	last := r.h.Len() - 1
	for n, by := range r.callers {
		for _, c := range by.order {
			open := time.Duration(r.h.Time(last) - r.h.Time(c.first))
			if c.succeeded() && c.running < 0 || c.reported || open < 2*(r.o.Deadline+r.o.Slack) || !r.ran(n, c.first, last) {
				continue
			}
			latest := max(c.running, c.last.op)
			r.Addf("abandoned", []int{c.first, latest}, "%s of %s: the call began in op %d and went no further than op %d, but its deadline is %v",
				c.name, r.nodes.Names[n], c.first, latest, r.o.Deadline)
		}
	}
}

// ran reports whether a node ran without a pause between two ops.
func (r *retries) ran(node, from, to int) bool {
	for s := r.contact.During(from); s <= r.contact.During(to); s++ {
		if r.contact.States[s].Out[node] {
			return false
		}
	}
	return true
}

// name returns the call of a record, and its caller.
func (r *retries) name(now event) string {
	return now.call + " of " + r.nodes.Names[now.node]
}
