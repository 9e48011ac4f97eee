package object

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/tally"
)

// SetFullOptions says when reads must return an element that was added.
type SetFullOptions struct {
	// Linearizable means that a read must return an element if its add, or a read of it,
	// had ended when the read began. Otherwise reads may lack elements for a while.
	Linearizable bool `json:"linearizable,omitempty"`
	// Settles means that only reads of the final phase must return all elements. Before
	// that a read may lack elements for as long as faults last. If the history has no
	// successful final read, the verdict is Vacuous.
	Settles bool `json:"settles,omitempty"`
}

// SetFull returns a checker of sets, one for each key, with the operations add(v) and
// read() → all elements. Unlike Set, it judges every read. An element is known from the
// end of its add, or from the end of the first read that returned it. The checker reports
//
//	lost        a read and all later ones lacked a known element
//	stale       a read lacked a known element, but later reads returned it
//	duplicated  a read returned an element twice
//	applied-twice
//	            so did all later reads that returned it, although one call added it;
//	            if only one read returned it at all, the read may be at fault
//	revived     a read returned an element whose adds all failed
//	unexpected  a read returned an element that no client added
//
// Without the option Linearizable, stale elements do not affect the verdict. The verdict
// is Vacuous if no element was in all reads of its set from some time on.
//
// After all faults have ended, the final reads of each node count by themselves: what they lack is
// lost, even if other nodes return it. A final read whose invocation has "overdue":false is provisional.
// If a node's last read lacks an element and is provisional, the verdict is Unknown. With Linearizable, no read may lag, so the element is lost.
//
// This is Jepsen's checker set-full with three differences. Jepsen's accepts revived
// elements, knows no final reads and, because of a bug, never reports duplicates.
func SetFull(o SetFullOptions) checker.Checker { return setFullFrom(setFullFlags{SetFullOptions: o}) }

// setFullFlags are the options of the checker set-full, as --option names them.
type setFullFlags struct {
	SetFullOptions
	initial.Option
}

func setFullFrom(o setFullFlags) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := witness.Find(ctx, declareSetFull(), h)
		sets, err := readSets(ctx, f, h, "add", o.Init)
		if err != nil {
			return f.Unknown(err)
		}

		if !o.Linearizable {
			f.Permit("stale")
		}
		var sum outcomes
		times, lossShows := spread.TimelineOf(h), false
		for _, s := range sets {
			f.Key = s.key
			t := timelines{Findings: f, setHistory: *s, h: h, times: times, settles: o.Settles, linearizable: o.Linearizable, outcomes: &sum}
			if o.Settles && !slices.ContainsFunc(s.reads, func(r setRead) bool { return h.Final(r.begin) }) {
				f.Skipped(display.Object(s.key) + "lost elements: there was no final read")
			} else {
				lossShows = true
			}
			t.unfinished = s.unfinished && !o.Linearizable
			t.content()
			if !o.Linearizable {
				t.findGaps()
			}
			t.last()
			t.judge()
		}
		sum.reportLate()
		sum.report(f.Stats)
		if sum.stable == 0 {
			f.Vacuous("no element stayed until the last read")
		} else if !lossShows {
			f.Vacuous("no final read succeeded, and with settles=true no other read shows a loss")
		}
		if !o.Linearizable {
			spread.Collections(h, "add", "read").From(o.Init).Stalled(h).Report(f)
		}
		return f.Result()
	})
}

func declareSetFull() checker.Declaration {
	return checker.Declaration{
		Name:   "set-full",
		Doc:    "every element added is in all reads from some time on: add v, read → [v, …]; one set for each key",
		Kinds:  kinds.Names("set-full"),
		Looks:  "whether every read of a set agrees with the adds",
		New:    checker.Bind(setFullFrom),
		Fields: []string{catchup.Overdue},
		Options: map[string]string{
			"init":         initialElements,
			"linearizable": "true if every read after an add must return its element",
			"settles":      "true if reads may lack elements while faults last: only final reads show a loss",
		},
		Example: "--option linearizable=true",
	}
}

// noRead is used instead of the index of a read if there is no such read.
const noRead = -1

// outcomes counts the elements of all sets by what happened to them.
type outcomes struct {
	elements, readsAll                    int
	stable, stale, lost, unread, flickers int
	stableLatency, lostLatency            []int64
	late                                  []func() // each reports an element that missed the deadline, but is not known to be gone
}

