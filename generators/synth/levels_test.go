package synth_test

import (
	"math/bits"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// A relation has, for each of at most 64 transactions, the set of its successors.
type relation [64]uint64

func union(all ...relation) (u relation) {
	for _, r := range all {
		for a := range r {
			u[a] |= r[a]
		}
	}
	return u
}

func (r relation) then(s relation) (both relation) {
	for a, set := range r {
		for ; set != 0; set &= set - 1 {
			both[a] |= s[bits.TrailingZeros64(set)]
		}
	}
	return both
}

func (r relation) closure() relation {
	for range 6 {
		r = union(r, r.then(r))
	}
	return r
}

func (r relation) irreflexive() bool {
	for a, set := range r {
		if set>>a&1 != 0 {
			return false
		}
	}
	return true
}

// dependencies are Adya's, where ww and rw lead to all later versions.
type dependencies struct {
	ww, wr, rw, session, realtime relation
	intermediate                  bool // a transaction has read a list that the writer went on to extend
}

// dependenciesOf fails the test if reads have no common order, or show a failed append.
func dependenciesOf(t *testing.T, h histories.History) (d dependencies) {
	type read struct {
		txn  int
		list []string
	}
	edge := func(r *relation, a, b int) {
		if a != b {
			r[a] |= 1 << b
		}
	}
	spans := slices.Collect(h.Spans())
	writers, reads := map[string]map[string]int{}, map[string][]read{}
	for i, s := range spans {
		for j, before := range spans[:i] {
			if before.Outcome == histories.OK && s.Outcome != histories.Fail && before.End < s.Begin {
				if edge(&d.realtime, j, i); h.Process(before.Begin) == h.Process(s.Begin) {
					edge(&d.session, j, i)
				}
			}
		}
		mops, _ := h.AppendMops(nil, s.End)
		for _, m := range mops {
			key := string(m.Key)
			if writers[key] == nil {
				writers[key] = map[string]int{}
			}
			if m.Kind == histories.AppendMop && s.Outcome != histories.Fail {
				writers[key][string(m.Value)] = i
			} else if m.Kind == histories.ReadMop && s.Outcome == histories.OK {
				reads[key] = append(reads[key], read{i, strings.FieldsFunc(string(m.Value), func(c rune) bool { return c < '0' || c > '9' })})
			}
		}
	}
	for key, all := range reads {
		writer := writers[key]
		order := slices.MaxFunc(all, func(a, b read) int { return len(a.list) - len(b.list) }).list
		for i, e := range order {
			if _, ok := writer[e]; !ok {
				t.Fatalf("key %s: %s was read, but not appended", key, e)
			}
			for later, w := range writer {
				if !slices.Contains(order[:i], later) {
					edge(&d.ww, writer[e], w)
				}
			}
		}
		for _, r := range all {
			if !slices.Equal(r.list, order[:len(r.list)]) {
				t.Fatalf("key %s: %v is no prefix of %v", key, r.list, order)
			}
			for e, w := range writer {
				if slices.Contains(r.list, e) {
					edge(&d.wr, w, r.txn)
				} else {
					edge(&d.rw, r.txn, w)
					d.intermediate = d.intermediate || w != r.txn && len(r.list) > 0 && writer[r.list[len(r.list)-1]] == w
				}
			}
		}
	}
	return d
}

// satisfy reports whether the dependencies are those of the model, by the characterisations
// of Cerone, Gotsman and Yang, "Algebraic laws for weak consistency".
func (d dependencies) satisfy(model string) bool {
	seen := d.wr
	if rest, ok := strings.CutPrefix(model, "strong-session-"); ok {
		model, seen = rest, union(seen, d.session)
	} else if prefix, rest, _ := strings.Cut(model, "-"); prefix == "strong" || prefix == "strict" {
		model, seen = rest, union(seen, d.realtime)
	}
	before := union(seen, d.ww)
	if model == "read-uncommitted" {
		return d.ww.closure().irreflexive()
	}
	return !d.intermediate && before.closure().irreflexive() && map[string]relation{
		"read-committed":              {},
		"read-atomic":                 seen.then(d.rw),
		"causal":                      seen.closure().then(d.rw),
		"causal-cerone":               seen.closure().then(d.rw),
		"parallel-snapshot-isolation": before.closure().then(d.rw),
		"prefix":                      union(before, seen.then(d.rw)).closure(),
		"snapshot-isolation":          union(before, before.then(d.rw)).closure(),
		"serializable":                union(before, d.rw).closure(),
	}[model].irreflexive()
}

// TestLevels judges the databases without the checkers. Each must satisfy its own level,
// and no two may satisfy the same levels.
func TestLevels(t *testing.T) {
	like := map[string]string{}
	for _, model := range synth.Models() {
		satisfied := synth.Models()
		for seed := range uint64(25) {
			o := defaults(t, "list-append")
			o.Model, o.Seed, o.Calls, o.Clients, o.Keys, o.Delay = model, seed, 64, 5, 6, 10
			d := dependenciesOf(t, history(t, o))
			if satisfied = slices.DeleteFunc(satisfied, func(m string) bool { return !d.satisfy(m) }); !slices.Contains(satisfied, model) {
				t.Fatalf("%+v: the history violates its level", o)
			}
		}
		levels := strings.Join(satisfied, ", ")
		if other, ok := like[levels]; ok {
			t.Errorf("%s and %s both satisfy %s", other, model, levels)
		}
		like[levels] = model
		t.Logf("%s: %s", model, levels)
	}
}
