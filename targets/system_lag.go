package targets

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/rounds"
)

// This file has the rules for all workloads that wait for data to arrive after the recovery.

// catchUpPause is the least time between two final operations that wait for the same thing.
const catchUpPause = 100 * time.Millisecond

// pause returns the time before the next round of reads. It grows, since each read may return much.
// Near the time limit it shrinks again, so that a round of overdue reads can still begin.
func (p Params) pause(past rounds.Past) time.Duration {
	const pauseMax = 2 * time.Second
	return max(catchUpPause, min(past.Waited/8, p.CatchUpLimit/20, pauseMax, (p.CatchUpLimit-past.Waited)/2))
}

// nearLimit reports whether the last fifth of the time for the rounds has begun.
func (p Params) nearLimit(past rounds.Past) bool { return past.Waited >= p.CatchUpLimit*4/5 }

// overdue reports whether missing data counts as lost, given the time of the latest arrival. A system that works
// off a backlog is never overdue, and one that pauses has most of the time limit to go on.
func (p Params) overdue(past rounds.Past, arrived histories.Time) bool {
	return p.nearLimit(past) && past.Now >= arrived.Add(p.Recovery)
}

// marked returns the round with the marks of package catchup on its operations.
func (p Params) marked(past rounds.Past, overdue bool, round gen.Generator) gen.Generator {
	arriving := !overdue && past.Waited+p.pause(past) >= p.CatchUpLimit*9/10
	return gen.Map(func(op gen.Op) gen.Op {
		if arriving {
			op = catchup.With(op, catchup.Arriving, true)
		}
		return catchup.With(op, catchup.Overdue, overdue)
	}, round)
}

// unlessArriving returns c, but without a verdict if data still arrived at the time limit. It is for checkers
// whose model allows any lag, and which therefore ignore the marks.
func unlessArriving(c checker.Checker) checker.Checker {
	return amend(c, func(r *checker.Result, h histories.History) {
		if catchup.EndsArriving(h) && r.Verdict != checker.Unknown {
			withhold(r, reason.Reason{Why: catchup.StillArriving})
		}
	})
}

// withhold makes r unknown for a reason. An invalid result stays invalid, and keeps the reason in its statistics.
func withhold(r *checker.Result, why reason.Reason) {
	if r.Verdict == checker.Invalid {
		r.Stats = copyOf(r.Stats)
		reason.Independent(r.Stats, why.Why)
		return
	}
	*r = checker.Result{Checker: r.Checker, Stats: r.Stats, Unchecked: append(r.Unchecked, r.Checked...)}
	r.Why, r.Reasons = reason.Fields(why)
}

// spread returns a generator in which a few clients of each node share its operations. Each client
// stays at its own node, since it would need another process for any other.
func (p Params) spread(past rounds.Past, ops []gen.Op) gen.Generator {
	return p.spreadFrom(0, past, ops)
}

// spreadFrom is spread, but skips that many clients of each node before its first operation. So all clients
// get a turn, each of which may have a connection to another replica.
func (p Params) spreadFrom(skipped int, past rounds.Past, ops []gen.Op) gen.Generator {
	const perNodeMax = 4
	serving := slices.DeleteFunc(slices.Clone(p.Nodes), func(node string) bool {
		return !slices.ContainsFunc(past.Finals, func(ev gen.Op) bool { return ev.Node == node })
	})
	perNode := max(1, p.Clients/len(serving))
	atOnce := min(perNodeMax, perNode)
	parts, given := make([][]gen.Generator, min(p.Clients, min(skipped+atOnce, perNode)*len(serving))), map[string]int{}
	for _, op := range ops {
		client := (slices.Index(serving, op.Node) + (skipped+given[op.Node]%atOnce)%perNode*len(serving)) % len(parts)
		parts[client] = append(parts[client], gen.Of(op))
		given[op.Node]++
	}
	var clients []gen.Share
	for _, part := range parts {
		clients = append(clients, gen.Share{Threads: 1, Generator: gen.Seq(part...)})
	}
	return gen.Reserve(nil, clients...)
}

// lagging returns w with rereads under the models for which mayLag is true. Their checkers accept stale final
// reads, but would take a backlog for a store that stands still.
func (w Workload) lagging(r rereads, mayLag func(model string) bool) Workload {
	judge := w.Checker
	w.CatchUp = func(p Params) gen.Generator {
		if !mayLag(p.Model) {
			return nil
		}
		return r.catchUp(p)
	}
	w.Checker = func(p Params) checker.Checker { return unlessArriving(unlessLacking(judge(p))) }
	w.Clients = w.Checker
	return w
}
