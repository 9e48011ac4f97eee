package breaker

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/replies"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A breaker is the state of one breaker since its process began.
type breaker struct {
	state string
	since event // the record of its latest change; op is -1 if there is none
	round int   // number of changes so far
	window
	running   []*call       // calls that passed, from the oldest one without a result on
	probes    []*call       // calls that passed in this round, if it is half-open; without ignored results
	succeeded int           // those that succeeded
	late      []int         // successes in this round of calls that had passed before
	failed    int           // result of the first failed probe, or -1
	decided   time.Duration // time of that result, or of the last success needed
}

func newBreaker(o Options) *breaker {
	return &breaker{state: closed, since: event{op: -1}, window: window{Options: o}, failed: -1}
}

// A call is a breaker's decision about a call.
type call struct {
	event
	of    *breaker
	round int // of the breaker at that time
	ended bool
}

var transitions = [][2]string{{closed, open}, {open, halfOpen}, {halfOpen, closed}, {halfOpen, open}}

// state judges a change of state.
func (j *judge) state(b *breaker, now event) {
	ops := []int{now.op}
	if b.since.op >= 0 {
		ops = []int{b.since.op, now.op}
	}
	switch {
	case now.from != b.state:
		j.Addf("illegal-transition", ops, "%s: the breaker went from %s to %s in op %d, but it was %s", now.by, now.from, now.to, now.op, b.state)
	case !slices.Contains(transitions, [2]string{now.from, now.to}):
		j.Addf("illegal-transition", ops, "%s: the breaker went from %s to %s in op %d, which no breaker may do", now.by, now.from, now.to, now.op)
	case now.to == halfOpen && now.at < b.since.at+j.o.Cooldown:
		j.Addf("half-open-too-early", ops, "%s: the breaker was half-open in op %d, %v after it had opened in op %d, but the cooldown is %v", now.by, now.op, now.at-b.since.at, b.since.op, j.o.Cooldown)
	case now.from == closed && !b.trips(now.at, 0):
		j.With(fact.Window.Is(b.counted())).With(fact.OpensAt.Is(fact.Threshold{Volume: j.o.Volume, Share: j.o.Threshold, Sustain: j.o.Sustain})).
			Addf("opened-without-cause", []int{now.op}, "%s: the breaker opened in op %d, but %d of %d results in its window are failures, where the rule requires %d results, and a share above %v for %v",
				now.by, now.op, b.failures, len(b.results)-b.first, j.o.Volume, j.o.Threshold, j.o.Sustain)
	case now.from == halfOpen && now.to == open && b.failed < 0:
		j.Addf("opened-without-cause", ops, "%s: the half-open breaker opened again in op %d, but no trial call since op %d had failed", now.by, now.op, b.since.op)
	case now.to == closed && b.succeeded < j.o.Probes && b.succeeded+len(b.late) >= j.o.Probes:
		j.Addf("late-reply-closed", append(ops, b.late[0]), "%s: the breaker closed in op %d, because a call succeeded in op %d that had passed before the breaker was half-open in op %d", now.by, now.op, b.late[0], b.since.op)
	case now.to == closed && b.succeeded < j.o.Probes:
		j.Addf("closed-without-probe", ops, "%s: the breaker closed in op %d after %d successful trial calls since op %d, where the rule requires %d", now.by, now.op, b.succeeded, b.since.op, j.o.Probes)
	}
	if now.to == open {
		j.opened++
	}
	round, running := b.round+1, b.running
	*b = *newBreaker(j.o)
	b.state, b.since, b.round, b.running = now.to, now, round, running
}

