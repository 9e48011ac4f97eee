// Package twice finds writes that took effect twice, and versions that were issued for two
// values. The versions that answers name can prove both. So can the elements of a set or
// list.
package twice

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Answer is a successful call that returned a value together with its version.
type Answer struct {
	Key     int // number that the history gives to the key: see History.KeyID
	Op      int // index of the call's completion
	Write   bool
	Version int64
	Value   string
}

// Answers collects the answers to clients. The zero value is empty.
type Answers struct {
	all  []Answer
	last []int // for each key: 1 + the index of its last answer; 0 if it has none
}

// Add adds an answer, unless it repeats the previous one of its key. So it keeps only
// about one for each write.
func (s *Answers) Add(a Answer) {
	k := a.Key + 1
	for k >= len(s.last) {
		s.last = append(s.last, 0)
	}
	if n := s.last[k]; n > 0 && !a.Write && s.all[n-1].Version == a.Version && s.all[n-1].Value == a.Value {
		return
	}
	s.all = append(s.all, a)
	s.last[k] = len(s.all)
}

// object identifies a value of a key.
type object struct {
	key   int
	value string
}

// Check reports versions that were issued for two values as id-reused, and writes that
// created two versions as applied-twice. name returns the name of a key. The argument of a
// write is its value, or an array with the value at the given place; with a negative place,
// the value can be anywhere in it. Check must be called once, after all answers were added.
//
// A write was applied twice if its value has a version, another value the next one, and
// the first value a later one. There must be only one call that can have written the
// value. The initial value does not count, since no call wrote it.
func (s *Answers) Check(f *checker.Findings, h histories.History, name func(key int) string, place int) {
	all := s.all
	defer func() { f.Key = "" }()
	slices.SortFunc(all, func(a, b Answer) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Version, b.Version), cmp.Compare(a.Op, b.Op))
	})
	var writes map[string]int
	first := map[object]Answer{} // for each value: the first answer with its lowest version
	var last Answer              // with the previous version of the key that has one value only
	for from, to := 0, 0; from < len(all); from = to {
		a := all[from]
		same := true
		for to = from; to < len(all) && all[to].Key == a.Key && all[to].Version == a.Version; to++ {
			if b := all[to]; b.Value != a.Value && same {
				same = false
				f.Key = name(a.Key)
				f.Addf("id-reused", []int{a.Op, b.Op}, "op %d shows version %d as %s, but op %d shows it as %s: it was issued twice",
					a.Op, a.Version, a.Value, b.Op, b.Value)
			}
			if all[to].Write {
				a.Write = true
			}
		}
		if !same {
			continue
		}
		lowest := from == 0 || all[from-1].Key != a.Key
		v := object{a.Key, a.Value}
		switch before, again := first[v]; {
		case !again && (!lowest || a.Write):
			first[v] = a
		case again && last.Value != a.Value:
			if writes == nil {
				writes = writesOf(h, place)
			}
			if writes[a.Value] == 1 {
				f.Key = name(a.Key)
				f.Addf("applied-twice", []int{before.Op, last.Op, a.Op}, "op %d shows %s as version %d, op %d shows %s as version %d, and op %d shows %[2]s again as version %[8]d, although one call wrote it",
					before.Op, a.Value, before.Version, last.Op, last.Value, last.Version, a.Op, a.Version)
			}
		}
		last = a
	}
}

// writesOf counts the calls that can have written each value, of any outcome and any key.
// The place of the value in their arguments is as for Check.
func writesOf(h histories.History, place int) map[string]int {
	count := map[string]int{}
	for c := range h.Spans() {
		if h.F(c.Begin) == "read" {
			continue
		}
		raw := h.Value(c.Begin)
		count[jsontext.Text(raw)]++
		n := 0
		jsontext.Elements(raw, func(e []byte) {
			if place < 0 || n == place {
				count[jsontext.Text(e)]++
			}
			n++
		})
	}
	return count
}
