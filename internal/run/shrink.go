package run

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/minimize"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Shrunk is a part of a failing schedule that still fails.
type Shrunk struct {
	Manifest store.Manifest
	Script   []histories.Op // invocations
	Faults   int            // injections in Script
	Ops      int            // clients' operations in Script
	History  histories.History
	Result   checker.Result
	Tries    int
}

// Shrink searches a failing run's schedule for a small part that fails in the same way:
// with at least one of the kinds of anomaly in r, and no other kind. It removes ever
// smaller groups of operations as long as the rest still fails (delta debugging: Zeller
// and Hildebrandt, IEEE TSE 28(2), 2002). Removing an operation hardly changes the random
// decisions of links and nodes, since these depend on names and times.
//
// A part must not fail merely because of what was removed, or it would fail with repaired nodes
// too. So it keeps the workload's set-up, the time for recovery before final operations, and the final
// operations that change the state. An anomaly that needed faults in the whole run must still need them.
//
// Shrink ends when no single operation or fault can be removed, or when ctx ends, and
// returns the smallest schedule found. It returns an error if the whole schedule does not
// fail again. progress is called with each new smallest schedule.
func Shrink(ctx context.Context, tr *Trial, h histories.History, r checker.Result, progress func(*Shrunk)) (*Shrunk, error) {
	s := &shrinker{ctx: ctx, target: tr.Target, manifest: tr.Manifest, kinds: harm(Kinds(r)), progress: progress}
	script := Schedule(h)
	end := histories.Time(0)
	if h.Len() > 0 {
		end = h.At(h.Len() - 1).Time
	}
	if s.trials, s.partsMax = 1, 19; tr.Manifest.Program != nil {
		s.trials, s.partsMax = uncertainTrials, programPartsMax
	}
	if !s.fails(script, end) {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("time ran out before the first replay of seed %d had ended: %w", tr.Manifest.Seed, ctx.Err())
		}
		return nil, fmt.Errorf("the replay of seed %d does not show the anomalies %v again. Result of the replay: %s", tr.Manifest.Seed, s.kinds, s.last)
	}
	s.premises = premisesOf(s.best)
	inherent := s.control(script, end)
	s.provoked = slices.DeleteFunc(slices.Clone(s.kinds), func(kind string) bool { return slices.Contains(inherent, kind) })
	if tr.Manifest.Program != nil {
		s.beginWithGuesses(tr.Place.Repeatable())
	}
	s.calm()
	s.minimize()
	for s.best.size() > readable && s.best.Faults > 0 && ctx.Err() == nil {
		script = withoutFaults(script, faultIDs(s.script()))
		if !s.fails(script, end) {
			break
		}
		s.minimize()
	}
	if s.smallest.size() > readable {
		s.best, s.reseed = s.smallest, true
		s.minimize()
	}
	// The history has the times at which clients sent their operations, which can be later
	// than the schedule's. Another search that begins with these may remove more.
	for size := s.smallest.size() + 1; s.smallest.size() < size && ctx.Err() == nil; {
		size = s.smallest.size()
		s.manifest = s.smallest.Manifest
		if s.fails(Schedule(s.smallest.History), histories.Time(s.manifest.End)) {
			s.minimize()
		}
	}
	return s.smallest, nil
}

// readable is the size at which a schedule is understood at a glance. A long run fails
// more than once, and chance decides which failure shrinking keeps. If the result is
// larger than readable, Shrink removes the faults of this result from the whole schedule;
// if that still fails, another cause may shrink further. Finally it tries parts of the
// smallest schedule with other seeds.
const readable = 20

// size returns the number of operations and faults to read.
func (s *Shrunk) size() int { return s.Ops + s.Faults }

