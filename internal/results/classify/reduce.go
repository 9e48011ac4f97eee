package classify

import (
	"bytes"
	"context"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/excerpt"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// reducedCallsMax is the length of the longest excerpt that Smallest tries to shorten. The work
// grows with the square of it.
const reducedCallsMax = 64

// Smallest returns the anomaly of r with the shortest excerpt, and with that as its Excerpt. r is
// the invalid result of c for h. If no anomaly has an excerpt, it returns the first one without.
//
// It then removes each call that the excerpt does not need to be invalid. The anomaly names the
// ops by their indices in h.
func Smallest(ctx context.Context, c checker.Checker, h histories.History, r checker.Result) checker.Anomaly {
	cutter := excerpt.New(c, h, r)
	best, calls := r.Anomalies[0], [][]histories.Op(nil)
	for _, a := range r.Anomalies {
		if cut, err := cutter.Cut(ctx, a); err == nil {
			if others := callsOf(cut, indicesOf(cut, a, h)); calls == nil || len(others) < len(calls) {
				best, calls = a, others
			}
		}
	}
	best.Excerpt = opsOf(calls)
	if len(calls) > reducedCallsMax {
		return best
	}
	if fewer := reduce(ctx, c, calls); len(fewer) < len(calls) {
		if a, ok := retell(ctx, c, h, opsOf(fewer)); ok {
			return a
		}
	}
	return best
}

// indicesOf returns the index in h of each op of cut, the excerpt for a. An op of the checker's own
// excerpt has it as Index, and any other in the field excerpt.Original. If h is an excerpt itself,
// that field has the index in a longer history instead.
func indicesOf(cut histories.History, a checker.Anomaly, h histories.History) []int {
	indices := make([]int, cut.Len())
	for i, op := range cut.All() {
		original := op.Ext[excerpt.Original]
		switch {
		case original == nil && len(a.Excerpt) == cut.Len():
			indices[i] = a.Excerpt[i].Index
		case h.Ext(0, excerpt.Original) == nil:
			indices[i], _ = strconv.Atoi(string(original))
		default:
			for indices[i] < h.Len()-1 && !bytes.Equal(h.Ext(indices[i], excerpt.Original), original) {
				indices[i]++
			}
		}
	}
	if !slices.IsSorted(indices) || len(slices.Compact(slices.Clone(indices))) < len(indices) {
		for i := range indices { // the checker has made up ops: retell refuses these indices
			indices[i] = h.Len() + i
		}
	}
	return indices
}

// callsOf returns the ops of cut, grouped by call and with the given indices.
func callsOf(cut histories.History, indices []int) (calls [][]histories.Op) {
	at := func(i int) histories.Op {
		op := cut.At(i)
		op.Index = indices[i]
		return op
	}
	for i := range cut.Len() {
		if other := cut.Pair(i); other > i {
			calls = append(calls, []histories.Op{at(i), at(other)})
		} else if other < 0 {
			calls = append(calls, []histories.Op{at(i)})
		}
	}
	return calls
}

func opsOf(calls [][]histories.Op) []histories.Op {
	return slices.SortedFunc(slices.Values(slices.Concat(calls...)), func(a, b histories.Op) int { return a.Index - b.Index })
}

// judgeOps returns the result of c for a history of the ops. It is Unknown if they are no history.
func judgeOps(ctx context.Context, c checker.Checker, ops []histories.Op) checker.Result {
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if b.Add(op) != nil {
			return checker.Result{}
		}
	}
	return c.Check(ctx, b.History())
}

// reduce removes calls one by one while the rest stays invalid, until none can be removed.
func reduce(ctx context.Context, c checker.Checker, calls [][]histories.Op) [][]histories.Op {
	for before := 0; before != len(calls); {
		before = len(calls)
		for i := len(calls) - 1; i >= 0; i-- {
			rest := slices.Delete(slices.Clone(calls), i, i+1)
			if r := judgeOps(ctx, c, opsOf(rest)); r.Verdict == checker.Invalid && dispensable(calls[i][0], rest, r) {
				calls = rest
			}
		}
	}
	return calls
}

// dispensable reports whether the removal of op's call cannot have caused the anomalies in r, the
// result for the rest. That holds unless another call may have observed its effect.
func dispensable(op histories.Op, rest [][]histories.Op, r checker.Result) bool {
	switch op.F {
	case "read":
		return true
	case "txn": // the checker linearizable has no kind for a read whose writer is missing
		return r.Checker != linearizable && !readsGarbage(r)
	case "write":
		return !slices.ContainsFunc(slices.Concat(rest...), func(other histories.Op) bool {
			return bytes.Equal(other.Key, op.Key) && (other.F != "read" && other.F != "write" || bytes.Equal(other.Value, op.Value))
		})
	}
	return false
}

// readsGarbage reports whether a transaction reads a value whose writer the history lacks.
func readsGarbage(r checker.Result) bool {
	return slices.ContainsFunc(slices.Concat(r.Anomalies, r.Permitted), func(a checker.Anomaly) bool { return kinds.TraitsOf(a.Kind).Unwritten })
}

// retell returns the anomaly of a reduced excerpt of h. So that its sentences name the ops of h,
// the checker gets each op at its index in h, and ignored ops in between.
func retell(ctx context.Context, c checker.Checker, h histories.History, ops []histories.Op) (_ checker.Anomaly, ok bool) {
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if op.Index >= h.Len() || h.Process(op.Index) != op.Process {
			return checker.Anomaly{}, false
		}
		for range op.Index - b.History().Len() {
			_ = b.Add(histories.Op{Process: histories.World, Type: histories.Info})
		}
		if b.Add(op) != nil {
			return checker.Anomaly{}, false
		}
	}
	r := c.Check(ctx, b.History())
	if r.Verdict != checker.Invalid {
		return checker.Anomaly{}, false
	}
	a := r.Anomalies[0]
	a.Excerpt, a.File = ops, ""
	return a, true
}
