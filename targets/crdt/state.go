package crdt

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

type (
	dot    = kit.Dot    // name of an update: the N-th of a replica
	vector = kit.Vector // version vector: the updates that a replica knows
)

// item is the part of the state that one update added.
type item struct {
	dot
	Value json.RawMessage
	Time  uint64          // timestamp of a hybrid logical clock
	After json.RawMessage // for an element of a sequence: the element before it at the time of insertion
	Gone  bool            // tombstone: Value was an element of a sequence, and is deleted
}

// NeverChangedInMemory implements reload.Immutable.
func (item) NeverChangedInMemory() {}

// state is the state of an object of any type: a dot store with its causal context. It
// has the items that no known update has superseded, and the known updates. States form a
// lattice, and merge computes the join. The order and number of merges therefore do not
// matter.
type state struct {
	Items map[node.ID][]item // items by the replica whose update added them, in the order of these updates
	Known vector

	byValue map[string][]item // index of Items; nil until withValue needs it
}

// delta is the difference between an older and a newer state of a replica. Before and
// Known are the version vectors of these states. The difference has two parts:
//
//   - Items: items that only the newer state has
//   - Gone: items that only the older state has. Each is given by its dot, the name of the
//     update that added it.
//
// A receiver must know all updates in Before. The delta from an empty Before is the whole
// state.
type delta struct {
	Items         []item // sorted by the replicas that added them, and then in the order of their updates
	Gone          []dot
	Before, Known vector
}

// find returns the index of the item that update d added, or the index at which it would
// be inserted. The items must be sorted by replica, and then in the order of its updates.
func find(items []item, d dot) (int, bool) {
	return slices.BinarySearchFunc(items, d, func(i item, d dot) int { return cmp.Or(cmp.Compare(i.By, d.By), cmp.Compare(i.N, d.N)) })
}

// after returns the items that were added by updates outside of the version vector v. For
// an empty v these are all items. They are sorted by replica, and then in the order of
// its updates.
func (s *state) after(v vector) (all []item) {
	for _, by := range slices.Sorted(maps.Keys(s.Items)) {
		first, _ := find(s.Items[by], dot{By: by, N: v.Last(by) + 1})
		all = append(all, s.Items[by][first:]...)
	}
	return all
}

// withValue returns the items with the given value, in the same order as after.
func (s *state) withValue(value json.RawMessage) []item {
	if s.byValue == nil {
		s.byValue = map[string][]item{}
		for _, i := range s.after(nil) {
			s.index(i)
		}
	}
	return slices.Clone(s.byValue[string(value)])
}

// index adds i to s.byValue.
func (s *state) index(i item) {
	same := s.byValue[string(i.Value)]
	at, _ := find(same, i.dot)
	s.byValue[string(i.Value)] = slices.Insert(same, at, i)
}

// add adds i. As on disk, it replaces an item with the same dot. Only a replica with a planted bug
// has one, and copies of it would multiply with each merge.
func (s *state) add(i item) {
	at, had := find(s.Items[i.By], i.dot)
	if had {
		s.remove(i.dot, at)
	}
	s.Items[i.By] = slices.Insert(s.Items[i.By], at, i)
	if s.byValue != nil {
		s.index(i)
	}
}

// remove removes the item that update d added. It has the index at among those of its replica.
func (s *state) remove(d dot, at int) {
	if value := string(s.Items[d.By][at].Value); s.byValue != nil {
		s.byValue[value] = slices.DeleteFunc(s.byValue[value], func(i item) bool { return i.dot == d })
	}
	s.Items[d.By] = slices.Delete(s.Items[d.By], at, at+1)
}

// merge adds d to the state. It returns the items that were added, and the dots of those
// that were removed. A dot is the name of the update that added an item. The cost depends
// on the size of d, not on that of the state.
func (s *state) merge(d delta) (put []item, gone []dot) {
	superseded := slices.Clone(d.Gone)
	for _, i := range s.after(d.Before) {
		if _, there := find(d.Items, i.dot); !there && d.Known.Has(i.dot) {
			superseded = append(superseded, i.dot)
		}
	}
	for _, g := range superseded {
		if at, had := find(s.Items[g.By], g); had {
			s.remove(g, at)
			gone = append(gone, g)
		}
	}
	for _, i := range d.Items {
		if !s.Known.Has(i.dot) { // then no later item of this replica is known either
			s.add(i)
			put = append(put, i)
		}
	}
	s.Known = s.Known.With(d.Known...)
	return put, gone
}
