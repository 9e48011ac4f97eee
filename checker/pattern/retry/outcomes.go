package retry

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/checker/internal/replies"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// prepareOutcomes begins to judge how callers classify attempts, if the options and records allow it.
func (r *retries) prepareOutcomes() {
	if r.o.Timeout == 0 {
		return
	}
	if r.replies = replies.New(r.h); r.replies == nil {
		r.Skipped("whether callers classify the dependency's replies correctly: it recorded none")
		return
	}
	r.Looked("whether callers classify the dependency's replies correctly")
	r.timeouts.Timeout = r.o.Timeout
	r.timeouts.Timeline = progress.Of(r.Findings, "timeouts of attempts", r.h, r.nodes.Names, r.o.Timeout)
}

// begin notes that the record now begins the latest attempt of c.
func (r *retries) begin(c *call, now event) {
	if c.running, c.tried = now.op, now.at; r.replies != nil {
		r.replies.Begin(replies.Attempt{Call: c.name, N: c.attempts - 1}, now.op)
	}
}

// classified compares the end of the running attempt of c with the dependency's replies.
func (r *retries) classified(c *call, now event) {
	if r.replies == nil {
		return
	}
	a, took := replies.Attempt{Call: c.name, N: c.attempts - 1}, (now.at - c.tried).Round(time.Microsecond)
	if claim := r.unfounded(c, a, now); claim != "" {
		ops, account := r.replies.Account(a)
		r.Addf("misclassified", slices.Concat([]int{c.running}, ops, []int{now.op}), "%s: the attempt of op %d ended after %v in op %d %s, but %s",
			r.name(now), c.running, took, now.op, claim, account)
	}
	if now.result != "ok" && !r.replies.Gives(now.result) {
		r.unanswered = append(r.unanswered, a)
	}
	r.timeouts.Add(now.node, c.running, now.op, now.at-c.tried)
	if t := r.timeouts.Timeline; t != nil && t.Together(c.running, now.op, now.node) > r.o.Timeout {
		r.Addf("stalled", []int{c.running, now.op}, "%s: the attempt of op %d ended after %v in op %d, but its timeout is %v", r.name(now), c.running, took, now.op, r.o.Timeout)
	}
}

// unfounded returns the part of the record now that the replies to attempt a do not bear out, or "".
func (r *retries) unfounded(c *call, a replies.Attempt, now event) (claim string) {
	if now.result == "ok" {
		for ; a.N >= 0; a.N-- { // a late success of an earlier attempt is as good
			if slices.ContainsFunc(r.replies.To(a), func(x replies.Reply) bool { return x.Error == "" }) {
				return ""
			}
		}
		return "with a success"
	}
	if r.replies.Rejected(a) {
		return ""
	}
	// Without a reply, an attempt may end with its time or with its connection. It may then be repeated.
	transient, after := true, time.Duration(0)
	timedOut := now.at-c.tried >= r.o.Timeout || r.o.Deadline > 0 && now.at >= c.began+r.o.Deadline
	replied := r.replies.To(a)
	switch k := slices.IndexFunc(replied, func(x replies.Reply) bool { return x.Error == now.result }); {
	case k >= 0:
		transient, after = replies.Among(r.o.Transient, now.result), replied[k].After
	case r.replies.Gives(now.result) || !timedOut && !r.replies.MayBeReset(a):
		return fmt.Sprintf("with the error %q", now.result)
	}
	switch {
	case transient && now.permanent:
		return fmt.Sprintf("with the error %q as a permanent one", now.result)
	case !transient && !now.permanent:
		return fmt.Sprintf("with the error %q as one that allows a retry", now.result)
	case now.after != after:
		return fmt.Sprintf("with a requested delay of %v instead of %v", now.after, after)
	}
	return ""
}

// stickyMin is the least number of retries in the anomaly no-failover. With several calls under way,
// the turn of a correct caller comes back to the same server in at most half of its retries.
const stickyMin = 30

// rotation reports callers that never turn to another server after an attempt without a reply. The
// servers' records show where attempts went, if the replies were only late or lost.
func (r *retries) rotation() {
	var same [][]int
	for _, a := range r.unanswered {
		next := replies.Attempt{Call: a.Call, N: a.N + 1}
		before, after := r.replies.To(a), r.replies.To(next)
		if !r.o.Rotates || len(before) == 0 || len(after) == 0 {
			continue
		}
		if r.h.Process(before[0].Op) != r.h.Process(after[0].Op) {
			return
		}
		if begin, known := r.replies.Began(next); known && r.hadChoice(begin, r.h.Process(after[0].Op)) {
			same = append(same, []int{before[0].Op, after[0].Op})
		}
	}
	if len(same) >= stickyMin {
		r.Addf("no-failover", same[0], "all %d retries after a missing reply went to the same server again, such as %s in op %d and in op %d",
			len(same), r.h.Process(same[0][0]), same[0][0], same[0][1])
	}
}

// hadChoice reports whether the caller of the attempt in op i could reach all nodes besides a server.
// Otherwise the attempts at other servers may just have left no record.
func (r *retries) hadChoice(i int, server histories.Process) bool {
	s, caller := r.contact.States[r.contact.During(i)], int(r.nodes.Of(r.h.Process(i)))
	for n, name := range r.nodes.Names {
		if name != server.String() && !s.Hear(caller, n) {
			return false
		}
	}
	return true
}

// busy reports a dependency that refuses an attempt as busy although it has room for it. Each
// attempt is under way from its record hit to its record reply.
func (r *retries) busy() {
	if r.o.Busy == "" {
		return
	}
	in, underWay := recordreader.New(r.h), map[histories.Process]int{}
	for i := range r.h.Len() {
		switch p := r.h.Process(i); r.h.F(i) {
		case histories.CrashRecord, histories.RestartRecord:
			underWay[p] = 0
		case "hit":
			underWay[p]++
		case "reply":
			underWay[p]--
			hasRoom := underWay[p] >= 0 && (r.o.Parallel == 0 || underWay[p] < r.o.Parallel)
			if hasRoom && recordreader.Again[record.Reply](in, i).Error == r.o.Busy {
				r.Addf("misclassified", []int{i}, "%s refused an attempt in op %d with the error %q, although it had room: it was busy with %d", p, i, r.o.Busy, underWay[p])
			}
		}
	}
}
