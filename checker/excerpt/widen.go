package excerpt

import (
	"slices"

	"github.com/torture-harness/torture/histories"
)

const (
	addedMax   = 8192    // calls that are added to those of an anomaly, at most
	scannedMax = 1 << 17 // ops on either side of an anomaly's last op among which these calls are sought
)

// widen adds calls to those of the anomaly until they show it, and returns the history that
// reduce leaves of them. It tries the calls of the anomaly's keys before all calls, earlier
// calls before later ones, and near calls before distant ones.
func (s *search) widen() (_ histories.History, found bool) {
	last := 0
	for _, i := range s.named {
		last = max(last, i, s.h.Pair(i))
	}
	var tried [][]int
	for _, related := range []func(int) bool{s.sharesKey(), func(int) bool { return true }} {
		if s.spent() {
			break
		}
		before, after := s.near(last, -1, related), s.near(last+1, +1, related)
		var candidates [][]int
		for n := 16; n < len(before); n *= 8 {
			candidates = append(candidates, before[:n])
		}
		for _, added := range append(candidates, before, slices.Concat(before, after)) {
			added = slices.Sorted(slices.Values(added))
			if len(added) == 0 || s.spent() || slices.ContainsFunc(tried, func(t []int) bool { return slices.Equal(t, added) }) {
				continue
			}
			tried = append(tried, added)
			if h, shown := s.try(added); shown == sameReason {
				return s.reduce(h, added), true
			}
		}
	}
	return histories.History{}, false
}

// spent reports whether the search must end.
func (s *search) spent() bool { return s.left <= 0 || s.ctx.Err() != nil }

// near returns the related calls that begin at op from, or before it if step is -1, or after
// it if step is +1. The nearest comes first. The anomaly's own calls are left out.
func (s *search) near(from, step int, related func(int) bool) (calls []int) {
	for i, n := from, 0; i >= 0 && i < s.h.Len(); i, n = i+step, n+1 {
		if len(calls) == addedMax || n == scannedMax {
			s.partial = true
			break
		}
		s.left--
		absent := s.h.Process(i) == histories.World && s.h.F(i) == "" // see ReadOptions.Bare
		if _, named := slices.BinarySearch(s.named, i); !named && !absent && s.callOf(i) == i && related(i) {
			calls = append(calls, i)
		}
	}
	return calls
}

// sharesKey returns a function that reports whether a client's call has a key of one of the
// anomaly's calls. The keys of a transaction are those of its micro-operations.
func (s *search) sharesKey() func(call int) bool {
	var mops []histories.Mop
	anyKey := func(i int, is func(key []byte) bool) bool {
		if s.h.F(i) == "txn" && s.h.KeyID(i) < 0 {
			var ok bool
			if mops, ok = s.h.AppendMops(mops[:0], i); ok {
				return slices.ContainsFunc(mops, func(m histories.Mop) bool { return is(m.Key) })
			}
		}
		return is(s.h.Key(i))
	}
	keys := map[string]bool{}
	for _, i := range s.named {
		anyKey(i, func(key []byte) bool { keys[string(key)] = true; return false })
	}
	return func(i int) bool {
		return s.h.Process(i).Client() && anyKey(i, func(key []byte) bool { return keys[string(key)] })
	}
}

// reduce returns h, the excerpt with the added calls, without as many of them as possible. It
// removes ever shorter runs of calls, as in Zeller and Hildebrandt's delta debugging. Unless
// the work runs out, the result needs each of its added calls.
func (s *search) reduce(h histories.History, added []int) histories.History {
	for size := (len(added) + 1) / 2; len(added) > 0; size = (size + 1) / 2 {
		removed := false
		for end := len(added); end > 0; end -= size { // from the end, since later calls depend on earlier ones
			if s.spent() {
				return h
			}
			rest := slices.Concat(added[:max(0, end-size)], added[end:])
			if shorter, shown := s.try(rest); shown == sameReason {
				h, added, removed = shorter, rest, true
			}
		}
		if size == 1 && !removed {
			break
		}
	}
	return h
}
