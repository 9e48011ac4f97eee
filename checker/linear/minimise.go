package linear

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/minimize"
	"github.com/torture-harness/torture/internal/checker/fact"
)

const (
	witnessMax = 24 // maximum number of calls in the Ops of a violation that a search found
	namedMax   = 8  // maximum number of earlier calls that the sentence about a violation names
	lineMax    = 4  // maximum number of updates that a witness has before the one that it needs
)

// explain completes the witnesses of a judgement, so that their calls alone show the same
// anomalies for the same reasons.
func (m Model[S, C]) explain(ctx context.Context, j *judgement[C]) {
	e := explainer[S, C]{m: m, judgement: j, meter: sideMeter(ctx, 0, len(j.part))}
	switch w := j.found; {
	case j.searched:
		e.explainSearch()
	case w.missing == "":
		e.complete(w, e.sameKind)
	}
	if j.twice != nil {
		e.meter = sideMeter(ctx, 0, len(j.part))
		write := j.part[j.twice.spans[0]].begin
		e.complete(j.twice, func(sub []span[C]) bool {
			w := m.appliedTwice(sub, e.meter)
			return w != nil && sub[w.spans[0]].begin == write && m.decide(sub, e.meter).invalid()
		})
	}
}

// explainer is the state of Model.explain. If its meter runs out, witnesses stay larger than
// they need to be.
type explainer[S comparable, C any] struct {
	*judgement[C]
	m       Model[S, C]
	meter   *meter
	writers *writerIndex
}

// basis returns calls in the form in which they were found not to be linearizable.
func (e *explainer[S, C]) basis(calls []span[C]) []span[C] {
	if e.late {
		if late := withStaleReads(calls); late != nil {
			return late
		}
	}
	return calls
}

// sameKind reports whether sub has the kind of violation that the whole part has.
func (e *explainer[S, C]) sameKind(sub []span[C]) bool {
	v := e.m.decide(e.basis(sub), e.meter)
	return v.invalid() && (v.found == nil || v.found.missing == "") && e.staysStale(sub)
}

// staysStale reports whether stale reads explain sub, if they explain the whole part.
func (e *explainer[S, C]) staysStale(sub []span[C]) bool {
	if !e.found.stale {
		return true
	}
	late := withStaleReads(sub)
	return late != nil && e.m.decide(late, e.meter).valid()
}

// complete sets the support of w, so that its calls satisfy same and nothing is found that none
// of them wrote. It first tries the writers of values. Then it leaves out calls from the whole
// part, which must satisfy same, beginning with those after the witness.
func (e *explainer[S, C]) complete(w *witness, same func(sub []span[C]) bool) {
	core := w.calls()
	try := func(calls, plain []int) (ok bool) {
		sub := pick(e.part, calls)
		for _, i := range plain {
			k, _ := slices.BinarySearch(calls, i)
			sub[k].call, _, _ = e.m.values.plain(sub[k].call)
		}
		e.meter.steps += 64 + 8*len(sub)
		e.meter.within(e.meter.left()/2, func() { ok = (e.m.values == nil || e.m.unwritten(sub) == nil) && same(sub) })
		if ok {
			w.support, w.plain = without(calls, core), plain
		}
		return ok
	}
	if try(core, nil) {
		return
	}
	if e.m.values != nil {
		if e.writers == nil {
			e.writers = e.m.indexWriters(e.part)
		}
		calls, plain := e.m.withWriters(e.part, e.writers, core, lineMax)
		if try(calls, plain) || plain != nil && try(e.m.withWriters(e.part, e.writers, core, len(e.part))) {
			return
		}
		// If values repeat, the writers of a long line may contradict each other.
		if e.m.values.plain != nil && !e.searched && try(e.m.withWriters(e.part, e.writers, core, -1)) {
			return
		}
	}
	all := indices(len(e.part))
	w.support = without(all, core)
	for n, more := core[len(core)-1]+1, 16; n < len(all) && e.meter.allows(0) && !try(all[:n], nil); more *= 4 {
		n += more
	}
	shrink(w.support, e.meter, func(rest []int) bool { return try(slices.Sorted(slices.Values(slices.Concat(core, rest))), nil) })
}

