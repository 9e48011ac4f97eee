package hunt

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// throughJSON returns v as another process would read it.
func throughJSON[T any](t *testing.T, v T) (read T) {
	if err := json.Unmarshal(histories.Encode(v), &read); err != nil {
		t.Fatal(err)
	}
	return read
}

// A tally has the counts of its seeds, however they are divided among shards.
func TestTotalIsNoBetterThanItsParts(t *testing.T) {
	samples := []Seed{
		{Verdict: checker.Valid},
		{Verdict: checker.Valid, Unproven: []string{"txn"}},
		{Verdict: checker.Valid, FailedStart: "no port"},
		{Verdict: checker.Invalid, Known: true},
		{Verdict: checker.Vacuous},
		{Verdict: checker.Vacuous, Excused: []string{"few-operations"}},
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		whole, shards, drawn := new(Tally), []*Tally{{}, {}, {}}, make([]int, len(samples))
		for seed := range 1 + r.Uint64N(12) {
			i := r.IntN(len(samples))
			s := samples[i]
			s.Seed = seed
			drawn[i]++
			whole.add(s, false)
			shards[r.IntN(len(shards))].add(throughJSON(t, s), false)
		}
		for _, tally := range append(shards, whole) {
			tally.conclude(false)
		}
		want := checker.Valid
		if 2*(drawn[4]+drawn[5]) > whole.Seeds {
			want = checker.Vacuous
		}
		if whole.Verdict != want || whole.Unproven != drawn[1] || whole.SecondTries != drawn[2] || whole.Excused["few-operations"] != drawn[5] {
			t.Fatalf("the samples %v are %v: %v", drawn, whole.Verdict, whole)
		}
		merged := new(Tally)
		merged.Add(throughJSON(t, shards)...)
		if !reflect.DeepEqual(merged, whole) {
			t.Fatalf("merged: %v\nwhole: %v", merged, whole)
		}
	}
}

func TestSeedHasTheCaveatsOfAStoredResult(t *testing.T) {
	part := func(r checker.Result) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result { return r })
	}
	seedOf := func(c checker.Checker) (s Seed) {
		all := checker.All("all", part(checker.Result{Checker: "exact", Verdict: checker.Valid}), c)
		s.SetResult(histories.History{}, throughJSON(t, all.Check(t.Context(), histories.History{})))
		return s
	}
	s := seedOf(part(checker.Result{Checker: "txn", Verdict: checker.Valid, Unproven: "out of budget"}))
	if !slices.Equal(s.Unproven, []string{"txn"}) || !strings.Contains(s.Why, "out of budget") {
		t.Errorf("unproven: %+v", s)
	}
	late := checker.Find(checker.Declaration{Name: "recovery", Kinds: []string{"no-recovery"}, Timely: []string{"no-recovery"}})
	late.Addf("no-recovery", nil, "n1 is late")
	s = seedOf(checker.Excuse(part(late.Result()), func(histories.History) string { return "busy" }))
	if !slices.Equal(s.Excused, []string{"no-recovery"}) {
		t.Errorf("excused: %+v", s)
	}
}

func TestFaultsOfShardsAddUp(t *testing.T) {
	a, b, sum := &Tally{Elapsed: time.Minute}, &Tally{Elapsed: 2 * time.Minute}, new(Tally)
	a.add(Seed{Faults: 7}, false)
	a.add(Seed{Faults: 3}, false)
	b.add(Seed{Faults: 5}, false)
	sum.Add(throughJSON(t, a), throughJSON(t, b))
	if sum.FaultsPerMinute != 7.5 || !strings.Contains(sum.String(), "15 verified faults (7.5 per minute)") {
		t.Errorf("%v a minute: %v", sum.FaultsPerMinute, sum)
	}
}
