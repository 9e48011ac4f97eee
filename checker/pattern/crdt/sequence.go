package crdt

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A sequence is the replicated growable array of Roh, Jeon, Kim and Lee, "Replicated abstract
// data types", 2011. Each element is inserted after another one or at the front. If several are
// inserted after the same element, the one with the greatest timestamp comes first, followed by
// all that was inserted after it.
//
// An element may arrive at a replica before the element that it was inserted after. The checker
// then accepts a read with or without it.
type sequence struct {
	ids         number.Dictionary
	elements    []item // by the number of the element's id
	deletes     []*update
	live        int          // number of elements that the replayed updates inserted and did not delete
	liveCertain int          // like live, but without uncertain elements
	seen        number.Marks // scratch space for the elements of one read
}

// An item is an element of a sequence. To judge a read, the checker applies the updates
// that the read had seen. The fields inserted and deletes describe the element after
// that.
type item struct {
	insert    *update   // the operation that inserted it, or nil
	deleted   []*update // its deletes with known dots
	after     int32     // number of the element after which it was inserted, or -1 at the front
	position  int       // place in the order of all elements, from 1, or 0 if unknown
	uncertain bool      // some of its updates have unknown fields, so that reads may or may not return it
	inserted  bool
	deletes   int
}

// live reports whether the element is in the sequence after the updates that the checker
// has applied to judge a read.
func (e *item) live() bool { return e.inserted && e.deletes == 0 }

func (s *sequence) supports(f string) bool { return f == "insert" || f == "delete" }

// number returns the number by which the checker refers to an element, given the
// element's id. A new id gets the next number.
func (s *sequence) number(value []byte) int32 {
	return numberOf(&s.ids, &s.elements, value, item{after: -1})
}

func (s *sequence) update(u *update, value json.RawMessage) error {
	if u.f == "delete" {
		if jsontext.Null(value) {
			return errors.New("want the id of an element")
		}
		u.element = s.number(value)
		s.deletes = append(s.deletes, u)
		return nil
	}
	id := jsontext.Field(value, "id")
	if jsontext.Null(id) {
		return errors.New("want an object with id, and after unless it is the first element")
	}
	u.element = s.number(id)
	after := int32(-1)
	if raw := jsontext.Field(value, "after"); !jsontext.Null(raw) {
		after = s.number(raw)
	}
	e := &s.elements[u.element]
	if e.insert != nil {
		return fmt.Errorf("op %d inserted this id before: ids must be unique", e.insert.begin)
	}
	e.insert, e.after = u, after
	return nil
}

func (s *sequence) read(r *read) error { return r.list(s.number) }

func (s *sequence) include(u *update) { s.change(u, 1) }
func (s *sequence) exclude(u *update) { s.change(u, -1) }

// change applies the update u to the sequence if by is 1, and takes it back if by is -1.
// In this way, the checker computes what each read should have returned.
func (s *sequence) change(u *update, by int) {
	e := &s.elements[u.element]
	before := e.live()
	if u.f == "insert" {
		e.inserted = by > 0
	} else {
		e.deletes += by
		by = -by // a delete makes the sequence shorter
	}
	if e.live() == before {
		return
	}
	s.live += by
	if !e.uncertain {
		s.liveCertain += by
	}
}

// prepare computes the position of each element from the timestamps of all inserts. The
// position stays 0 if the history lacks a detail of the insert, such as the timestamp. It
// also stays 0 if the element was inserted after one whose position is 0.
func (s *sequence) prepare([]log) {
	for _, u := range s.deletes {
		e := &s.elements[u.element]
		if u.replayable {
			e.deleted = append(e.deleted, u)
		} else {
			e.uncertain = true
		}
	}
	followers := make([][]int32, len(s.elements)+1) // by element; the last entry is the front
	for id, e := range s.elements {
		switch {
		case e.insert == nil:
		case !e.insert.replayable:
			s.elements[id].uncertain = true
		default:
			i := e.after
			if i < 0 {
				i = int32(len(s.elements))
			}
			followers[i] = append(followers[i], int32(id))
		}
	}
	next := []int32{int32(len(s.elements))}
	for position := 0; len(next) > 0; position++ {
		id := next[len(next)-1]
		next = next[:len(next)-1]
		if position > 0 {
			s.elements[id].position = position
		}
		slices.SortFunc(followers[id], func(a, b int32) int { return s.elements[a].insert.ts.Compare(s.elements[b].insert.ts) })
		next = append(next, followers[id]...) // so that the one with the greatest timestamp is next
	}
}

func (s *sequence) compare(f *checker.Findings, r *read, incomplete bool) {
	want := s.live
	if incomplete {
		want = s.liveCertain
	}
	s.seen.Empty(len(s.elements))
	last := int32(-1)
	for _, id := range r.ids {
		e := &s.elements[id]
		switch maybe := incomplete && e.uncertain; {
		case s.seen.Has(id):
			f.Addf("wrong-value", []int{r.end}, "%s read %s twice in op %d", r.node, s.ids.Texts[id], r.end)
			return
		case !maybe && !e.live():
			s.reportExtra(f, r, id)
			return
		case !maybe:
			want--
		}
		s.seen.Set(id)
		if e.position == 0 {
			continue
		}
		if last >= 0 && e.position < s.elements[last].position {
			f.With(s.misordered(last, id)).Addf("wrong-value", []int{r.end}, "%s read %s before %s in op %d, but by their timestamps %[3]s comes first",
				r.node, s.ids.Texts[last], s.ids.Texts[id], r.end)
			return
		}
		last = id
	}
	if want == 0 {
		return
	}
	for id := range s.elements {
		if e := &s.elements[id]; e.live() && !s.seen.Has(int32(id)) && !(incomplete && e.uncertain) && s.anchored(e) {
			f.Addf("wrong-value", []int{e.insert.end, r.end}, "%s did not read %s in op %d, but it had received the insert (op %d) and no delete",
				r.node, s.ids.Texts[id], r.end, e.insert.end)
			return
		}
	}
}

