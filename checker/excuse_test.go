package checker_test

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// On an overloaded machine only what a late node does not explain is an anomaly.
func TestExcuse(t *testing.T) {
	declared := checker.Declaration{
		Name: "log", Looks: "the logs of all nodes",
		Kinds: []string{"lost", "no-convergence", "few-operations"}, Timely: []string{"no-convergence", "few-operations"},
	}
	part := func(kinds ...string) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			f := checker.Find(declared)
			for i, kind := range kinds {
				if kind == "few-operations" {
					f.Emptyf(kind, "few operations succeeded")
				} else {
					f.Addf(kind, []int{i}, "op %d is wrong", i)
				}
			}
			return f.Result()
		})
	}
	const busy = "the machine was overloaded"
	for _, test := range []struct {
		name    string
		late    string
		parts   []checker.Checker
		want    checker.Verdict
		why     string
		left    []string
		excused bool
	}{
		{"a machine with time", "", []checker.Checker{part("no-convergence")}, checker.Invalid, "", []string{"no-convergence"}, true},
		{"all was in time", busy, []checker.Checker{part()}, checker.Valid, "", nil, false},
		{"late alone", busy, []checker.Checker{part("no-convergence"), part()}, checker.Unknown, busy, nil, true},
		{"late, and wrong", busy, []checker.Checker{part("no-convergence", "lost")}, checker.Invalid, "", []string{"lost"}, true},
		{"late, and wrong elsewhere", busy, []checker.Checker{part("no-convergence"), part("lost")}, checker.Invalid, "", []string{"lost"}, true},
		{"too little", busy, []checker.Checker{part("few-operations"), part()}, checker.Vacuous, busy, nil, true},
		{"too little, and late", busy, []checker.Checker{part("few-operations"), part("no-convergence")}, checker.Unknown, busy, nil, true},
		{"wrong, and too little", busy, []checker.Checker{part("lost"), part("few-operations")}, checker.Invalid, "", []string{"lost"}, true},
	} {
		all := checker.All("outer", checker.All("inner", test.parts...))
		r := checker.Excuse(all, func(histories.History) string { return test.late }).Check(t.Context(), histories.History{})
		if r.Verdict != test.want || r.Why != test.why || !reflect.DeepEqual(checkertest.Kinds(r), append([]string(nil), test.left...)) {
			t.Errorf("%s: %v %q %v, want %v %q %v", test.name, r.Verdict, r.Why, checkertest.Kinds(r), test.want, test.why, test.left)
		}
		if r.Verdict == checker.Unknown && (len(r.Checked) > 0 || !slices.Contains(r.Unchecked, declared.Looks)) {
			t.Errorf("%s: looked at %q, not at %q", test.name, r.Checked, r.Unchecked)
		}
		if want := test.late != "" && test.excused; r.Excused() != want {
			t.Errorf("%s: Excused is %v, want %v", test.name, r.Excused(), want)
		}
		if told := strings.Contains(strings.Join(r.Unchecked, "; "), ": slow nodes on a busy machine can cause this"); told != (test.late != "" && test.excused) {
			t.Errorf("%s: it names the excused anomalies: %v", test.name, told)
		}
	}
}

// How many cases of what is permitted were left out is told on an overloaded machine too.
func TestExcuseKeepsPermitted(t *testing.T) {
	const all = 2 * checker.CasesMax
	c := checker.Func(func(context.Context, histories.History) checker.Result {
		f := checker.Find(checker.Declaration{Name: "log", Kinds: []string{"no-convergence", "stale-read"}, Timely: []string{"no-convergence"}})
		f.Permit("stale-read")
		for i := range all {
			f.Addf("stale-read", []int{i}, "op %d is stale", i)
			f.Addf("no-convergence", []int{i}, "op %d is late", i)
		}
		return f.Result()
	})
	r := checker.Excuse(c, func(histories.History) string { return "busy" }).Check(t.Context(), histories.History{})
	if want := map[string]int{"stale-read": all - checker.CasesMax}; !reflect.DeepEqual(r.Truncated, want) {
		t.Errorf("left out are %v, want %v", r.Truncated, want)
	}
}