// call judges whether a breaker lets a call pass.
func (j *judge) call(b *breaker, now event) {
	c := &call{event: now, of: b, round: b.round}
	j.calls[now.id] = c
	if !now.admitted {
		j.rejected++
		j.reject(b, now)
		return
	}
	if j.replies != nil {
		j.replies.Begin(replies.Named(c.id), c.op)
		b.running = append(b.running, c)
	}
	switch b.state {
	case open:
		j.Addf("leak-when-open", []int{b.since.op, now.op}, "%s: call %s passed in op %d, although the breaker was open since op %d", now.by, now.id, now.op, b.since.op)
	case closed:
		if b.trips(now.at, j.o.Slack) {
			j.With(fact.Window.Is(b.counted())).
				Addf("did-not-open", []int{now.op}, "%s: call %s passed in op %d, although %d of %d results in the window were failures, and the share had been above %v for %v, where the rule allows %v",
					now.by, now.id, now.op, b.failures, len(b.results)-b.first, j.o.Threshold, now.at-b.window.since, j.o.Sustain)
		}
	case halfOpen:
		if len(b.probes) >= j.o.Probes {
			j.Addf("too-many-probes", []int{b.since.op, now.op}, "%s: call %s passed in op %d, although %d calls had passed since the breaker was half-open in op %d", now.by, now.id, now.op, len(b.probes), b.since.op)
		}
		j.undecided(b, now)
		b.probes = append(b.probes, c)
	}
}

// reject judges a call that does not pass.
func (j *judge) reject(b *breaker, now event) {
	switch b.state {
	case closed:
		j.Addf("refused-when-closed", []int{now.op}, "%s: call %s was rejected in op %d, although the breaker was closed", now.by, now.id, now.op)
	case open:
		if now.at >= b.since.at+j.o.Cooldown+j.o.Slack {
			j.Addf("never-half-opens", []int{b.since.op, now.op}, "%s: call %s was rejected in op %d, %v after the breaker had opened in op %d, but the cooldown is %v", now.by, now.id, now.op, now.at-b.since.at, b.since.op, j.o.Cooldown)
		} else if j.recovered > b.since.op {
			j.Addf("refused-after-recovery", []int{j.recovered, now.op}, "%s: call %s was rejected in op %d, although the dependency served a call that passed another breaker in op %d", now.by, now.id, now.op, j.recovered)
		}
	case halfOpen:
		if len(b.probes) < j.o.Probes {
			j.Addf("stuck-half-open", []int{b.since.op, now.op}, "%s: call %s was rejected in op %d, although only %d of %d trial calls are under way or have succeeded since op %d", now.by, now.id, now.op, len(b.probes), j.o.Probes, b.since.op)
		}
		j.undecided(b, now)
	}
}

// undecided reports a breaker that is still half-open, although its probes have decided.
func (j *judge) undecided(b *breaker, now event) {
	switch {
	case now.at <= b.decided+j.o.Slack:
	case b.failed >= 0:
		j.Addf("stayed-half-open", []int{b.failed, now.op}, "%s: the breaker was still half-open in op %d, although a trial call had failed in op %d", now.by, now.op, b.failed)
	case b.succeeded >= j.o.Probes:
		j.Addf("did-not-close", []int{b.since.op, now.op}, "%s: the breaker was still half-open in op %d, although %d trial calls had succeeded since op %d", now.by, now.op, b.succeeded, b.since.op)
	}
}

// result counts the result of a call. Those of calls that passed before the breaker last
// changed its state do not count.
func (j *judge) result(b *breaker, now event) {
	c := j.calls[now.id]
	if c == nil || c.of != b {
		return // of an earlier process
	}
	j.classified(c, now)
	if now.ok {
		j.recovered = max(j.recovered, c.op)
	}
	stale := c.round != b.round || c.ended
	c.ended = true
	switch {
	case stale && now.ok && b.state == halfOpen:
		b.late = append(b.late, now.op)
	case stale || b.state == open:
	case b.state == closed:
		if !now.ignored {
			b.add(outcome{now.at, !now.ok})
		}
	case now.ignored:
		b.probes = slices.DeleteFunc(b.probes, func(p *call) bool { return p == c })
	case !now.ok && b.failed < 0:
		b.failed, b.decided = now.op, now.at
	case now.ok:
		if b.succeeded++; b.succeeded == j.o.Probes && b.failed < 0 {
			b.decided = now.at
		}
	}
}

// hit judges a call that arrives at the dependency.
func (j *judge) hit(_ *breaker, now event) {
	switch c := j.calls[now.id]; {
	case c == nil:
		j.Addf("hit-unknown", []int{now.op}, "call %s arrived at %s in op %d, but no breaker had decided about it", now.id, now.by, now.op)
	case !c.admitted:
		j.Addf("hit-although-rejected", []int{c.op, now.op}, "call %s arrived at %s in op %d, although the breaker of %s had rejected it in op %d", now.id, now.by, now.op, c.by, c.op)
	}
}
