package linear

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker/internal/parallel"
)

// verdict reports whether some calls are linearizable.
type verdict[S comparable] struct {
	outcome[S]          // of the search, or as if there had been one
	found      *witness // proof of a violation that needed no search
	fast       bool     // there was no search
}

func (v verdict[S]) valid() bool   { return v.decided && v.found == nil && v.stuck < 0 }
func (v verdict[S]) invalid() bool { return v.decided && !v.valid() }

// decide returns the verdict on the calls of part. It looks for values that nobody wrote, then
// tries the model's polynomial algorithm, looks for other evident violations, and then searches.
func (m Model[S, C]) decide(part []span[C], t *meter) verdict[S] {
	t.steps += len(part)
	d, fits := decision{}, false
	if m.values != nil && !m.values.inFast {
		d.found = m.unwritten(part)
		fits = d.found != nil
	}
	if !fits && m.fast != nil {
		d, fits = m.fast(part)
	}
	if !fits && m.evident != nil {
		d.found = m.evident(part)
		fits = d.found != nil
	}
	if !fits {
		return verdict[S]{outcome: m.search(part, t)}
	}
	if d.found == nil {
		m.mustVerify(part, d.order, t)
	}
	return verdict[S]{outcome: outcome[S]{decided: true, stuck: -1}, found: d.found, fast: true}
}

// judgement is the result for the calls on one object.
type judgement[C any] struct {
	part    []span[C] // calls on the object
	found   *witness  // proof that the calls are not linearizable, or nil
	twice   *witness  // proof that an update took effect twice, or nil
	visited int       // number of configurations that the searches visited
	last    int       // index of the last op of found
	decided bool      // the budget sufficed
	fast    bool      // there was no search

	// searched means that a search found the violation. Before Model.explain, found has only
	// the call that could not take effect.
	searched bool
	// late means that found holds even if reads may return older values.
	late bool
	// listed and twiceListed report whether the Result has an anomaly for found and for twice.
	listed, twiceListed bool
}

// judgeAll classifies the calls on each object in parallel, those with most calls first. The
// results have the order of parts.
func judgeAll[S comparable, C any](ctx context.Context, m Model[S, C], parts [][]span[C], budget int) []judgement[C] {
	order := make([]int, len(parts))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return len(parts[b]) - len(parts[a]) })
	all := make([]judgement[C], len(parts))
	inParallel(len(parts), func(i int) {
		if ctx.Err() == nil {
			all[order[i]] = m.classify(ctx, parts[order[i]], budget)
		}
	})
	return all
}

// inParallel calls f with the numbers below n, on all processors. If f panics, so does inParallel.
func inParallel(n int, f func(i int)) {
	parallel.Each(n, func(_ *struct{}, i int) { f(i) })
}

// classify decides whether the calls on an object are linearizable, and if not, whether
// stale reads or an update that took effect twice explain that.
func (m Model[S, C]) classify(ctx context.Context, part []span[C], budget int) judgement[C] {
	t := newMeter(ctx, budget, len(part))
	v := m.decide(part, t)
	j := judgement[C]{part: part, decided: v.decided, fast: v.fast, visited: t.visited}
	if !v.invalid() {
		return j
	}
	stale, unwritten := false, v.found != nil && v.found.missing != ""
	if !unwritten {
		if late := withStaleReads(part); late != nil {
			if budget <= 0 && v.fast {
				budget = budgetBase + kindPerCall*len(part)
			}
			t = newMeter(ctx, budget, len(part))
			again := m.decide(late, t)
			if j.visited, stale, j.late = j.visited+t.visited, again.valid(), again.invalid(); j.late {
				v = again
			}
		}
		j.twice = m.appliedTwice(part, sideMeter(ctx, 0, len(part)))
	}
	if j.found, j.searched = v.found, v.found == nil; j.searched {
		j.found = &witness{spans: []int{v.stuck}}
	}
	j.found.stale = stale
	for _, i := range j.found.spans {
		j.last = max(j.last, part[i].op())
	}
	return j
}

// sideMeter returns the meter for searches of n calls that only add to a verdict. They have a
// small budget, and at most the user's.
func sideMeter(ctx context.Context, budget, n int) *meter {
	side := 1<<16 + 16*n
	if budget > 0 {
		side = min(side, budget)
	}
	return newMeter(ctx, side, n)
}

// withStaleReads returns a copy of part for which stale reads are no violation. Each read
// that may be stale begins before all other calls there, so it may return any older
// value. The result is nil if no read may be stale.
func withStaleReads[C any](part []span[C]) []span[C] {
	if !slices.ContainsFunc(part, func(s span[C]) bool { return s.stale }) {
		return nil
	}
	late := slices.Clone(part)
	for i := range late {
		if late[i].stale {
			late[i].begin = -1
		}
	}
	return late
}
