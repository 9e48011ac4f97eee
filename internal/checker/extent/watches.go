package extent

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// skips has the acknowledged changes that watches have left out before a later change.
type skips struct {
	deletes, others Damage       // of the watches that skipped only deletes, and of the others
	skippedWrite    map[int]bool // the completions of the other watches
}

// readSkips compares the watches of h with its changes.
func readSkips(h histories.History, changes []change) skips {
	byKey := make([][]int, len(h.Keys())+1) // by 1 + the id of a key: indices of its changes, sorted by revision
	for i, c := range changes {
		byKey[1+h.KeyID(c.Begin)] = append(byKey[1+h.KeyID(c.Begin)], i)
	}
	for _, indices := range byKey {
		slices.SortStableFunc(indices, func(a, b int) int { return cmp.Compare(changes[a].revision, changes[b].revision) })
	}
	deletes, others := make([]fate, len(changes)), make([]fate, len(changes))
	for i, c := range changes {
		deletes[i].op, others[i].op = c.End, c.End
	}
	s := skips{skippedWrite: map[int]bool{}}
	for c := range h.Spans() {
		if h.F(c.Begin) != "watch" || c.Outcome != histories.OK {
			continue
		}
		skipped, fates := skippedBy(h, c, changes, byKey), deletes
		if slices.ContainsFunc(skipped, func(i int) bool { return h.F(changes[i].Begin) != "delete" }) {
			s.skippedWrite[c.End], fates = true, others
		}
		for _, i := range skipped {
			fates[i].missing = true
		}
	}
	s.deletes, s.others = lossOf(h, Changes, deletes), lossOf(h, Changes, others)
	s.deletes.Shape, s.others.Shape = Deletes, Updates
	return s
}

// skippedBy returns the indices of the changes that a successful watch has left out.
func skippedBy(h histories.History, watch histories.Span, changes []change, byKey [][]int) (skipped []int) {
	after, _ := jsontext.Integer(jsontext.Field(h.Value(watch.Begin), "after"))
	latest, returned := after, map[int64]bool{}
	jsontext.Elements(h.Value(watch.End), func(event []byte) {
		if revision, ok := jsontext.Integer(jsontext.Field(event, "revision")); ok {
			latest, returned[revision] = max(latest, revision), true
		}
	})
	compare := func(indices []int) {
		for _, i := range indices[sort.Search(len(indices), func(n int) bool { return changes[indices[n]].revision > after }):] {
			if changes[i].revision > latest {
				break
			}
			if !returned[changes[i].revision] {
				skipped = append(skipped, i)
			}
		}
	}
	prefix := jsontext.Field(h.Value(watch.Begin), "prefix")
	if prefix == nil {
		compare(byKey[1+h.KeyID(watch.Begin)])
		return skipped
	}
	for id, key := range h.Keys() {
		if bytes.HasPrefix(key, prefix[:len(prefix)-1]) { // without the closing quote
			compare(byKey[1+id])
		}
	}
	return skipped
}

// damage returns the damage of which a, an anomaly skipped-change, is a part.
func (s skips) damage(a checker.Anomaly) Damage {
	d := s.others
	if fact.Deleted.In(a.Facts) && !slices.ContainsFunc(a.Ops, func(op int) bool { return s.skippedWrite[op] }) {
		d = s.deletes
	}
	if d.Missing == 0 { // only other watches have shown the change
		d.Unit, d.From, d.To = Changes, slices.Min(a.Ops), slices.Min(a.Ops)
	}
	return d
}

// repetition returns the damage of a, an anomaly repeated-change. It has no shape if the watch resumed after an early
// progress event. The changes that the watch was still owed then only seem to be duplicates.
func (x *Index) repetition(a checker.Anomaly) Damage {
	op := slices.Max(a.Ops)
	d := Damage{Shape: Duplicates, Unit: Changes, From: op, To: op}
	invoked := x.h.Pair(op)
	if invoked < 0 {
		return d
	}
	w := readWatch(x.h, invoked, op)
	switch {
	case w.least > w.after: // the answer itself has a change twice
	case string(jsontext.Field(x.h.Value(invoked), "future")) == "true":
		d.Shape = Future
	case passedByProgress(x.h, invoked, w):
		return Damage{}
	}
	return d
}

// A watchRange has the revisions of a successful watch.
type watchRange struct {
	after    int64 // the watch had to begin after this revision
	least    int64 // of its changes
	latest   int64 // of its changes; 0: it has none
	progress int64 // of its last progress event
}

func readWatch(h histories.History, begin, end int) watchRange {
	after, _ := jsontext.Integer(jsontext.Field(h.Value(begin), "after"))
	w := watchRange{after: after, least: math.MaxInt64}
	jsontext.Elements(h.Value(end), func(event []byte) {
		if revision, ok := jsontext.Integer(jsontext.Field(event, "revision")); ok {
			w.least, w.latest = min(w.least, revision), max(w.latest, revision)
		} else if revision, ok := jsontext.Integer(jsontext.Field(event, "progress")); ok {
			w.progress = revision
		}
	})
	return w
}

// passedByProgress reports whether only progress events have passed the changes of w, which was invoked at that op.
// It follows the streams of the client's watches of that key. A watch continues the stream that has ended where it begins.
func passedByProgress(h histories.History, invoked int, w watchRange) bool {
	delivered := map[int64]int64{} // by a stream's position: its position without the progress events
	for c := range h.Spans() {
		same := h.Process(c.Begin) == h.Process(invoked) && h.KeyID(c.Begin) == h.KeyID(invoked)
		if !same || h.F(c.Begin) != "watch" || c.Outcome != histories.OK || c.End > invoked {
			continue
		}
		earlier := readWatch(h, c.Begin, c.End)
		before, continues := delivered[earlier.after]
		if !continues {
			before = earlier.after
		}
		delivered[max(earlier.after, earlier.latest, earlier.progress)] = max(before, earlier.latest)
	}
	last, continues := delivered[w.after]
	return continues && last < w.least
}