// report writes the counts to Result.Stats.
func (s *outcomes) report(stats map[string]any) {
	stats["elements"], stats["reads"] = s.elements, s.readsAll
	stats["stable"], stats["stale"], stats["lost"], stats["never-read"], stats["flickers"] = s.stable, s.stale, s.lost, s.unread, s.flickers
	for name, latencies := range map[string][]int64{"stable-latency-ns": s.stableLatency, "lost-latency-ns": s.lostLatency} {
		if len(latencies) > 0 {
			slices.Sort(latencies)
			stats[name] = map[string]int64{
				"0": latencies[0], "0.5": tally.Quantile(latencies, 0.5), "0.95": tally.Quantile(latencies, 0.95), "0.99": tally.Quantile(latencies, 0.99), "1": tally.Quantile(latencies, 1),
			}
		}
	}
}

// timelines finds out what happened to each element of one set. Most of its slices have
// one value for each element, in the order in which the adds began.
type timelines struct {
	*witness.Findings
	setHistory
	h                     histories.History
	times                 spread.Timeline
	settles, linearizable bool
	*outcomes
	finalGaps
	place   []int32 // for each id: position of the element in setHistory.order; -1 if it was not added
	known   []int   // for each element: first op that proves that it was added; Never if there is none
	present []int   // for each element: last read that returned it, as an index in reads
	absent  []int   // for each element: last read that lacked it although its add had begun
	flicker []int   // for each element: how often a read lacked it after an earlier one had returned it
}

// content reports duplicates and elements that were not added. It also finds out when
// each element became known.
func (t *timelines) content() {
	n := len(t.order)
	t.place, t.known = make([]int32, len(t.ids.Texts)), make([]int, n)
	for i := range t.place {
		t.place[i] = noRead
	}
	for i, id := range t.order {
		t.place[id], t.known[i] = int32(i), histories.Never
		if a := t.adds[id]; a.outcome == histories.OK {
			t.known[i] = a.end
		}
	}
	var seen number.Marks
	type element struct {
		id    int32
		tried bool
	}
	reported := map[element]bool{}
	doubled := false
	for _, r := range t.reads {
		seen.Empty(len(t.ids.Texts))
		for _, id := range r.ids {
			switch {
			case seen.Has(id):
				doubled = true
				t.Reportf("duplicated", []int{r.end}, t.Only(t.ids.Texts[id], t.addOf(id)...), "op %d read %s twice", r.end, t.ids.Texts[id])
			case t.place[id] < 0 || t.adds[id].begin > r.end:
				if i := (element{id, t.tried(id, r)}); !reported[i] {
					t.notAdded(t.Findings, id, r)
					reported[i] = true
				}
			case t.known[t.place[id]] > r.end:
				t.known[t.place[id]] = r.end
			}
			seen.Set(id)
		}
	}
	if doubled {
		t.checkTwice(t.Findings, t.reads, 2)
	}
}

// addOf returns the first add of an element that did not fail, if there is one.
func (t *timelines) addOf(id int32) []int {
	if a := t.adds[id]; a.outcome != 0 {
		return []int{a.begin}
	}
	return nil
}

// last finds the last read that returned each element, and the last that lacked it. It
// goes through the reads backwards, with one bit for each element.
func (t *timelines) last() {
	n := len(t.order)
	t.present, t.absent, t.flicker = make([]int, n), make([]int, n), make([]int, n)
	words := (n + 63) / 64
	noPresent, noAbsent := make([]uint64, words), make([]uint64, words)
	for i := range n {
		t.present[i], t.absent[i] = noRead, noRead
		noPresent[i/64] |= 1 << (i % 64)
	}
	copy(noAbsent, noPresent)
	byBegin := make([]int, len(t.reads))
	for i := range byBegin {
		byBegin[i] = i
	}
	slices.SortFunc(byBegin, func(a, b int) int { return cmp.Compare(t.reads[b].begin, t.reads[a].begin) })
	now, later := make([]uint64, words), make([]uint64, words)
	for nth, i := range byBegin {
		r := t.reads[i]
		clear(now)
		for _, id := range r.ids {
			if p := t.place[id]; p >= 0 {
				now[p/64] |= 1 << (p % 64)
			}
		}
		// The elements whose add had begun when the read ended are the first ones.
		added, _ := slices.BinarySearchFunc(t.order, r.end, func(id int32, end int) int { return cmp.Compare(t.adds[id].begin, end) })
		for w := range words {
			var could uint64
			switch rest := added - 64*w; {
			case rest >= 64:
				could = ^uint64(0)
			case rest > 0:
				could = 1<<rest - 1
			}
			now[w] &= could // notAdded reports the others
			each(noPresent[w]&now[w], func(b int) { t.present[64*w+b] = i })
			each(noAbsent[w]&could&^now[w], func(b int) { t.absent[64*w+b] = i })
			noPresent[w] &^= now[w]
			noAbsent[w] &^= could &^ now[w]
			if nth > 0 {
				each(now[w]&^later[w], func(b int) { t.flicker[64*w+b]++ })
			}
		}
		now, later = later, now
	}
}