// explainSearch makes the witness of a violation that a search found.
func (e *explainer[S, C]) explainSearch() {
	w, stuck := e.found, e.found.spans[0]
	end := e.part[stuck].end
	n := slices.IndexFunc(e.part, func(s span[C]) bool { return s.begin > end })
	if n < 0 {
		n = len(e.part)
	}
	var core []int
	e.meter.within(e.meter.left()/2, func() { core = e.minimise(e.basis(e.part[:n]), stuck) })
	w.spans = append(w.spans, core...)

	// run returns the outcome for sub, and whether it is stuck at the same call.
	run := func(sub []span[C], reduce bool) (outcome[S], bool) {
		out := newPlan(e.m, entries(e.basis(sub)), reduce, e.meter).sweep(e.meter, 0)
		return out, out.decided && out.stuck >= 0 && sub[out.stuck].end == end
	}
	// If the call could have taken effect at some earlier time, it can in the witness too. So the
	// witness has the updates that make its result plausible.
	earlier := func(sub []span[C]) bool {
		sub = slices.Clone(e.basis(sub))
		sub = slices.DeleteFunc(sub, func(s span[C]) bool { return s.end > end && e.m.Reads != nil && e.m.Reads(s.call) })
		for i := range sub {
			if sub[i].end == end {
				sub[i].begin = -1
			} else if sub[i].end > end {
				sub[i].end = never
			}
		}
		out := e.m.search(sub, e.meter)
		return out.decided && out.stuck < 0
	}
	wasPossible := false
	e.meter.within(e.meter.left()/4, func() { wasPossible = earlier(e.part[:n]) })
	e.complete(w, func(sub []span[C]) bool {
		_, same := run(sub, true)
		return same && e.sameKind(sub) && (!wasPossible || earlier(sub))
	})

	e.meter = sideMeter(e.meter.ctx, 0, 0)
	out, same := run(pick(e.part, w.calls()), false)
	if !same || w.plain != nil {
		out.states = nil
	}
	before := without(w.calls(), []int{stuck})
	listed := lastOf(before, witnessMax-1)
	if len(listed) < len(before) {
		listed = lastOf(core, witnessMax-1)
	}
	w.spans, w.support = append([]int{stuck}, listed...), without(before, listed)
	w.facts.Add(fact.Unplaced.Is(e.part[stuck].op()))
	w.why = e.m.sentence(e.part, stuck, lastOf(listed, namedMax), len(before), out.states)
}

// minimise returns a small set of calls because of which the call stuck cannot take effect. All
// calls of part began before it ended. The result is sorted.
//
// Only reads can be left out. Without an update, a read of its value would become a violation
// that the history does not have. So updates are relaxed instead: they need not take effect.
// What remains impossible is then due to the calls that were not relaxed.
func (e *explainer[S, C]) minimise(part []span[C], stuck int) []int {
	var kept []int
	for i := range part {
		if part[i].end < part[stuck].end {
			kept = append(kept, i)
		}
	}
	return shrink(kept, e.meter, func(keep []int) bool {
		all := entries(part)
		calls := all[:0]
		for i, c := range all {
			if len(keep) > 0 && keep[0] == i {
				keep = keep[1:]
			} else if i != stuck {
				if c.optional, c.relaxed = true, !c.optional; e.m.Reads != nil && e.m.Reads(c.call) {
					continue
				}
			}
			calls = append(calls, c)
		}
		var out outcome[S]
		e.meter.within(e.meter.left()/4, func() { out = newPlan(e.m, calls, true, e.meter).sweep(e.meter, 0) })
		return out.decided && out.stuck >= 0
	})
}

// shrink returns a small subset of all that satisfies ok; all itself must. It stops when t runs
// out. The cause of a violation is usually recent, so it first tries ever longer ends of all. It
// goes on by delta debugging.
func shrink(all []int, t *meter, ok func([]int) bool) []int {
	for n := 16; n < len(all)/2 && t.allows(0); n *= 4 {
		if ok(lastOf(all, n)) {
			all = lastOf(all, n)
		}
	}
	minimize.Ranges(len(all), func() bool { return !t.allows(0) }, func(from, to, _ int) bool {
		rest := slices.Concat(all[:from], all[to:])
		if !ok(rest) {
			return false
		}
		all = rest
		return true
	})
	return all
}

// sentence says that the call stuck cannot take effect in the given states, because of n earlier
// calls. It names some of those.
func (m Model[S, C]) sentence(part []span[C], stuck int, named []int, n int, states []S) string {
	why := m.describeSpan(part[stuck]) + " fits no order of the calls"
	var held, given []string
	for _, s := range states {
		held = append(held, m.describeState(s))
	}
	if n == 0 {
		return why + ", nor the initial state " + m.describeState(m.Init)
	}
	if slices.Sort(held); len(held) > 0 {
		why += ": before it ended, the state could be " + strings.Join(held, " or ")
	}
	if n > len(named) {
		given = append(given, fmt.Sprintf("%d earlier calls", n-len(named)))
	}
	for _, i := range named {
		text := m.describeSpan(part[i])
		if part[i].begin > part[stuck].end {
			text += " (which began later)"
		}
		given = append(given, text)
	}
	return why + ", given " + strings.Join(given, ", ")
}

// describeSpan returns a text for a call: "op 7 (process 3) read → 5".
func (m Model[S, C]) describeSpan(s span[C]) string {
	return fmt.Sprintf("op %d (process %s) %s", s.op(), s.process, m.describe(s.call))
}
