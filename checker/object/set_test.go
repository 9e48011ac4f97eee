package object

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
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// randomSet is a history of a set whose reads now and then miss an element, or
// show one too many.
func randomSet(r *rand.Rand, calls int) []histories.Op {
	n := 0
	var held []string
	ops := checkertest.Clients(r, calls, func() (string, json.RawMessage) {
		if r.IntN(2) == 0 {
			if n > 0 && r.IntN(6) == 0 {
				return "add", checkertest.Raw("%d", 1+r.IntN(n)) // once more
			}
			n++
			return "add", checkertest.Raw("%d", n)
		}
		return "read", nil
	}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if f == "add" {
			if r.IntN(10) == 0 {
				return nil, false
			}
			if !slices.Contains(held, string(v)) {
				held = append(held, string(v))
			}
			return v, true
		}
		seen := slices.Clone(held)
		if len(seen) > 0 && r.IntN(4) == 0 {
			seen = slices.Delete(seen, 0, 1)
		}
		if r.IntN(10) == 0 {
			seen = append(seen, fmt.Sprint(1+r.IntN(n+1)))
		}
		return checkertest.Raw("[%s]", strings.Join(seen, ",")), true
	})
	for i := range ops { // much happens at the same time
		ops[i].Time = histories.Time(i / 3)
	}
	return ops
}

// addsOf tells of the adds of v: the first begin of one that may have had an
// effect and of one that had none, and the first end of one that succeeded.
func addsOf(calls []histories.Call, v string) (begin, failed, known int) {
	begin, failed, known = math.MaxInt, math.MaxInt, math.MaxInt
	for _, c := range calls {
		switch {
		case c.Invoke.F != "add" || string(c.Invoke.Value) != v:
		case c.Complete.Type == histories.Fail:
			failed = min(failed, c.Invoke.Index)
		default:
			begin = min(begin, c.Invoke.Index)
			if c.Complete.Type == histories.OK {
				known = min(known, c.Complete.Index)
			}
		}
	}
	return begin, failed, known
}

func elementsOf(read histories.Op) (list []json.Number) {
	for element := range strings.FieldsFuncSeq(string(read.Value), func(r rune) bool { return strings.ContainsRune("[,]", r) }) {
		if element != "null" {
			list = append(list, json.Number(element))
		}
	}
	return list
}

// fate is the fate of element v by Jepsen's definition.
func fate(calls []histories.Call, v string) (stable, lost, stale bool) {
	begin, _, known := addsOf(calls, v)
	present, absent := noRead, noRead
	for _, c := range calls {
		if c.Invoke.F != "read" || c.Complete.Type != histories.OK || c.Complete.Index < begin {
			continue
		}
		if slices.Contains(elementsOf(c.Complete), json.Number(v)) {
			present = max(present, c.Invoke.Index)
			known = min(known, c.Complete.Index)
		} else {
			absent = max(absent, c.Invoke.Index)
		}
	}
	stable = present != noRead && absent < present
	lost = known != math.MaxInt && absent != noRead && present < absent && known < absent
	return stable, lost, stable && absent > known
}

// addedTwice is the definition of applied-twice: a read returned an element twice, no read
// that began after the first such read returned it once, and one call added it. At least
// witnesses reads returned it.
func addedTwice(calls, reads []histories.Call, witnesses int) bool {
	count := func(read histories.Call, v json.Number) (n int) {
		for _, e := range elementsOf(read.Complete) {
			if e == v {
				n++
			}
		}
		return n
	}
	for _, r := range reads {
		list := elementsOf(r.Complete)
		for i, v := range list {
			if !slices.Contains(list[:i], v) {
				continue
			}
			adds, returned := 0, 0
			for _, c := range calls {
				if c.Invoke.F == "add" && string(c.Invoke.Value) == string(v) {
					adds++
				}
			}
			first := r.Complete.Index
			for _, other := range reads {
				if returned += min(1, count(other, v)); count(other, v) > 1 {
					first = min(first, other.Complete.Index)
				}
			}
			if adds == 1 && returned >= witnesses && !slices.ContainsFunc(reads, func(later histories.Call) bool {
				return later.Invoke.Index > first && count(later, v) == 1
			}) {
				return true
			}
		}
	}
	return false
}

func TestSetFullAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		n := 2 + r.IntN(9)
		if r.IntN(200) == 0 {
			n = 300 // more elements than a word has bits
		}
		h := checkertest.History(t, randomSet(r, n))
		res := SetFull(SetFullOptions{}).Check(t.Context(), h)
		if res.Verdict == checker.Unknown {
			t.Fatal(res.Why)
		}
		witnesstest.Alone(t, SetFull(SetFullOptions{}), h, res)
		for _, name := range []string{"stable-latency-ns", "lost-latency-ns"} {
			if q, ok := res.Stats[name].(map[string]int64); ok && !slices.IsSorted([]int64{q["0"], q["0.5"], q["0.95"], q["0.99"], q["1"]}) {
				t.Errorf("%s: %v", name, q)
			}
		}
		want := map[string]int{"stable": 0, "lost": 0, "stale": 0}
		calls := h.Calls()
		told := map[string]bool{}
		for _, c := range calls {
			if c.Invoke.F != "add" || told[string(c.Invoke.Value)] {
				continue
			}
			told[string(c.Invoke.Value)] = true
			stable, lost, stale := fate(calls, string(c.Invoke.Value))
			for kind, is := range map[string]bool{"stable": stable, "lost": lost, "stale": stale} {
				if is {
					want[kind]++
					seen[kind]++
				}
			}
		}
		for kind, n := range want {
			if res.Stats[kind] != n {
				t.Errorf("%s: %v, by definition %d%s", kind, res.Stats[kind], n, checkertest.Show(h))
			}
		}
		revived, unexpected, duplicated := false, false, false
		var reads []histories.Call
		for _, r := range calls {
			if r.Invoke.F != "read" || r.Complete.Type != histories.OK {
				continue
			}
			reads = append(reads, r)
			list := elementsOf(r.Complete)
			for i, v := range list {
				duplicated = duplicated || slices.Contains(list[:i], v)
				begin, failed, _ := addsOf(calls, string(v))
				switch {
				case begin < r.Complete.Index:
				case failed < r.Complete.Index:
					revived = true
				default:
					unexpected = true
				}
			}
		}
		for kind, is := range map[string]bool{
			"applied-twice": addedTwice(calls, reads, 2), "lost": want["lost"] > 0, "stale": want["stale"] > 0, "revived": revived, "unexpected": unexpected, "duplicated": duplicated,
		} {
			seen[fmt.Sprint(kind, is)]++
			if all := checkertest.KindsOf(slices.Concat(res.Anomalies, res.Permitted)); slices.Contains(all, kind) != is {
				t.Errorf("found %v, but %s is %v by definition%s", all, kind, is, checkertest.Show(h))
			}
		}
		if strict := SetFull(SetFullOptions{Linearizable: true}).Check(t.Context(), h); (strict.Verdict == checker.Invalid) != (res.Verdict == checker.Invalid || want["stale"] > 0) {
			t.Errorf("%v, and %v if it must be linearizable: %v%s", res.Verdict, strict.Verdict, want, checkertest.Show(h))
		}
	})
	if checkertest.Many() && len(seen) != 3+2*len(declareSetFull().Kinds) {
		t.Errorf("%v", seen)
	}
}

func TestSetAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		ops := randomSet(r, 2+r.IntN(9))
		for i := r.IntN(2 * len(ops)); i < len(ops); i++ {
			ops[i].Final = ops[i].Type == histories.Invoke // the final phase begins
		}
		h := checkertest.History(t, ops)
		calls := h.Calls()
		var last histories.Call
		var ends []histories.Call
		for _, c := range calls {
			if c.Invoke.F != "read" || c.Complete.Type != histories.OK {
				continue
			}
			if c.Complete.Index > last.Complete.Index {
				last = c
			}
			if c.Invoke.Final {
				ends = append(ends, c)
			}
		}
		want := map[string]bool{"several": len(ends) > 1}
		// If all final reads failed, an earlier read proves no loss: its node may only lag.
		unfinished := len(ends) == 0 && slices.ContainsFunc(calls, func(c histories.Call) bool { return c.Invoke.F == "read" && c.Invoke.Final })
		doubted := false
		if last.Invoke.F == "" {
			want["never-read"] = true
		} else if !last.Invoke.Final {
			ends = append(ends, last)
		}
		for _, last := range ends {
			list := elementsOf(last.Complete)
			for _, c := range calls {
				if _, _, known := addsOf(calls, string(c.Invoke.Value)); c.Invoke.F == "add" && known < last.Invoke.Index && !slices.Contains(list, json.Number(c.Invoke.Value)) {
					want["lost"], doubted = !unfinished, unfinished
				}
			}
			for i, v := range list {
				ofElement := slices.DeleteFunc(slices.Clone(calls), func(c histories.Call) bool { return string(c.Invoke.Value) != string(v) })
				want["duplicated"] = want["duplicated"] || slices.Contains(list[:i], v) && !addedTwice(ofElement, ends, 1)
				begin, failed, _ := addsOf(calls, string(v))
				want["unexpected"] = want["unexpected"] || begin > last.Complete.Index && failed > last.Complete.Index
				want["revived"] = want["revived"] || begin > last.Complete.Index && failed < last.Complete.Index
			}
		}
		want["applied-twice"] = addedTwice(calls, ends, 1)
		res := Set().Check(t.Context(), h)
		witnesstest.Alone(t, Set(), h, res, ", the last read", ", a final read")
		if res.Verdict != checker.Invalid && (res.Verdict == checker.Unknown) != doubted {
			t.Errorf("%v, but a loss is in doubt: %v%s", res.Verdict, doubted, checkertest.Show(h))
		}
		got := checkertest.Kinds(res)
		seen[fmt.Sprint("several", want["several"])]++
		for _, kind := range declareSet().Kinds {
			seen[fmt.Sprint(kind, want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("found %v, but %s is %v by definition%s", got, kind, want[kind], checkertest.Show(h))
			}
		}
	})
	if checkertest.Many() && len(seen) != 14 {
		t.Errorf("%v", seen)
	}
}

// An element is lost if any final read lacks it, whichever read ends last. A
// difference between reads that are not marked as final is told beside the verdict.
func TestFinalReadsThatDiffer(t *testing.T) {
	ops := func(final bool) []histories.Op {
		var all []histories.Op
		for i, op := range []histories.Op{
			{Process: 0, F: "add", Value: checkertest.Raw("1")}, {Process: 0, F: "add", Value: checkertest.Raw("2")},
			{Process: 1, F: "read", Node: "n2", Value: checkertest.Raw("[1]")}, {Process: 0, F: "read", Node: "n1", Value: checkertest.Raw("[1,2]")},
		} {
			invoked := op
			invoked.Type, op.Type = histories.Invoke, histories.OK
			if op.F == "read" {
				invoked.Value, invoked.Final = nil, final
			}
			invoked.Time, op.Time = histories.Time(2*i), histories.Time(2*i+1)
			all = append(all, invoked, op)
		}
		return all
	}
	r := Set().Check(t.Context(), checkertest.History(t, ops(true)))
	if r.Verdict != checker.Invalid || len(r.Anomalies) != 1 || r.Anomalies[0].Why != "op 3 added 2, but op 5, a final read, did not return it" {
		t.Errorf("final reads: %v %+v", r.Verdict, r.Anomalies)
	}
	const told = "reads before the last: op 5 lacked 2, which op 3 had added (--checker set-full judges every read)"
	if r := Set().Check(t.Context(), checkertest.History(t, ops(false))); r.Verdict != checker.Valid || !slices.Contains(r.Unchecked, told) {
		t.Errorf("other reads: %v %+v %q", r.Verdict, r.Anomalies, r.Unchecked)
	}
}

