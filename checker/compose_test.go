package checker_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

func gives(name string, v checker.Verdict, anomalies ...checker.Anomaly) checker.Checker {
	return checker.Func(func(context.Context, histories.History) checker.Result {
		r := checker.Result{Checker: name, Verdict: v, Anomalies: anomalies}
		if v == checker.Unknown || v == checker.Vacuous {
			r.Why = "because of " + name
		}
		return r
	})
}

func TestAll(t *testing.T) {
	bad := checker.Anomaly{Kind: "lost", Ops: []int{1}, Why: "it is lost"}
	for _, test := range []struct {
		name  string
		parts []checker.Checker
		want  checker.Verdict
		why   string
	}{
		{"nothing", nil, checker.Vacuous, "nothing to check"},
		{"valid", []checker.Checker{gives("a", checker.Valid), gives("b", checker.Valid)}, checker.Valid, ""},
		{"unknown beats valid", []checker.Checker{gives("a", checker.Valid), gives("b", checker.Unknown)}, checker.Unknown, "b: because of b"},
		{"unknown beats vacuous", []checker.Checker{gives("a", checker.Unknown), gives("b", checker.Vacuous)}, checker.Unknown, "a: because of a"},
		{"invalid beats all", []checker.Checker{gives("a", checker.Vacuous), gives("b", checker.Invalid, bad), gives("c", checker.Unknown)}, checker.Invalid, ""},
	} {
		r := checker.All("all", test.parts...).Check(t.Context(), histories.History{})
		if r.Verdict != test.want || !strings.Contains(r.Why, test.why) || (test.why == "") != (r.Why == "") {
			t.Errorf("%s: %v %q, want %v %q", test.name, r.Verdict, r.Why, test.want, test.why)
		}
		if len(r.Parts) != len(test.parts) {
			t.Errorf("%s: %d parts, want %d", test.name, len(r.Parts), len(test.parts))
		}
		found := bad
		found.Part = "b"
		if r.Verdict == checker.Invalid && !reflect.DeepEqual(r.Anomalies, []checker.Anomaly{found}) {
			t.Errorf("%s: anomalies %v", test.name, r.Anomalies)
		}
	}
}

// An anomaly is told once, and with the part that found it; what an unknown part
// would have looked at was not.
func TestAllMovesUpWhatPartsFound(t *testing.T) {
	part := func(r checker.Result) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result { return r })
	}
	inner := checker.All("register",
		part(checker.Result{Checker: "linearizable", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "nonlinearizable", Ops: []int{3}, Why: "w"}}, Truncated: map[string]int{"nonlinearizable": 2}, Checked: []string{"keys"}}),
		part(checker.Result{Checker: "raft", Verdict: checker.Unknown, Why: "gave up", Checked: []string{"terms"}, Unchecked: []string{"reads"}}))
	r := checker.All("raft/register", inner, part(checker.Result{Checker: "stats", Verdict: checker.Valid, Checked: []string{"keys"}})).Check(t.Context(), histories.History{})
	want := []checker.Anomaly{{Kind: "nonlinearizable", Ops: []int{3}, Why: "w", Part: "register/linearizable"}}
	if !reflect.DeepEqual(r.Anomalies, want) || r.Truncated["nonlinearizable"] != 2 {
		t.Errorf("%+v %v, want %+v and 2 more", r.Anomalies, r.Truncated, want)
	}
	if !slices.Equal(r.Checked, []string{"keys"}) || !slices.Equal(r.Unchecked, []string{"reads", "terms"}) {
		t.Errorf("checked %q, unchecked %q", r.Checked, r.Unchecked)
	}
	var below func(checker.Result)
	below = func(r checker.Result) {
		for _, p := range r.Parts {
			if p.Anomalies != nil || p.Truncated != nil || p.Checked != nil || p.Unchecked != nil {
				t.Errorf("told twice: %+v", p)
			}
			below(p)
		}
	}
	below(r)
	half := checker.All("set", part(checker.Result{Checker: "final", Verdict: checker.Unknown, Why: "gave up", Checked: []string{"sets"}}), part(checker.Result{Checker: "replication", Verdict: checker.Valid, Checked: []string{"logs"}}))
	if r := checker.All("primary/set", half).Check(t.Context(), histories.History{}); !slices.Equal(r.Checked, []string{"logs"}) || !slices.Equal(r.Unchecked, []string{"sets"}) {
		t.Errorf("of a part that is unknown in part: checked %q, unchecked %q", r.Checked, r.Unchecked)
	}
}

func TestAllKeepsFilesOfTheSameName(t *testing.T) {
	drawn := func(name, content string) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			return checker.Result{Checker: name, Verdict: checker.Invalid, Files: map[string][]byte{"x.html": []byte(content)}, Anomalies: []checker.Anomaly{{Kind: name, Ops: []int{0}, Why: "w", File: "x.html"}}}
		})
	}
	r := checker.All("outer", checker.All("inner", drawn("a", "A")), drawn("b", "B")).Check(t.Context(), histories.History{})
	for i, want := range []string{"A", "B"} {
		if got := string(r.Files[r.Anomalies[i].File]); got != want {
			t.Errorf("anomaly %d has the file %q, want %q", i, got, want)
		}
	}
}