// each calls yield with the position of every bit that is set in w.
func each(w uint64, yield func(int)) {
	for ; w != 0; w &= w - 1 {
		yield(bits.TrailingZeros64(w))
	}
}

// judge counts and reports what happened to every element.
func (t *timelines) judge() {
	begin := func(read int) int {
		if read == noRead {
			return noRead
		}
		return t.reads[read].begin
	}
	lastReads := t.lastReads()
	var awaited []int // for each element that may still come, a read that lacks it
	firstAwaited := 0
	for i, id := range t.order {
		t.flickers += t.flicker[i]
		there, gone := begin(t.present[i]), begin(t.absent[i])
		known := t.known[i]
		missing := known != histories.Never && gone != noRead && there < gone && known < gone && (!t.settles || t.h.Final(gone))
		lacking := noRead // a provisional read
		if t.heldUntil != nil {
			missing, lacking = missing && t.heldUntil[i] < gone, t.awaited[i] // a read that overlaps the last one is no earlier
		}
		if missing && !t.linearizable && catchup.Provisional(t.h, gone) {
			if missing = false; t.isAwaited(i) {
				lacking = t.absent[i]
			}
		}
		switch {
		case t.gaps != nil && t.gaps[i].read != noRead:
			t.reportLost(i, t.gaps[i])
		case lacking != noRead:
			if t.unread++; awaited == nil {
				firstAwaited = i
			}
			awaited = append(awaited, lacking)
		case there != noRead && gone < there || t.heldUntil != nil && gone < t.heldUntil[i]:
			t.stable++
			latency := t.latency(gone, known)
			if t.stableLatency = append(t.stableLatency, latency); latency == 0 {
				continue
			}
			t.stale++
			t.reportStale(i, lastReads)
		case missing && t.unfinished:
			t.unread++
			t.Undecided(t.possiblyLost(id, t.reads[t.absent[i]].end))
		case missing:
			t.reportLost(i, gap{read: t.absent[i], arrival: noRead})
		default:
			t.unread++
		}
	}
	if awaited != nil {
		t.reportAwaited(awaited, firstAwaited)
	}
	t.elements += len(t.order)
	t.readsAll += len(t.reads)
}

// reportStale reports the element at position i, which a read lacked and a later one returned. If
// the former was a node's last final read, the element is lost at that node.
func (t *timelines) reportStale(i int, lastReads map[string]int) {
	id, known, lacking := t.order[i], t.known[i], t.reads[t.absent[i]]
	name, node := t.ids.Texts[id], t.h.Node(lacking.begin)
	proof := t.Only(name, t.adds[id].begin, t.reads[t.present[i]].begin).With(fact.Missing.Is(fact.Text(name)))
	fate := "later reads return it"
	switch {
	case t.reads[t.present[i]].begin < lacking.begin:
		fate = "a concurrent read returns it"
	case t.linearizable && node != "" && catchup.AtRest(t.h, lacking.begin) && lastReads[node] == lacking.begin:
		proof, fate = proof.With(fact.LostAtNode.Holds()), "it is lost at "+node+", since only other nodes return it later"
	}
	t.Reportf("stale", []int{known, lacking.end}, proof, "op %d lacks %s, %s; %s", lacking.end, name, t.evidence(known), fate)
}

// evidence returns a phrase that says why reads must return an element. op is the first op that proves its add.
func (t *timelines) evidence(op int) string {
	switch {
	case op == initial.Op:
		return "an initial element"
	case t.h.F(op) == "read":
		return fmt.Sprintf("which op %d had returned", op)
	}
	return fmt.Sprintf("whose add was acknowledged in op %d", op)
}

// lastReads returns, by node, the invocation of its last read.
func (t *timelines) lastReads() map[string]int {
	last := map[string]int{}
	for _, r := range t.reads {
		node := t.h.Node(r.begin)
		last[node] = max(last[node], r.begin)
	}
	return last
}

// latency returns for how long an element had been known at a read, in nanoseconds. Both
// parameters are indices of ops, and the element was known from op known on. The result
// is 0 if the read came first.
func (t *timelines) latency(read, known int) int64 {
	if known = max(known, 0); read < known { // an initial element is known from the first op on
		return 0
	}
	return int64(t.h.Time(read)-t.h.Time(known)) + 1
}