// A hunt that knows the duplicates must still learn that the missing element was not judged.
func TestProvisionalReadProvesNoLoss(t *testing.T) {
	h := checkertest.ReadJSON(t, `{"time":0,"process":0,"type":"invoke","f":"add","value":1}
{"time":1,"process":0,"type":"ok","f":"add","value":1}
{"time":2,"process":0,"type":"invoke","f":"add","value":2}
{"time":3,"process":0,"type":"ok","f":"add","value":2}
{"time":4,"process":0,"type":"invoke","f":"read","final":true,"overdue":false}
{"time":5,"process":0,"type":"ok","f":"read","value":[1,1]}
`)
	r := SetFull(SetFullOptions{}).Check(t.Context(), h)
	lost := slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "lost" })
	if r.Verdict != checker.Invalid || lost || r.Stats[reason.UndecidedStat] == nil {
		t.Errorf("%v, a loss: %t, %v", r.Verdict, lost, r.Stats)
	}
}

// Each key has a set of its own, and what is no set's operation is named.
func TestSetsByKey(t *testing.T) {
	for _, c := range []checker.Checker{Set(), SetFull(SetFullOptions{})} {
		h := checkertest.Compactly(t, `0 add 1 @a; 0 add 1 @b; 0 add 2 @b; 1 sync; 0 read [1] @a; 0 read [1,2] @b; 1 drain`)
		r := c.Check(t.Context(), h)
		if r.Verdict != checker.Valid || !slices.Contains(r.Unchecked, "operations other than add and read: drain, sync") {
			t.Errorf("%s: %v %s %+v %q", r.Checker, r.Verdict, r.Why, r.Anomalies, r.Unchecked)
		}
		h = checkertest.Compactly(t, `0 add 1 @a; 0 add 1 @b; 0 add 2 @b; 0 read [1] @b; 0 read [2] @a`)
		r = c.Check(t.Context(), h)
		var got []string
		for _, a := range r.Anomalies {
			got = append(got, fmt.Sprint(a.Kind, " ", a.Key, " ", a.Ops))
		}
		if want := []string{"unexpected a [4]", "lost a [0 4]", "lost b [2 3]"}; !slices.Equal(got, want) {
			t.Errorf("%s: found %q, want %q", r.Checker, got, want)
		}
		if want := "b: op 3 read 3, which nobody had added"; c.Check(t.Context(), checkertest.Compactly(t, `0 add 1 @a; 0 read [1] @a; 0 add 2 @b; 0 read [2,3] @b`)).Anomalies[0].Why != want {
			t.Errorf("%s: no sentence %q", r.Checker, want)
		}
	}
	h := checkertest.Compactly(t, "0 read [1] @a; 0 add 1 @b")
	if r := Set().Check(t.Context(), h); r.Verdict != checker.Invalid {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
	if r := Set().Check(t.Context(), checkertest.Compactly(t, "0 read []")); r.Verdict != checker.Vacuous || r.Why != "nothing was added" {
		t.Errorf("nothing was added: %v %s", r.Verdict, r.Why)
	}
}

// A read of one set says nothing of another.
func TestSetsAreNotMixed(t *testing.T) {
	add := histories.Op{Process: 0, Type: histories.Invoke, F: "add", Value: checkertest.Raw("1"), Key: checkertest.Raw(`"a"`)}
	read := histories.Op{Process: 0, Type: histories.Invoke, F: "read", Key: checkertest.Raw(`"b"`)}
	ops := []histories.Op{add, add, read, read}
	ops[1].Type, ops[3].Type, ops[3].Value = histories.OK, histories.OK, checkertest.Raw("[]")
	for _, c := range []checker.Checker{Set(), SetFull(SetFullOptions{})} {
		r := c.Check(t.Context(), checkertest.History(t, ops))
		if r.Verdict != checker.Vacuous {
			t.Errorf("%s: %v %s", r.Checker, r.Verdict, r.Why)
		}
	}
}

// A read of null is one of nothing.
func TestNullIsAnEmptySet(t *testing.T) {
	h := checkertest.Compactly(t, "0 add 1; 0 read null")
	for _, c := range []checker.Checker{Set(), SetFull(SetFullOptions{})} {
		if r := c.Check(t.Context(), h); !slices.Equal(checkertest.Kinds(r), []string{"lost"}) {
			t.Errorf("%s: %v %s %+v", r.Checker, r.Verdict, r.Why, r.Anomalies)
		}
	}
}
