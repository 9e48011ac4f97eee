package idempotency

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// effects judges the recorded effects of the requests with a key.
func (c *history) effects(k *key) {
	name := display.Name(k.name)
	for i, now := range k.done {
		if i > 0 {
			c.twice(k, k.done[i-1], now, "%s took effect twice, in op %d and in op %d")
		}
		if len(k.requests) == 0 || k.requests[0].Begin > now {
			c.With(keyIs(k.name)).Addf("effect-from-nowhere", []int{now}, "%s took effect in op %d, but no client had requested it", name, now)
		}
	}
	if len(k.done) > 0 {
		c.failed(k, k.done[0])
	}
	if !c.recorded {
		return
	}
	for _, r := range k.requests {
		if r.Outcome == histories.OK && (len(k.done) == 0 || k.done[0] > r.End) {
			c.With(keyIs(k.name)).
				Addf("lost-acknowledged-effect", []int{r.End}, "the client was told in op %d that %s had succeeded, but it had not taken effect", r.End, name)
			return
		}
	}
}

// twice reports that a key took effect a second time. That is allowed if the service may have
// forgotten it between the ops first and second.
func (c *history) twice(k *key, first, second int, format string) {
	kind := "duplicate-effect"
	if c.forgotten(k, first, second) {
		kind = "duplicate-after-retention"
		format += ", after the service had forgotten the key"
	}
	c.With(keyIs(k.name)).Addf(kind, []int{first, second}, format, display.Name(k.name), first, second)
}

// failed judges a key that has taken effect by op i: at least one request must not have failed.
func (c *history) failed(k *key, i int) {
	if len(k.requests) == 0 || slices.ContainsFunc(k.requests, func(r request) bool { return r.Outcome != histories.Fail }) {
		return
	}
	r := k.requests[0]
	c.With(keyIs(k.name)).
		Addf("failed-effect", []int{r.End, i}, "clients were told, first in op %d, that %s had failed, but op %d shows that it took effect", r.End, display.Name(k.name), i)
}

// replies compares the successful requests with a key.
func (c *history) replies(k *key) {
	var last *request
	for _, r := range ended(k.requests) {
		if r.Outcome != histories.OK {
			continue
		}
		if last != nil && !c.forgotten(k, min(last.Begin, r.Begin), r.End) {
			ops := []int{last.End, r.End}
			switch {
			case last.payload != r.payload:
				c.With(keyIs(k.name)).
					Addf("payload-mismatch-accepted", ops, "%s: the requests that succeeded in op %d and in op %d have the same key, but are different transfers", display.Name(k.name), last.End, r.End)
			case last.reply != r.reply:
				c.With(keyIs(k.name)).
					Addf("different-reply", ops, "%s: the reply was %s in op %d, and %s in op %d", display.Name(k.name), last.reply, last.End, r.reply, r.End)
			}
		}
		last = &r
	}
}

// errors compares the requests with a key after one that got a stored error: they must get it, too.
func (c *history) errors(k *key) {
	if !c.o.Repeats {
		return
	}
	var last *request
	for _, r := range ended(k.requests) {
		stored := c.stored(r)
		if !stored && r.Outcome != histories.OK {
			continue
		}
		if last != nil && last.err != "" && last.err != r.err && !c.forgotten(k, min(last.Begin, r.Begin), r.End) {
			now := "succeeded"
			if stored {
				now = "failed with another one"
			}
			c.With(keyIs(k.name)).
				Addf("error-not-repeated", []int{last.End, r.End}, "%s: the client got an error in op %d, but the request with the same key %s in op %d. The error was: %s", display.Name(k.name), last.End, now, r.End, last.err)
			return
		}
		last = &r
	}
}

// stored reports whether a request failed with an error that the service can store.
func (c *history) stored(r request) bool {
	return r.Outcome == histories.Fail && slices.Contains(c.o.Errors, r.err)
}

// ended returns the requests in the order of their completions.
func ended(all []request) []request {
	return slices.SortedFunc(slices.Values(all), func(a, b request) int { return a.End - b.End })
}

// refusals judges the errors of the requests with a key.
func (c *history) refusals(k *key) {
	for i, r := range k.requests {
		if r.Outcome != histories.Fail || strings.HasPrefix(r.err, histories.NotReceived) || r.err == histories.QueueFull {
			continue
		}
		rival := slices.IndexFunc(k.requests, func(o request) bool { return o.Begin != r.Begin && o.under(r.Begin, r.End) })
		name := display.Name(k.name)
		switch {
		case r.err == c.o.Conflict:
			if !slices.ContainsFunc(k.requests, func(o request) bool { return o.Begin < r.End && o.payload != r.payload }) {
				c.With(keyIs(k.name)).
					Addf("false-conflict", []int{r.End}, "%s: the request was refused in op %d, as if the key had been used for another transfer", name, r.End)
			}
		case r.err == c.o.Progress && rival < 0:
			c.With(keyIs(k.name)).
				Addf("false-progress", []int{r.End}, "%s: the request was refused in op %d, as if another one with the key were in progress", name, r.End)
		case r.err == c.o.Progress:
			if !c.unclaimed(k, r) {
				c.stuck(k, i)
			}
		case !slices.Contains(c.o.Errors, r.err) && len(c.o.Errors) > 0 && rival >= 0:
			other := k.requests[rival].Begin
			c.With(keyIs(k.name)).
				Addf("unrelated-error", []int{other, r.End}, "%s: the request was refused in op %d with the error %q, while that of op %d was in progress", name, r.End, r.err, other)
		}
	}
}

// between reports whether one of the ascending ops is between from and to.
func between(ops []int, from, to int) bool {
	i, _ := slices.BinarySearch(ops, from)
	return i < len(ops) && ops[i] < to
}

// stuck reports a request that was refused as in progress, although nothing has happened to the
// key for long. The other request is abandoned then, and this one must be executed. Times during
// faults do not count, since clocks can be slow, and a restart may begin the wait anew.
func (c *history) stuck(k *key, i int) {
	r, last := k.requests[i], -1
	for _, o := range k.requests[:i] {
		if o.Outcome == histories.Fail && o.err == c.o.Progress {
			continue
		}
		if last = max(last, o.Begin); o.End < r.Begin {
			last = max(last, o.End)
		}
	}
	if n, _ := slices.BinarySearch(k.executed, r.Begin); n > 0 {
		last = max(last, k.executed[n-1])
	}
	if last < 0 || c.o.Takeover == 0 || c.h.Time(r.Begin) < c.h.Time(last).Add(3*c.o.Takeover) || c.disturbed.Overlaps(last, r.Begin) {
		return
	}
	c.With(keyIs(k.name)).
		Addf("stuck-in-progress", []int{last, r.End}, "%s: the request was refused in op %d, as if another one were in progress, but nothing has happened to the key since op %d", display.Name(k.name), r.End, last)
}

// keyIs returns the fact that an anomaly is about the idempotency key with this JSON text.
func keyIs(key string) (string, any) { return fact.IdempotencyKey.Is(display.Name(key)) }
