package hunt

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
)

func TestSymptoms(t *testing.T) {
	var b histories.Builder
	for i, kind := range []string{"power", "", "delay", ""} {
		op := histories.Op{Index: i, Process: histories.Named("n1"), Type: histories.Info, F: "note"}
		if kind != "" {
			op.Process, op.Type, op.F = histories.Named("nemesis/"+kind), histories.Invoke, histories.Inject
			op.Value = histories.Encode(map[string]string{"id": kind, "kind": kind})
		}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	panics := func(text string) checker.Anomaly {
		var facts fact.Builder
		facts.Add(fact.Panic.Is(text))
		return checker.Anomaly{Kind: "node-panic", Ops: []int{3}, Facts: facts.Map}
	}
	r := checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Kind: "lost", Ops: []int{3}}, {Kind: "lost", Ops: []int{1}}, panics("term 7 is old"), panics("term 12 is old"), panics("no leader"),
		{Kind: "unplanned-crash", Ops: []int{0}, Log: []string{"panic: torn", "goroutine 1 [running]:", "\tpanic.go:7", "exit status 2"}},
	}}
	var got []string
	for _, s := range Symptoms(b.History(), r) {
		got = append(got, fmt.Sprintf("%s %q %v", s.Anomaly, s.Cause, s.Faults))
		if isFirst := s.Anomaly == "unplanned-crash"; isFirst != (s.Follows == nil) || !isFirst && s.Follows.Cause != "panic: torn" {
			t.Errorf("%s follows %+v", s.Anomaly, s.Follows)
		}
	}
	want := []string{`lost "" [power]`, `node-panic "no leader" [delay power]`, `node-panic "term N is old" [delay power]`, `unplanned-crash "panic: torn" [power]`}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	r.Truncated = map[string]int{"lost": 3, "node-panic": 3}
	if got := Symptoms(b.History(), r); len(got) != 5 || got[1].Cause != unreported {
		t.Errorf("want a further symptom for the panics that are left out: %v", got)
	}
}
