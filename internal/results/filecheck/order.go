package filecheck

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// checkBothOrders judges a history whose times contradict the order of its lines.
// Either can be wrong: some recorders write an operation only when it ends, and clocks
// of several machines differ. If both orders give the same verdict, that is the
// result. Otherwise the result is unknown.
func (judge *Judge) checkBothOrders(ctx context.Context, path string, c checker.Checker, h histories.History, back histories.Backwards) checker.Result {
	r := c.Check(ctx, h)
	warn := func(what string) {
		judge.Warn("%s: the times of %s contradict the order of the file, by up to %v, first in line %d; %s",
			path, plural.Count(back.Ops, "op"), back.By, back.Line, what)
	}
	timed, err := histories.ByTime(h)
	if err != nil {
		warn("the order of the file was judged, since the order of the times is no history (" + err.Error() + ")")
		return r
	}
	other := checkByTime(ctx, c, timed)
	if other.Verdict == r.Verdict {
		warn("the verdict is the same in both orders")
		return r
	}
	warn("the verdict depends on the order")
	return undecidedOrder("the times contradict the order of the file", r, other)
}

// checkInFileOrder judges a history whose times agree with the order of its lines. If a file is
// merged from several logs, the lines of one time have no order. So an anomaly must also show if
// the calls with equal times overlap.
func checkInFileOrder(ctx context.Context, c checker.Checker, h histories.History) checker.Result {
	r := c.Check(ctx, h)
	if r.Verdict != checker.Invalid || !hasTies(h) {
		return r
	}
	// The order of the times may add an anomaly of ties, behind which a checker finds no other.
	relaxed := checkOverlapping(ctx, c, h)
	if slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return hasAlike(relaxed, a) }) {
		return r
	}
	timed, err := histories.ByTime(h)
	if err != nil {
		return r
	}
	if other := checkByTime(ctx, c, timed); other.Verdict != checker.Invalid {
		return undecidedOrder("calls of different clients have equal times, and may overlap", r, other)
	}
	return r
}

// undecidedOrder returns the result for a history with different verdicts in its two orders.
func undecidedOrder(why string, byFile, byTime checker.Result) checker.Result {
	return checker.Result{Checker: byFile.Checker, Why: fmt.Sprintf("%s. In the order of the file the verdict is %s, in the order of the times %s. Choose the right order with --order file or --order time",
		why, verdictWithReason(byFile), verdictWithReason(byTime))}
}

// hasTies reports whether h has times, and a call that begins at the time of another client's earlier completion.
func hasTies(h histories.History) bool {
	all := func(yield func(int) bool) {
		for i := 0; i < h.Len() && yield(i); i++ {
		}
	}
	return h.Len() > 0 && (h.Time(0) != 0 || h.Time(h.Len()-1) != 0) && tiedAmong(h, all)
}

// tiedAmong reports whether one of the ascending ops begins a call at the time at which an earlier one
// ends that of another client.
func tiedAmong(h histories.History, ops iter.Seq[int]) bool {
	var ended []histories.Process // the first two clients that have ended a call at the time now
	var now histories.Time
	for i := range ops {
		p := h.Process(i)
		if !p.Client() {
			continue
		}
		if h.Time(i) != now {
			ended, now = ended[:0], h.Time(i)
		}
		if begins(h, i) && slices.ContainsFunc(ended, func(other histories.Process) bool { return other != p }) {
			return true
		}
		if h.Type(i) != histories.Invoke && len(ended) < 2 && !slices.Contains(ended, p) {
			ended = append(ended, p)
		}
	}
	return false
}

// begins reports whether op i is an invocation, or a completion without one.
func begins(h histories.History, i int) bool { return h.Type(i) == histories.Invoke || h.Pair(i) < 0 }

