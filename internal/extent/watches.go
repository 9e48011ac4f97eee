package extent

import (
	"bytes"
	"cmp"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/jsontext"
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
	s.deletes, s.others = lossOf(Changes, deletes), lossOf(Changes, others)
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

// repetition returns the damage of a, an anomaly repeated-change. In a run with an early progress event, a repetition has no
// shape. The watch resumes after that event, so the changes that it was still owed only seem to be duplicates.
func (x *Index) repetition(a checker.Anomaly) Damage {
	op := slices.Max(a.Ops)
	d := Damage{Shape: Duplicates, Unit: Changes, From: op, To: op}
	switch invoked := x.h.Pair(op); {
	case invoked >= 0 && string(jsontext.Field(x.h.Value(invoked), "future")) == "true":
		d.Shape = Future
	case slices.ContainsFunc(x.all, func(other checker.Anomaly) bool { return other.Kind == "early-progress" }):
		return Damage{}
	}
	return d
}
