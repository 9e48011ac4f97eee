package breaker

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/checker/internal/replies"
)

// These are the ways in which a breaker can count the end of a call.
const (
	success = "a success"
	failure = "a failure"
	ignored = "an ignored result"
)

// prepareOutcomes begins to judge how breakers classify calls, if the options and records allow it.
func (j *judge) prepareOutcomes() {
	if j.o.Timeout == 0 {
		return
	}
	if j.replies = replies.New(j.h); j.replies == nil {
		j.Skipped("whether breakers classify the dependency's replies correctly: it recorded none")
		return
	}
	j.Looked("whether breakers classify the dependency's replies correctly")
	for i := range j.h.Len() {
		j.nodes.Of(j.h.Process(i))
	}
	j.timeouts.Timeout = j.o.Timeout
	j.timeouts.Timeline = progress.Of(j.Findings, "a result for every call that passed", j.h, j.nodes.Names, j.o.Timeout)
}

// class returns how a breaker must count a reply.
func (o Options) class(r replies.Reply) string {
	switch {
	case replies.Among(o.Failures, r.Error):
		return failure
	case replies.Among(o.Ignored, r.Error):
		return ignored
	}
	return success
}

// classified compares the first result of call c with the dependency's replies. A call without a
// reply is a failure, once its time is over or its connection has ended.
func (j *judge) classified(c *call, now event) {
	if j.replies == nil || c.ended {
		return
	}
	got := failure
	if now.ignored {
		got = ignored
	} else if now.ok {
		got = success
	}
	a, took := replies.Named(c.id), now.at-c.at
	j.timeouts.Add(int(j.nodes.Named(now.by)), c.op, now.op, took)
	first := j.calls[a.Call+"/0"]
	timedOut := took >= j.o.Timeout || j.o.Deadline > 0 && first != nil && now.at >= first.at+j.o.Deadline
	switch {
	case !c.admitted:
		j.Addf("misclassified", []int{c.op, now.op}, "%s: call %s counts as %s in op %d, although the breaker had rejected it in op %d", now.by, c.id, got, now.op, c.op)
	case slices.ContainsFunc(j.replies.To(a), func(r replies.Reply) bool { return j.o.class(r) == got }):
	case got == failure && (timedOut || j.replies.MayBeReset(a)):
	default:
		ops, account := j.replies.Account(a)
		j.Addf("misclassified", slices.Concat([]int{c.op}, ops, []int{now.op}), "%s: call %s counts as %s in op %d, %v after it passed in op %d, but %s",
			now.by, c.id, got, now.op, took.Round(time.Microsecond), c.op, account)
	}
}

// overdue reports the breaker's oldest call if it still has no result, long after its time was over.
func (j *judge) overdue(b *breaker, now event) {
	for len(b.running) > 0 && b.running[0].ended {
		b.running = b.running[1:]
	}
	if j.timeouts.Timeline == nil || len(b.running) == 0 {
		return
	}
	c := b.running[0]
	if j.timeouts.Timeline.Together(c.op, now.op, int(j.nodes.Named(now.by))) > j.o.Timeout {
		j.Addf("stalled", []int{c.op, now.op}, "%s: call %s had no result before op %d, %v after it passed in op %d, but it must count as a failure after %v",
			now.by, c.id, now.op, (now.at - c.at).Round(time.Millisecond), c.op, j.o.Timeout)
		b.running = b.running[1:]
	}
}