// checkByTime judges a result of histories.ByTime. If two clients each end a call and begin the next
// one at the same time, no order of the ops lets all these calls overlap. An anomaly must then show
// whichever client comes first.
func checkByTime(ctx context.Context, c checker.Checker, h histories.History) checker.Result {
	first, doubtful := checkTies(ctx, c, h)
	if doubtful == nil || checkOverlapping(ctx, c, h).Verdict != checker.Invalid {
		return first
	}
	// A checker may stop at an anomaly of ties, and miss a certain one behind it. A history that lacks the
	// outcomes of some calls allows more, so its anomalies are anomalies of h too.
	unknown := map[int]bool{}
	for round := 0; round < hiddenTiesMax && doubtful != nil; round++ {
		for _, a := range doubtful {
			for _, op := range callsOf(h, a) {
				unknown[op] = true
			}
		}
		weaker, err := withoutOutcomes(h, unknown)
		if err != nil {
			break
		}
		var r checker.Result
		if r, doubtful = checkTies(ctx, c, weaker); r.Verdict != checker.Invalid {
			continue
		}
		// A proof by a weakened call would misquote the file.
		r.Anomalies = slices.DeleteFunc(r.Anomalies, func(a checker.Anomaly) bool {
			return slices.ContainsFunc(a.Ops, func(op int) bool { return unknown[op] })
		})
		if len(r.Anomalies) > 0 {
			return r
		}
	}
	return first
}

// hiddenTiesMax limits the rounds in which checkByTime looks behind anomalies of ties.
const hiddenTiesMax = 16

// withoutOutcomes returns h with the type info for those of the ops that are completions.
func withoutOutcomes(h histories.History, ops map[int]bool) (histories.History, error) {
	b := histories.Builder{Compact: true}
	b.Grow(h.Len())
	for i, op := range h.All() {
		if ops[i] && op.Process.Client() && op.Type != histories.Invoke && h.Pair(i) >= 0 {
			op.Type, op.Value = histories.Info, h.Value(h.Pair(i))
		}
		if err := b.Add(op); err != nil {
			return h, err
		}
	}
	return b.History().WithCompleteness(h.Completeness()), nil
}

// checkTies judges a result of histories.ByTime, and keeps the anomalies that need no order of tied clients.
// If the verdict is unknown because all anomalies need one, doubtful has these.
func checkTies(ctx context.Context, c checker.Checker, h histories.History) (r checker.Result, doubtful []checker.Anomaly) {
	r = c.Check(ctx, h)
	if r.Verdict != checker.Invalid || !hasTies(h) {
		return r, nil
	}
	// Only the times of the anomalies change at first, since others could add anomalies that hide these.
	times := map[histories.Time]bool{}
	for _, a := range r.Anomalies {
		for _, op := range callsOf(h, a) {
			times[h.Time(op)] = true
		}
	}
	other := checkReversed(ctx, c, h, func(t histories.Time) bool { return times[t] })
	relaxed := sync.OnceValue(func() checker.Result { return checkOverlapping(ctx, c, h) })
	standing := slices.DeleteFunc(slices.Clone(r.Anomalies), func(a checker.Anomaly) bool {
		ops := slices.Sorted(slices.Values(a.Ops))
		same := func(b checker.Anomaly) bool { return a.Kind == b.Kind && slices.Equal(ops, b.Ops) }
		if slices.ContainsFunc(other.Anomalies, same) {
			return false
		}
		// A checker may prove one anomaly by other ops. That is enough if some proof needs no tie.
		return !hasAlike(other, a) || tiedAmong(h, slices.Values(callsOf(h, a))) && !hasAlike(relaxed(), a)
	})
	if len(standing) > 0 {
		if len(standing) < len(r.Anomalies) {
			r.Anomalies, r.Truncated, r.Not, r.AlsoNot = standing, nil, nil, nil
		}
		return r, nil
	}
	if other.Verdict != checker.Valid {
		other = checkReversed(ctx, c, h, func(histories.Time) bool { return true })
	}
	if other.Verdict == checker.Valid && len(other.Permitted) == 0 { // their sentences would have the numbers of another order
		return other, nil
	}
	return checker.Result{Checker: r.Checker, Why: fmt.Sprintf("several clients end a call and begin the next one at the same time, and the anomaly %s depends on which of them is first: record finer times", r.Anomalies[0].Kind)}, r.Anomalies
}

// hasAlike reports whether r has an anomaly of the kind of a, whose ops include the last one of a.
func hasAlike(r checker.Result, a checker.Anomaly) bool {
	return len(a.Ops) > 0 && slices.ContainsFunc(r.Anomalies, func(b checker.Anomaly) bool {
		return b.Kind == a.Kind && slices.Contains(b.Ops, slices.Max(a.Ops))
	})
}

