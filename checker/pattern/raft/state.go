package raft

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// replayed is the state after each entry of the applied log, as far as records list the
// effects of all entries up to there.
type replayed struct {
	last uint64                // the state after later entries is unknown
	keys map[string][]assigned // for each key, its changes in the order of the log
}

// assigned is a change of a register or list by log entry idx.
type assigned struct {
	idx    uint64
	append bool
	value  string
}

// value is the expected value under a key: the changes by which it came about.
type value struct {
	changes []assigned
	set     bool // without changes, the value is an empty list
}

// replay returns the states that the first execution of each entry led to. The log begins
// with entry 1, or with entry 2 if the nodes start from a snapshot.
func (r *check) replay() *replayed {
	s := &replayed{keys: map[string][]assigned{}}
	if _, known := r.applied[1]; !known {
		s.last = 1
	}
	for ; r.applied[s.last+1].does != 0; s.last++ {
		idx := s.last + 1
		jsontext.Elements(r.effectsOf(r.applied[idx].by-1), func(does []byte) {
			part, _ := jsontext.Parts(does)
			key := string(part[1])
			s.keys[key] = append(s.keys[key], assigned{idx, string(part[0]) == `"append"`, string(part[2])})
		})
	}
	return s
}

// read returns what a read of a key must return after entry idx. known is false if that is
// unknown, or if f is no read of a single key.
func (s *replayed) read(f string, key []byte, idx uint64) (want value, known bool) {
	if f != "read" || idx > s.last {
		return value{}, false
	}
	if jsontext.Null(key) {
		key = []byte("null")
	}
	all := s.keys[string(key)]
	n, _ := slices.BinarySearchFunc(all, idx+1, func(a assigned, idx uint64) int {
		if a.idx < idx {
			return -1
		}
		return 1
	})
	return value{all[:n], string(key) == "null"}, true
}

// same reports whether a read of a key must return the same after two entries. An answer
// from the earlier state is then as good as one from the later. If one of the two is
// unknown, the result is false.
func (s *replayed) same(f string, key []byte, idx, later uint64) bool {
	a, known := s.read(f, key, idx)
	b, both := s.read(f, key, later)
	return known && both && a.String() == b.String()
}

// matches reports whether a read returned this value.
func (v value) matches(got []byte) bool {
	if n := len(v.changes); n == 0 {
		return jsontext.Null(got) || v.set && string(got) == "[]"
	} else if last := v.changes[n-1]; !last.append {
		return string(got) == last.value || sameJSON(got, []byte(last.value))
	}
	i, same := 0, true
	array := jsontext.Elements(got, func(e []byte) {
		same = same && i < len(v.changes) && string(e) == v.changes[i].value
		i++
	})
	return array && same && i == len(v.changes) || sameJSON(got, []byte(v.String()))
}

func (v value) String() string {
	switch n := len(v.changes); {
	case n == 0 && v.set:
		return "[]"
	case n == 0:
		return "null"
	case !v.changes[n-1].append:
		return v.changes[n-1].value
	}
	var all []string
	for _, c := range v.changes {
		all = append(all, c.value)
	}
	return "[" + strings.Join(all, ",") + "]"
}