// reportExtra reports the anomaly wrong-value for an element that r returned, although
// the updates that r includes do not leave it in the sequence.
func (s *sequence) reportExtra(f *checker.Findings, r *read, id int32) {
	for _, u := range s.elements[id].deleted {
		if r.shows(int(u.dot.Replica)) >= u.dot.N {
			f.Addf("wrong-value", []int{u.end, r.end}, "%s read %s in op %d, but it had received the delete (op %d)", r.node, s.ids.Texts[id], r.end, u.end)
			return
		}
	}
	f.Addf("wrong-value", []int{r.end}, "%s read %s in op %d, but it had received no insert of it", r.node, s.ids.Texts[id], r.end)
}

// anchored reports whether a replica could place the element e. For that, it must have
// received the element after which e was inserted, the one after which that was inserted,
// and so on. Only the updates count that the checker has applied to judge a read.
func (s *sequence) anchored(e *item) bool {
	for e.position > 0 && e.after >= 0 {
		if e = &s.elements[e.after]; !e.inserted {
			return false
		}
	}
	return e.position > 0
}

// judgeUpdates reports inserts whose timestamps are too low. Deletes have none.
func (s *sequence) judgeUpdates(f *checker.Findings, logs []log) {
	inserts := make([]log, len(logs))
	for replica, log := range logs {
		inserts[replica] = slices.DeleteFunc(slices.Clone(log), func(u *update) bool { return u.f == "delete" })
	}
	checkClocks(f, inserts, nil)
}

// judge reports reads with an element twice, in the wrong order, or never inserted. Final reads
// must also have every element that was inserted and not deleted.
func (s *sequence) judge(f *checker.Findings, x *object) {
	x.checkTimestamps(f)
	deleted := make([]*update, len(s.elements)) // by element: an acknowledged delete, or else any
	for _, u := range s.deletes {
		if d := deleted[u.element]; d == nil || u.doneAt() < d.doneAt() {
			deleted[u.element] = u
		}
	}
	for _, r := range x.reads {
		s.seen.Empty(len(s.elements))
		for _, id := range r.ids {
			e := &s.elements[id]
			if s.seen.Has(id) {
				f.Addf("duplicate", []int{r.end}, "%s read %s twice in op %d", r.node, s.ids.Texts[id], r.end)
				if e.insert != nil && e.insert.begin < r.end {
					f.Addf("applied-twice", []int{e.insert.begin, r.end}, "%s read %s twice in op %d, but op %d inserted it once", r.node, s.ids.Texts[id], r.end, e.insert.begin)
				}
			}
			s.seen.Set(id)
			if e.insert == nil || e.insert.begin > r.end {
				f.Addf("unexpected", []int{r.end}, "%s read %s in op %d, but no client had inserted it", r.node, s.ids.Texts[id], r.end)
			}
			if d := deleted[id]; r.final && d != nil && d.doneAt() < x.end.From {
				f.With(fact.AtEnd.Holds()).
					Addf("resurrected", []int{d.end, r.end}, "%s still read %s at the end (op %d), but op %d had deleted it", r.node, s.ids.Texts[id], r.end, d.end)
			}
		}
		if r.final {
			s.checkLost(f, x, r, deleted)
		}
		s.checkPlacement(f, r)
	}
	s.checkOrder(f, x)
}

// checkLost reports the anomaly lost-add for elements that the final read r lacks,
// although they were inserted and not deleted. An element may be missing if it was
// inserted after another one that may never have arrived. The argument deleted has a
// delete of each element, or nil. The caller has marked the elements of r in s.seen.
func (s *sequence) checkLost(f *checker.Findings, x *object, r *read, deleted []*update) {
	arrived := make([]bool, len(s.elements)) // by element: it and all that it was inserted after are certain to have arrived
	for _, u := range x.updates {
		if u.f == "delete" {
			continue
		}
		id, after := u.element, s.elements[u.element].after
		has := s.seen.Has(id)
		arrived[id] = has || u.doneAt() < x.end.From && (after < 0 || arrived[after])
		if arrived[id] && !has && deleted[id] == nil {
			f.With(fact.AtEnd.Holds()).
				Addf("lost-add", []int{u.end, r.end}, "%s did not read %s at the end (op %d), but op %d had inserted it", r.node, s.ids.Texts[id], r.end, u.end)
		}
	}
}

// checkPlacement reports an element that r returned before the one that it was inserted after.
func (s *sequence) checkPlacement(f *checker.Findings, r *read) {
	s.seen.Empty(len(s.elements))
	for _, id := range slices.Backward(r.ids) {
		if after := s.elements[id].after; after >= 0 && s.seen.Has(after) {
			u := s.elements[id].insert
			f.With(s.misordered(id, after)).
				Addf("misplaced", records.Compact([]int{u.begin, r.end}), "%s read %s before %s in op %d, but op %d inserted %[2]s after %[3]s",
					r.node, s.ids.Texts[id], s.ids.Texts[after], r.end, u.begin)
			return
		}
		s.seen.Set(id)
	}
}
