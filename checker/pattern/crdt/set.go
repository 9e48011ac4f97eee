package crdt

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A set is a g-set or an or-set. In an or-set, a remove cancels only the adds that its node had
// seen. So if an add and a remove are concurrent, the add wins.
type set struct {
	removes     bool // it is an or-set
	ids         number.Dictionary
	elements    []element // by the number of the element
	updates     []*update
	adds        map[causal.Dot]*add // by dot: adds with all fields
	live        int                 // number of elements that the replayed updates leave in the set
	liveCertain int                 // like live, but without uncertain elements
}

// An element is one element of a set, with the operations on it.
type element struct {
	uncertain bool      // some of its updates have unknown fields, so that reads may or may not return it
	updates   []*update // its updates with all fields, in the order of their invocations
	adds      int       // number of replayed adds that no replayed remove cancels
}

// An add is one add operation on a set.
type add struct {
	element int32 // number of the element
	in      bool  // it is one of the replayed updates
	removes int   // number of replayed removes that cancel it
	begun   int   // invocation of the first remove that cancels it, or histories.Never
}

func (s *set) supports(f string) bool { return f == "add" || s.removes && f == "remove" }

// number returns the number by which the checker refers to an element. A new element gets
// the next number.
func (s *set) number(value []byte) int32 {
	return numberOf(&s.ids, &s.elements, value, element{})
}

func (s *set) update(u *update, value json.RawMessage) error {
	u.element = s.number(value)
	u.replayable = u.replayable && (u.f == "add" || u.observed != nil)
	s.updates = append(s.updates, u)
	return nil
}

func (s *set) read(r *read) error { return r.sortedList(s.number) }

func (s *set) include(u *update) { s.change(u, 1) }
func (s *set) exclude(u *update) { s.change(u, -1) }

// change applies the update u to the set if by is 1, and takes it back if by is -1. In
// this way, the checker computes what each read should have returned.
func (s *set) change(u *update, by int) {
	if u.f == "add" {
		a := s.adds[u.dot]
		a.in = by > 0
		if a.removes == 0 {
			s.count(a.element, by)
		}
		return
	}
	for _, d := range u.observed {
		a := s.adds[d]
		if a == nil {
			continue
		}
		before := a.removes
		a.removes += by
		if a.in && (before == 0) != (a.removes == 0) {
			s.count(a.element, -by)
		}
	}
}

// prepare groups the updates by element, before change is first called. It leaves out
// updates for which the history lacks a detail, such as the adds that a remove cancels.
// Their elements are marked as uncertain.
func (s *set) prepare([]log) {
	s.adds = map[causal.Dot]*add{}
	for _, u := range s.updates {
		if !u.replayable {
			s.elements[u.element].uncertain = true
			continue
		}
		s.elements[u.element].updates = append(s.elements[u.element].updates, u)
		if u.f == "add" {
			s.adds[u.dot] = &add{element: u.element, begun: histories.Never}
		}
	}
	for _, u := range s.updates {
		for _, d := range u.observed {
			if a := s.adds[d]; a != nil && u.replayable {
				a.begun = min(a.begun, u.begin)
			}
		}
	}
}

// judgeUpdates reports the anomaly remove-ignored for a remove that does not cancel an add of
// the element, although its node had shown before that it knew the add. The node may have
// learnt of another remove that cancels the add.
func (s *set) judgeUpdates(f *checker.Findings, _ []log) {
	for _, e := range s.elements {
		if e.uncertain {
			continue
		}
		var adds []*update // no remove cancels them before the end of the latest remove
		begun := 0
		for _, u := range slices.SortedFunc(slices.Values(e.updates), func(a, b *update) int { return cmp.Compare(a.end, b.end) }) {
			if u.shown == nil {
				continue
			}
			for ; begun < len(e.updates) && e.updates[begun].begin < u.end; begun++ {
				if e.updates[begun].f == "add" {
					adds = append(adds, e.updates[begun])
				}
			}
			adds = slices.DeleteFunc(adds, func(a *update) bool { return s.adds[a.dot].begun <= u.end })
			i := slices.IndexFunc(adds, func(a *update) bool { return a.dot.N <= u.shown[a.dot.Replica] })
			if i >= 0 {
				f.Addf("remove-ignored", []int{adds[i].end, u.end}, "%s removed %s in op %d, but not the one that op %d had added, although it knew that update",
					u.node, s.ids.Texts[u.element], u.end, adds[i].end)
			}
		}
	}
}

// count adds by, which is 1 or -1, to the number of adds that put an element into the set
// and that no remove cancels. The element is in the set while that number is not 0.
func (s *set) count(id int32, by int) {
	e := &s.elements[id]
	before := e.adds > 0
	e.adds += by
	if now := e.adds > 0; now != before {
		s.live += by
		if !e.uncertain {
			s.liveCertain += by
		}
	}
}

func (s *set) compare(f *checker.Findings, r *read, incomplete bool) {
	want := s.live
	if incomplete {
		want = s.liveCertain
	}
	for _, id := range r.ids {
		e := s.elements[id]
		if incomplete && e.uncertain {
			continue
		}
		if e.adds == 0 {
			s.reportExtra(f, r, id)
			return
		}
		want--
	}
	if want == 0 {
		return
	}
	for id, e := range s.elements {
		if _, has := slices.BinarySearch(r.ids, int32(id)); !has && e.adds > 0 && !(incomplete && e.uncertain) {
			i := slices.IndexFunc(e.updates, func(u *update) bool { a := s.adds[u.dot]; return u.f == "add" && a.in && a.removes == 0 })
			u := e.updates[i]
			f.Addf("wrong-value", []int{u.end, r.end}, "%s did not read %s in op %d, but it had received an add (op %d) that no remove had seen",
				r.node, s.ids.Texts[id], r.end, u.end)
			return
		}
	}
}