// Kinds returns the sorted kinds of anomaly that make r invalid. Permitted anomalies are
// left out.
func Kinds(r checker.Result) []string {
	broken := map[string]bool{} // the parts that are invalid, by path
	var walk func(path string, r checker.Result)
	walk = func(path string, r checker.Result) {
		for _, p := range r.Parts {
			walk(strings.TrimPrefix(path+"/"+p.Checker, "/"), p)
		}
		broken[path] = len(r.Parts) == 0 && r.Verdict == checker.Invalid
	}
	walk("", r)
	var kinds []string
	for _, a := range r.Anomalies {
		if broken[a.Part] {
			kinds = append(kinds, a.Kind)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// harm returns the kinds of anomaly without acted-before-sync, unless that is the only one. It needs
// no fault, so shrinking would otherwise remove the power loss that shows its consequences.
func harm(kinds []string) []string {
	if len(kinds) == 1 {
		return kinds
	}
	return slices.DeleteFunc(kinds, func(k string) bool { return k == histories.UnsyncedRecord })
}

type shrinker struct {
	ctx      context.Context
	target   targets.Target
	manifest store.Manifest // of the next try
	kinds    []string       // a try fails in the same way if it has one of these, and no other
	provoked []string       // those of kinds that the whole schedule does not show in its control
	premises premises
	progress func(*Shrunk)
	best     *Shrunk // the smallest since the search last began with the whole schedule
	smallest *Shrunk
	reseed   bool                   // tries may use other seeds
	trials   int                    // how often a schedule is played before it counts as passed
	partsMax histories.Time         // closeGap shortens a pause by no less than one in so many parts
	played   map[playID]playOutcome // nil unless the nodes are programs whose runs repeat
	tries    int
	last     string // verdict or error of the last try
}

func (s *shrinker) script() []histories.Op { return s.best.Script }

func (s *shrinker) end() histories.Time { return histories.Time(s.best.Manifest.End) }

// minimize makes s.best smaller until nothing more can be removed.
func (s *shrinker) minimize() {
	for before := (*Shrunk)(nil); s.best != before && s.ctx.Err() == nil; {
		before = s.best
		s.cutEnd()
		s.dropFaults()
		s.dropOps()
		s.shortenFaults()
		s.closeGaps()
	}
}

// fails plays script until end, and reports whether it fails in the same way. If so,
// script becomes s.best.
func (s *shrinker) fails(script []histories.Op, end histories.Time) bool {
	for range s.trials {
		if s.failsOnce(script, end) {
			return true
		}
	}
	return false
}

func (s *shrinker) failsOnce(script []histories.Op, end histories.Time) bool {
	if s.ctx.Err() != nil || !s.premises.allow(script) {
		return false
	}
	s.tries++
	m := s.until(end)
	h, r, err := s.play(m, script)
	if err != nil {
		s.last = err.Error()
		return false
	}
	got := Kinds(r)
	s.last = fmt.Sprintf("%s %v", r.Verdict, got)
	got = harm(got)
	known := func(kind string) bool { return slices.Contains(s.kinds, kind) }
	if r.Verdict != checker.Invalid || !slices.ContainsFunc(got, known) || slices.ContainsFunc(got, func(k string) bool { return !known(k) }) {
		return false
	}
	if isPart := s.best != nil; isPart && (!s.premises.holdIn(h) || s.failsUnprovoked(script, end, got)) {
		return false
	}
	best := &Shrunk{Manifest: m, Script: script, History: h, Result: r, Tries: s.tries}
	for _, op := range script {
		switch {
		case op.Process.Client():
			best.Ops++
		case op.F == histories.Inject:
			best.Faults++
		}
	}
	s.best = best
	if s.smallest == nil || best.size() <= s.smallest.size() {
		if s.smallest = best; s.progress != nil {
			s.progress(best)
		}
	}
	return true
}

// until returns the manifest of a try that lasts until end.
func (s *shrinker) until(end histories.Time) store.Manifest {
	m := s.manifest
	m.End, m.Schedule, m.Reigns, m.Done = max(time.Duration(end), 1), true, nil, nil
	return m
}

func (s *shrinker) simulate(m store.Manifest, script []histories.Op) (histories.History, checker.Result, error) {
	tr, err := NewTrial(s.target, m, script)
	if err != nil {
		return histories.History{}, checker.Result{}, err
	}
	return tr.Simulate(s.ctx)
}

// control returns the kinds of anomaly that the clients' operations in script show by themselves:
// without faults, on default links, and with another seed.
func (s *shrinker) control(script []histories.Op, end histories.Time) []string {
	m := s.until(end)
	m.Conditions, m.Seed = nil, m.Seed^1
	_, r, err := s.play(m, withoutFaults(script, faultIDs(script)))
	if err != nil {
		return nil
	}
	return Kinds(r)
}

// failsUnprovoked reports whether script, which has shown these kinds of anomaly, needs no fault for one
// that the whole schedule shows only with faults. Without faults, the nodes stand in for repaired ones.
// So the likely cause is then a removed operation or pause on which the rest depends.
func (s *shrinker) failsUnprovoked(script []histories.Op, end histories.Time, kinds []string) bool {
	provoked := func(kind string) bool { return slices.Contains(s.provoked, kind) }
	if !slices.ContainsFunc(kinds, provoked) {
		return false
	}
	return slices.ContainsFunc(s.control(script, end), provoked) || s.ctx.Err() != nil // an interrupted control clears nothing
}

// failsElsewhere tries script with four other seeds. The original failure may need random
// decisions that the shorter script no longer leads to.
func (s *shrinker) failsElsewhere(script []histories.Op) bool {
	seed := s.manifest.Seed
	for k := range uint64(4) {
		s.manifest.Seed = seed + 1 + k
		if s.fails(script, s.end()) {
			return true
		}
	}
	s.manifest.Seed = seed
	return false
}

// calm replaces drawn links and clocks by the default ones if the run still fails. Then
// the remaining faults are the cause, and the failure is more likely to occur in
// containers.
func (s *shrinker) calm() {
	drawn, calm := s.manifest, s.manifest
	calm.Conditions = nil
	if s.manifest = calm; drawn.Conditions != nil && !s.fails(s.script(), s.end()) {
		s.manifest = drawn
	}
}

// cutEnd finds the earliest end at which the run still fails, by bisection, to 5 % of its
// length.
func (s *shrinker) cutEnd() {
	lo, hi := histories.Time(0), s.end()
	if s.manifest.Program != nil {
		lo = min(hi, s.firstAnomalyTime())
	}
	for hi-lo > max(s.end()/20, histories.Time(time.Millisecond)) && s.ctx.Err() == nil {
		mid := lo + (hi-lo)/2
		n, _ := slices.BinarySearchFunc(s.script(), mid+1, func(op histories.Op, t histories.Time) int { return cmp.Compare(op.Time, t) })
		if s.fails(slices.Clone(s.script()[:n]), mid) {
			hi = mid
		} else {
			lo = mid
		}
	}
}

// dropFaults removes faults with their cures: all, then halves, down to single ones.
func (s *shrinker) dropFaults() {
	ids := faultIDs(s.script())
	s.drop(len(ids), func(dropped func(int) bool) []histories.Op {
		var gone []string
		for i, id := range ids {
			if dropped(i) {
				gone = append(gone, id)
			}
		}
		return withoutFaults(s.script(), gone)
	}, func(left []int) {
		kept := make([]string, 0, len(left))
		for _, i := range left {
			kept = append(kept, ids[i])
		}
		ids = kept
	})
}

// dropOps removes clients' operations: all, then halves, down to single ones.
func (s *shrinker) dropOps() {
	count := func() (n int) {
		for _, op := range s.script() {
			if op.Process.Client() {
				n++
			}
		}
		return n
	}
	s.drop(count(), func(dropped func(int) bool) []histories.Op {
		i := -1
		return slices.DeleteFunc(slices.Clone(s.script()), func(op histories.Op) bool {
			if !op.Process.Client() {
				return false
			}
			i++
			return dropped(i)
		})
	}, func([]int) {})
}

// drop removes ranges of n items, of ever smaller length, while the rest fails. without
// returns the script without the items for which dropped is true. After each success,
// kept is called with the indices of the items that remain.
func (s *shrinker) drop(n int, without func(dropped func(int) bool) []histories.Op, kept func([]int)) {
	minimize.Ranges(n, func() bool { return s.ctx.Err() != nil }, func(from, to, size int) bool {
		script := without(func(i int) bool { return i >= from && i < to })
		worthOtherSeeds := s.reseed && size >= n/4
		stillFails := s.fails(script, s.end()) || worthOtherSeeds && s.failsElsewhere(script)
		if !stillFails {
			return false
		}
		var left []int
		for i := range n {
			if i < from || i >= to {
				left = append(left, i)
			}
		}
		kept(left)
		n = len(left)
		return true
	})
}

// shortenFaults removes victims from faults that have several.
func (s *shrinker) shortenFaults() {
	for i := 0; i < len(s.script()) && s.ctx.Err() == nil; i++ {
		op := s.script()[i]
		if op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		f, err := nemesis.Decode(op)
		if err != nil || faultkind.Cuts(f.Kind) {
			continue
		}
		for k := 0; k < len(f.Targets) && len(f.Targets) > 1; {
			less := f
			less.Targets = slices.Delete(slices.Clone(f.Targets), k, k+1)
			less.Params.At = maps.Clone(f.Params.At)
			delete(less.Params.At, f.Targets[k])
			script := slices.Clone(s.script())
			script[i].Value = histories.Encode(less)
			if s.fails(script, s.end()) {
				f = less
			} else {
				k++
			}
		}
	}
}

// closeGaps shortens long pauses between operations.
func (s *shrinker) closeGaps() {
	for i := 0; i <= len(s.script()) && len(s.script()) <= 100 && s.ctx.Err() == nil; i++ {
		for s.closeGap(i) {
		}
	}
}

// closeGap shortens the pause before op i, or before the end. It tries many lengths (1/2,
// 2/3, … of the pause), since nodes and links decide differently at other times.
func (s *shrinker) closeGap(i int) bool {
	prev, next := histories.Time(0), s.end()
	if i > 0 {
		prev = s.script()[i-1].Time
	}
	if i < len(s.script()) {
		next = s.script()[i].Time
	}
	gap := next - prev
	amongFinal := i > 0 && i < len(s.script()) && s.script()[i-1].Final // the later one may have waited for an answer
	if gap < histories.Time(500*time.Millisecond) || amongFinal {
		return false
	}
	for part := histories.Time(2); part <= s.partsMax; part++ {
		script := slices.Clone(s.script())
		for k := i; k < len(script); k++ {
			script[k].Time -= gap / part
		}
		if s.fails(script, s.end()-gap/part) {
			return true
		}
	}
	return false
}
