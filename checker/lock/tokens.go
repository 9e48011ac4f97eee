package lock

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// grant is the rank of a token, or a term, with the completion that carried it. The zero grant is none.
type grant struct {
	token int64
	op    int
	ok    bool
}

// raise replaces g unless its token is greater.
func (g *grant) raise(token int64, op int) {
	if !g.ok || token >= g.token {
		*g = grant{token, op, true}
	}
}

// tokens are the greatest tokens that a lock has granted, and that its resource has accepted.
type tokens struct{ granted, accepted grant }

type grantID struct {
	key   int
	token int64
}

// tokenIn returns the token in 7 or {"token":7}, or nil if that is no number.
func tokenIn(value []byte) []byte {
	if field := jsontext.Field(value, "token"); field != nil {
		value = field
	}
	if !jsontext.IsNumber(value) {
		return nil
	}
	return value
}

// ranking has the distinct tokens of a history in ascending order. The checker compares their ranks,
// since a token may have a fraction, or more than 64 bits.
type ranking [][]byte

func rankingOf(h histories.History) (r ranking) {
	for i := range h.Len() {
		if t := tokenIn(h.Value(i)); t != nil && h.Process(i).Client() {
			r = append(r, t)
		}
	}
	slices.SortFunc(r, jsontext.CompareNumbers)
	return slices.CompactFunc(r, func(a, b []byte) bool { return jsontext.CompareNumbers(a, b) == 0 })
}

// of returns the rank of the token in the value of a client's op. ok is false if it has none.
func (r ranking) of(value []byte) (rank int64, ok bool) {
	t := tokenIn(value)
	if t == nil {
		return 0, false
	}
	i, _ := slices.BinarySearchFunc(r, t, jsontext.CompareNumbers)
	return int64(i), true
}

// grant judges the token of the successful acquire that op i completes.
func (s *sweep) grant(l *lock, o *owner, i int) error {
	t, ok := s.ranks.of(s.h.Value(i))
	if !ok {
		return s.noToken(i)
	}
	id, floor := grantID{s.h.KeyID(i), t}, s.floors[s.h.Process(i)].granted
	// A holder that enters again may keep its token. In a semaphore, others may have got
	// greater ones since.
	again := s.Reentrant && o.possible > 0 && o.last.ok && o.last.token == t
	if other, used := s.granted[id]; used && !again {
		s.reportf("token-reused", i, s.grants(o, other, i), "op %d acquired the lock with token %s, which op %d had got too", i, s.ranks[t], other)
	}
	if floor.ok && (!again && t <= floor.token || s.Permits == 1 && t < floor.token) {
		s.reportf("token-not-monotonic", i, s.grants(o, floor.op, i), "op %d acquired the lock with token %s, after op %d had got token %s", i, s.ranks[t], floor.op, s.ranks[floor.token])
	}
	s.granted[id], o.last = i, grant{t, i, true}
	l.greatest.granted.raise(t, i)
	return nil
}

// grants returns two acquires, with the ops that show how the first hold ended. o is the owner
// of the second.
func (s *sweep) grants(o *owner, first, second int) []int {
	ops := []int{first, second}
	if release, ok := s.released[first]; ok {
		ops = append(ops, release)
	}
	if s.Reentrant && s.h.Process(first) == s.h.Process(second) { // the second must not look like a reentry
		ops = append(ops, o.last.op)
		if o.freed > first {
			ops = append(ops, o.freed)
		}
	}
	slices.Sort(ops)
	return slices.Compact(ops)
}

// access judges a successful operation on the protected resource: a write, or any other
// operation with {"token":…}. The token is in op i or in its invocation.
func (s *sweep) access(l *lock, i int) error {
	for _, op := range []int{i, s.h.Pair(i)} {
		if op < 0 || s.h.F(i) != "write" && jsontext.Field(s.h.Value(op), "token") == nil {
			continue
		}
		t, ok := s.ranks.of(s.h.Value(op))
		if !ok {
			if !jsontext.Null(jsontext.Field(s.h.Value(op), "token")) {
				s.Skipped("the tokens of " + s.h.F(i) + " that are no numbers")
			}
			continue
		}
		if floor := s.floors[s.h.Process(i)].accepted; floor.ok && t < floor.token {
			s.reportf("stale-token-accepted", i, []int{floor.op, i}, "the resource accepted op %d with token %s, after it had accepted op %d with token %s", i, s.ranks[t], floor.op, s.ranks[floor.token])
		}
		s.accepted++
		l.greatest.accepted.raise(t, i)
		return nil
	}
	if s.h.F(i) == "write" {
		return s.noToken(i)
	}
	return nil
}

func (s *sweep) noToken(i int) error {
	return fmt.Errorf(`op %d (%s): the value is %.80s: want a number as the fencing token, such as 7 or {"token":7}`, i, s.h.F(i), jsontext.Text(s.h.Value(i)))
}