// reportExtra reports the anomaly wrong-value for an element that r returned, although
// the updates that r includes do not leave it in the set.
func (s *set) reportExtra(f *checker.Findings, r *read, id int32) {
	for _, u := range s.elements[id].updates {
		if u.f == "remove" && r.shows(int(u.dot.Replica)) >= u.dot.N {
			f.Addf("wrong-value", []int{u.end, r.end}, "%s read %s in op %d, but it had received a remove (op %d) and no other add",
				r.node, s.ids.Texts[id], r.end, u.end)
			return
		}
	}
	f.Addf("wrong-value", []int{r.end}, "%s read %s in op %d, but it had received no add of it", r.node, s.ids.Texts[id], r.end)
}

// An elementSummary sums up the operations on one element of a set. Its numbers are indices of
// ops.
type elementSummary struct {
	begun      int    // invocation of the first add, or histories.Never without one
	added      int    // completion of the last add; histories.Never if an outcome is unknown, -1 without adds
	removed    int    // completion of the last remove; histories.Never if an outcome is unknown, -1 without removes
	node       string // node of all adds, or empty if they were at several nodes
	kept, gone int    // an add after which the element must stay in the set, and a remove after which it must not, or -1
}

// summarize returns a summary of the operations on each element of the set. Some updates
// prove that the element must be in the set at the end, or must not be. Of these, only
// those count that were acknowledged before the op with index from.
func (s *set) summarize(from int) []elementSummary {
	all := make([]elementSummary, len(s.elements))
	for i := range all {
		all[i] = elementSummary{begun: histories.Never, added: -1, removed: -1, kept: -1, gone: -1}
	}
	for _, u := range s.updates {
		e := &all[u.element]
		switch {
		case u.f == "remove":
			e.removed = max(e.removed, u.doneAt())
			continue
		case e.begun == histories.Never:
			e.begun, e.node = u.begin, u.node
		case e.node != u.node:
			e.node = ""
		}
		e.added = max(e.added, u.doneAt())
	}
	for _, u := range s.updates {
		e := &all[u.element]
		switch {
		case !u.ok || u.end >= from:
		case u.f == "add" && u.begin > e.removed:
			e.kept = u.end
		case u.f == "remove" && u.begin > e.added && u.node == e.node:
			e.gone = u.end
		}
	}
	return all
}

// judge reports reads with an element that no client had added. A final read must have an
// element that was added after all removes had ended. It must not have an element that was
// removed after all adds had ended, if all took place at one node.
func (s *set) judge(f *checker.Findings, x *object) {
	all := s.summarize(x.end.From)
	kept := 0
	for _, e := range all {
		if e.kept >= 0 {
			kept++
		}
	}
	for _, r := range x.reads {
		if len(r.repeated) > 0 {
			f.Addf("duplicate", []int{r.end}, "%s read %s twice in op %d", r.node, s.ids.Texts[r.repeated[0]], r.end)
		}
		found := 0
		for _, id := range r.ids {
			e := all[id]
			if e.begun > r.end {
				f.Addf("unexpected", []int{r.end}, "%s read %s in op %d, but no client had added it", r.node, s.ids.Texts[id], r.end)
			}
			if e.kept >= 0 {
				found++
			}
			if r.final && e.gone >= 0 {
				f.With(fact.AtEnd.Holds()).
					Addf("remove-ignored", []int{e.gone, r.end}, "%s still read %s at the end (op %d), but op %d had removed it at the node of all its adds", r.node, s.ids.Texts[id], r.end, e.gone)
			}
		}
		if !r.final || found == kept {
			continue
		}
		for id, e := range all {
			if _, has := slices.BinarySearch(r.ids, int32(id)); !has && e.kept >= 0 {
				f.With(fact.AtEnd.Holds()).
					Addf("lost-add", []int{e.kept, r.end}, "%s did not read %s at the end (op %d), but op %d had added it", r.node, s.ids.Texts[id], r.end, e.kept)
			}
		}
	}
	if !s.removes {
		s.checkMonotonic(f, x)
	}
}

// checkMonotonic reports an element of a g-set that vanished at a node, without a crash of that
// node.
func (s *set) checkMonotonic(f *checker.Findings, x *object) {
	for _, reads := range x.readsByLife() {
		shown := map[int32]*read{}
		records.Successions(reads, func(r *read) {
			for _, id := range r.ids {
				if shown[id] == nil {
					shown[id] = r
				}
			}
		}, func(r *read) {
			found := 0
			for _, id := range r.ids {
				if shown[id] != nil {
					found++
				}
			}
			if found == len(shown) {
				return
			}
			for id := range s.elements {
				if _, has := slices.BinarySearch(r.ids, int32(id)); !has && shown[int32(id)] != nil {
					before := shown[int32(id)].end
					f.Addf("non-monotonic-read", []int{before, r.end}, "%s read %s in op %d, but not later, in op %d", r.node, s.ids.Texts[id], before, r.end)
					return
				}
			}
		})
	}
}