func TestSafe(t *testing.T) {
	boom := checker.Func(func(context.Context, histories.History) checker.Result { panic("boom") })
	r := checker.All("all", boom, gives("b", checker.Valid)).Check(t.Context(), histories.History{})
	if r.Verdict != checker.Unknown || !strings.Contains(r.Why, "boom") || !strings.Contains(r.Why, "compose_test.go") {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
	if strings.Contains(r.Why, "0x") {
		t.Errorf("the reason has an address, and so differs between runs: %s", r.Why)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := checker.Safe("s", gives("b", checker.Valid)).Check(ctx, histories.History{}); r.Verdict != checker.Unknown {
		t.Errorf("after the context ended: %v", r.Verdict)
	}
}

func TestFindings(t *testing.T) {
	sets := checker.Declaration{Name: "set", Kinds: []string{"revived", "unexpected", "lost"}}
	f := checker.Find(sets)
	for i := 100; i > 0; i-- {
		f.Addf("lost", []int{i}, "op %d", i)
	}
	f.Addf("unexpected", []int{500}, "op 500")
	r := f.Result()
	if r.Anomalies[0].Kind != "unexpected" || r.Anomalies[1].Kind != "lost" {
		t.Errorf("the gravest kind is not first: %v", r.Anomalies)
	}
	var lost []int
	for _, a := range r.Anomalies[1:] {
		lost = append(lost, a.Ops[0])
	}
	if len(lost) != checker.CasesMax || lost[0] != 1 || !slices.IsSorted(lost) || lost[checker.CasesMax-1] != checker.CasesMax {
		t.Errorf("want the first %d ops in order, got %v", checker.CasesMax, lost)
	}
	if r.Truncated["lost"] != 100-checker.CasesMax || len(r.Truncated) != 1 {
		t.Errorf("truncated %v", r.Truncated)
	}
	part := checker.Func(func(context.Context, histories.History) checker.Result { return r })
	if all := checker.All("all", part, part).Check(t.Context(), histories.History{}); all.Truncated["lost"] != 2*(100-checker.CasesMax) || len(all.Truncated) != 1 {
		t.Errorf("truncated in all %v", all.Truncated)
	}
	g := checker.Find(sets)
	for i := range 100 {
		g.Addf("lost", []int{i}, "op %d", i)
		g.Add(checker.Anomaly{Kind: "revived", Ops: []int{7}, Why: fmt.Sprint("no ", 200-i)})
	}
	r = g.Result()
	if r.Truncated["lost"] != 100-checker.CasesMax || r.Truncated["revived"] != 100-checker.CasesMax || r.Anomalies[0].Why != "no 101" || r.Anomalies[checker.CasesMax].Ops[0] != 0 {
		t.Errorf("%+v %v", r.Anomalies, r.Truncated)
	}
	defer func() {
		if recover() == nil {
			t.Error("a kind that is not on the checker's list was accepted")
		}
	}()
	f.Addf("nonsense", nil, "")
}

func TestVerdictText(t *testing.T) {
	for v := checker.Unknown; v <= checker.Vacuous; v++ {
		b, err := v.MarshalText()
		var back checker.Verdict
		if err != nil || back.UnmarshalText(b) != nil || back != v {
			t.Errorf("%v: %s, %v", v, b, back)
		}
	}
	var v checker.Verdict
	if err := v.UnmarshalText([]byte("good")); err == nil {
		t.Error("good is no verdict")
	}
	if fmt.Sprint(checker.Verdict(0)) != "unknown" {
		t.Error("the zero verdict must be unknown")
	}
}

// A checker that could not do its work says what it would have looked at.
func TestUnknownLookedAtNothing(t *testing.T) {
	f := checker.Find(checker.Declaration{Name: "set", Looks: "the set in the end"})
	f.Looked("each element")
	r := f.Unknown(errors.New("op 3: no list"))
	if r.Verdict != checker.Unknown || len(r.Checked) > 0 || !slices.Equal(r.Unchecked, []string{"the set in the end", "each element"}) {
		t.Errorf("%v, checked %q, unchecked %q", r.Verdict, r.Checked, r.Unchecked)
	}
}

func TestVacuousPartClaimsNoProperty(t *testing.T) {
	found := func(note func(*checker.Findings)) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			f := checker.Find(checker.Declaration{Name: "set", Kinds: []string{"lost", "no-read"}, Looks: "reads"})
			f.Looked("adds")
			note(f)
			return f.Result()
		})
	}
	overruled := func(c checker.Checker) checker.Checker {
		return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
			r := c.Check(ctx, h)
			r.Verdict = checker.Vacuous
			return r
		})
	}
	valid, both := found(func(*checker.Findings) {}), []string{"reads", "adds"}
	lossy := found(func(f *checker.Findings) {
		f.Addf("lost", nil, "7 is lost")
		f.Vacuous("no final read")
	})
	for name, c := range map[string]struct {
		part               checker.Checker
		checked, unchecked []string
	}{
		"valid":           {valid, both, nil},
		"invalid":         {lossy, both, nil},
		"vacuous":         {found(func(f *checker.Findings) { f.Vacuous("no read") }), nil, both},
		"empty":           {found(func(f *checker.Findings) { f.Emptyf("no-read", "no read") }), []string{"adds"}, nil},
		"overruled":       {overruled(valid), nil, both},
		"overruled parts": {overruled(checker.All("sets", valid)), nil, both},
		"permitted":       {checker.Permit(checker.All("sets", lossy), func(checker.Anomaly) bool { return true }), nil, both},
	} {
		r := checker.All("run", checker.All("workload", c.part)).Check(t.Context(), histories.History{})
		if !slices.Equal(r.Checked, c.checked) || !slices.Equal(r.Unchecked, c.unchecked) {
			t.Errorf("%s: checked %q, unchecked %q", name, r.Checked, r.Unchecked)
		}
	}
}