// callsOf returns the invocations and completions of the calls that prove an anomaly, in ascending order.
func callsOf(h histories.History, a checker.Anomaly) []int {
	named := slices.Clone(a.Ops)
	for _, op := range a.Excerpt {
		if op.Index >= 0 && op.Index < h.Len() { // a checker may make up ops
			named = append(named, op.Index)
		}
	}
	var ops []int
	for _, op := range named {
		if ops = append(ops, op); h.Pair(op) >= 0 {
			ops = append(ops, h.Pair(op))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(ops)))
}

// checkReversed judges h, a result of histories.ByTime, with the clients in the middle of some times in
// reverse order. The Ops of its anomalies are sorted indices of h.
func checkReversed(ctx context.Context, c checker.Checker, h histories.History, at func(histories.Time) bool) checker.Result {
	order := make([]int, 0, h.Len())
	for from, to := 0, 0; from < h.Len(); from = to {
		firstEnd, lastBegin := h.Len(), -1
		for ; to < h.Len() && h.Time(to) == h.Time(from); to++ {
			order = append(order, to)
			if h.Process(to).Client() && h.Type(to) != histories.Invoke {
				firstEnd = min(firstEnd, to)
			}
			if h.Process(to).Client() && begins(h, to) {
				lastBegin = to
			}
		}
		if firstEnd < lastBegin && at(h.Time(from)) {
			reverseClients(h, order[firstEnd:lastBegin+1])
		}
	}
	return checkReordered(ctx, c, h, order, nil)
}

// checkOverlapping judges h, whose times never fall, with all calls overlapping that touch in time. For that, a client
// goes on as a new process whenever it begins a call at the time at which its last one ended. A checker that follows
// processes may find more or less then, so the result only confirms anomalies. Their Ops are as for checkReversed.
func checkOverlapping(ctx context.Context, c checker.Checker, h histories.History) checker.Result {
	order, processes, unused := make([]int, h.Len()), make([]histories.Process, h.Len()), histories.Process(0)
	for i := range h.Len() {
		unused = max(unused, h.Process(i)+1)
	}
	latest := map[histories.Process]int{} // the latest op of each client
	for i := range h.Len() {
		p := h.Process(i)
		order[i], processes[i] = i, p
		if before, seen := latest[p]; seen && begins(h, i) && h.Time(before) == h.Time(i) {
			processes[i], unused = unused, unused+1
		} else if seen {
			processes[i] = processes[before]
		}
		if p.Client() {
			latest[p] = i
		}
	}
	rank := func(i int) int {
		if h.Type(i) == histories.Invoke {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Or(cmp.Compare(h.Time(i), h.Time(j)), rank(i)-rank(j)) })
	return checkReordered(ctx, c, h, order, processes)
}

// checkReordered judges the ops of h in another order. processes has a new process for each op, or is nil.
func checkReordered(ctx context.Context, c checker.Checker, h histories.History, order []int, processes []histories.Process) checker.Result {
	b := histories.Builder{Compact: true}
	b.Grow(len(order))
	for _, i := range order {
		op := h.At(i)
		if processes != nil {
			op.Process = processes[i]
		}
		if err := b.Add(op); err != nil {
			return checker.Result{Why: err.Error()}
		}
	}
	r := c.Check(ctx, b.History().WithCompleteness(h.Completeness()))
	for i, a := range r.Anomalies {
		var ops []int
		for _, op := range a.Ops {
			ops = append(ops, order[op])
		}
		slices.Sort(ops)
		r.Anomalies[i].Ops = ops
	}
	return r
}

// reverseClients sorts indices of ops so that the last client comes first. Each client's ops keep their
// order, and those of other processes precede them all.
func reverseClients(h histories.History, ops []int) {
	place := map[histories.Process]int{}
	for _, i := range ops {
		if h.Process(i).Client() {
			place[h.Process(i)] = h.Len() - i
		}
	}
	slices.SortStableFunc(ops, func(i, j int) int { return cmp.Compare(place[h.Process(i)], place[h.Process(j)]) })
}

// verdictWithReason returns the verdict of r, followed by its first reason in
// parentheses if it has one.
func verdictWithReason(r checker.Result) string {
	why := r.Why
	if len(r.Anomalies) > 0 {
		why = r.Anomalies[0].Why
	}
	if why == "" {
		return r.Verdict.String()
	}
	return fmt.Sprintf("%s (%s)", r.Verdict, why)
}
