package txn

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// listStep is the definition of one list, for transactions of one operation.
// Its state is the list as text.
func listStep(s, mop string) (string, bool) {
	if e, appends := strings.CutPrefix(mop, "+"); appends {
		return strings.TrimPrefix(s+","+e, ","), true
	}
	return s, s == mop
}

// randomAppends is a history of one list, whose reads are right, or leave out
// an element, or show two in the wrong order, or one that is not there.
func randomAppends(r *rand.Rand) []histories.Op {
	n := 0
	var list []string
	ops := checkertest.Clients(r, 2+r.IntN(6), func() (string, json.RawMessage) {
		if r.IntN(2) == 0 {
			n++
			return "txn", checkertest.Raw(`[["append","x",%d]]`, n)
		}
		return "txn", checkertest.Raw(`[["r","x",null]]`)
	}, func(_ string, v json.RawMessage) (json.RawMessage, bool) {
		if strings.Contains(string(v), "append") {
			if r.IntN(8) == 0 {
				return nil, false
			}
			e := strings.Trim(string(v), `[]"apendx,`)
			if i := len(list); i > 0 && r.IntN(6) == 0 {
				list = slices.Insert(list, i-1, e)
			} else {
				list = append(list, e)
			}
			return v, true
		}
		seen := slices.Clone(list)
		switch k := r.IntN(12); {
		case k < 2 && len(seen) > 0:
			seen = seen[:len(seen)-1]
		case k == 2:
			seen = append(seen, fmt.Sprint(1+r.IntN(n+1)))
		case k == 3 && len(seen) > 1:
			slices.Reverse(seen)
		}
		return checkertest.Raw(`[["r","x",[%s]]]`, strings.Join(seen, ",")), true
	})
	checkertest.Finish(ops, r.IntN(2*len(ops)))
	return ops
}

// appendedTwice is the definition of applied-twice: the first read that returned an element twice
// ended after its append began, and no later read returned it once.
func appendedTwice(h histories.History) bool {
	count := func(c histories.Call, e string) (n int) {
		if v := string(c.Complete.Value); c.Complete.Type == histories.OK && strings.Contains(v, `"r"`) {
			for _, shown := range strings.Split(strings.Trim(v, `[]"rx,`), ",") {
				if shown == e {
					n++
				}
			}
		}
		return n
	}
	for _, w := range h.Calls() {
		if !strings.Contains(string(w.Invoke.Value), "append") {
			continue
		}
		e := strings.Trim(string(w.Invoke.Value), `[]"apendx,`)
		for _, r := range h.Calls() {
			first := !slices.ContainsFunc(h.Calls(), func(o histories.Call) bool { return o.Complete.Index < r.Complete.Index && count(o, e) > 1 })
			if count(r, e) > 1 && first && w.Invoke.Index < r.Complete.Index && !slices.ContainsFunc(h.Calls(), func(later histories.Call) bool {
				return later.Invoke.Index > r.Complete.Index && count(later, e) == 1
			}) {
				return true
			}
		}
	}
	return false
}

func TestAppendsAgreeWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 6000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, randomAppends(r))
		var part []checkertest.Call[string]
		reads, lost := 0, false
		for _, c := range h.Calls() {
			s := checkertest.Call[string]{Begin: c.Invoke.Index, End: c.Complete.Index}
			v := string(c.Invoke.Value)
			appends := strings.Contains(v, "append")
			if c.Complete.Type == histories.Fail || !appends && c.Complete.Type != histories.OK {
				continue
			}
			if s.Call = "+" + strings.Trim(v, `[]"apendx,`); !appends {
				reads++
				s.Call = strings.Trim(string(c.Complete.Value), `[]"rx,`)
			}
			if c.Complete.Type == histories.Info {
				s.End = math.MaxInt
			}
			part = append(part, s)
			if !appends || c.Complete.Type != histories.OK {
				continue
			}
			later, shown := false, false
			for _, read := range h.Calls() {
				if v := string(read.Complete.Value); read.Invoke.Final && read.Complete.Type == histories.OK && strings.Contains(v, `"r"`) {
					later = later || s.End < read.Invoke.Index
					shown = shown || slices.Contains(strings.Split(strings.Trim(v, `[]"rx,`), ","), s.Call[1:])
				}
			}
			lost = lost || later && !shown
		}
		twice := appendedTwice(h)
		res := Appends(AppendsOptions{}).Check(t.Context(), h)
		want := checkertest.Linearizable(listStep, part, "")
		appends := slices.ContainsFunc(slices.Collect(h.Spans()), func(s histories.Span) bool { return strings.Contains(string(h.Value(s.Begin)), "append") })
		if reads == 0 || !appends && want && res.Verdict == checker.Vacuous {
			return
		}
		if (res.Verdict == checker.Valid) != want || res.Verdict == checker.Unknown {
			t.Errorf("%v %+v, by definition %v%s", res.Verdict, res.Anomalies, want, checkertest.Show(h))
		}
		if slices.Contains(checkertest.Kinds(res), "lost-append") != lost {
			t.Errorf("found %+v, but lost-append is %v by definition%s", res.Anomalies, lost, checkertest.Show(h))
		}
		if slices.Contains(checkertest.Kinds(res), "applied-twice") != twice {
			t.Errorf("found %+v, but applied-twice is %v by definition%s", res.Anomalies, twice, checkertest.Show(h))
		}
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		for _, kind := range checkertest.Kinds(res) {
			seen[kind]++
		}
		seen[res.Verdict.String()]++
	})
	for _, kind := range []string{
		"valid", "applied-twice", "garbage-read", "duplicate-elements", "G1a", "incompatible-order", "lost-append",
		"G0-process", "G1c-process", "G-single-item-process", "G0-realtime", "G1c-realtime", "G-single-item-realtime",
	} {
		if checkertest.Many() && seen[kind] == 0 {
			t.Errorf("%s was never seen: %v", kind, seen)
		}
	}
}

// An element that is there twice is at its first place.
func TestDuplicateElementsAreInOrder(t *testing.T) {
	h := checkertest.Compactly(t, `0 txn [["append",1,1]]; 0 txn [["append",1,2]]; 0 txn [["r",1,[1,2,1]]]`)
	if got := checkertest.Kinds(Appends(AppendsOptions{}).Check(t.Context(), h)); !slices.Equal(got, []string{"applied-twice", "duplicate-elements"}) {
		t.Errorf("found %v", got)
	}
}

// A model that permits contradicting reads must not pass their cycles in silence.
func TestContradictingReadsAreNotChecked(t *testing.T) {
	const writes = `0 txn [["append",1,1],["append",2,1]]; 1 txn [["append",1,2],["append",2,2]]; 2 txn [["append",2,3]]; `
	const longest = `; 4 txn [["r",2,[1,2,3]]]`
	for _, c := range []struct {
		model, reads string
		want         checker.Verdict
		skips        bool
	}{
		{"read-uncommitted", `3 txn [["r",1,[1,2]],["r",2,[2,1]]]`, checker.Invalid, false},
		{"read-uncommitted", `3 txn [["r",1,[1,2]],["r",2,[2,1]]]` + longest, checker.Unknown, true},
		{"read-uncommitted", `3 txn [["r",1,[1,2]],["r",2,[1,2]]]` + longest, checker.Valid, false},
		{"read-committed", `3 txn [["r",1,[1,2]],["r",2,[2,1]]]` + longest, checker.Invalid, false},
		{"item-cut-isolation", `3 txn [["r",1,[1,2]],["r",2,[2,1]]]` + longest, checker.Valid, false}, // it forbids no cycle
	} {
		r := ListAppend(Options{Model: c.model}).Check(t.Context(), checkertest.Compactly(t, writes+c.reads))
		skips := slices.ContainsFunc(r.Unchecked, func(what string) bool { return strings.Contains(what, "contradict the longest read") })
		if r.Verdict != c.want || skips != c.skips {
			t.Errorf("%s, %s: %v, and not checked: %q; want %v, and an entry on contradicting reads: %v", c.model, c.reads, r.Verdict, r.Unchecked, c.want, c.skips)
		}
	}
}
