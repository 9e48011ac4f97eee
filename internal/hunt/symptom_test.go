package hunt

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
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
	var torn fact.Builder
	torn.Add(fact.Crash.Is("panic: torn"))
	r := checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Kind: "lost", Ops: []int{3}}, {Kind: "lost", Ops: []int{1}}, panics("term 7 is old"), panics("term 12 is old"), panics("no leader"),
		{Kind: "unplanned-crash", Ops: []int{0}, Facts: torn.Map},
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

func TestAFatalLineAndItsExitAreOneCrash(t *testing.T) {
	var b histories.Builder
	for i := range 4 {
		if err := b.Add(histories.Op{Index: i, Process: histories.Named("n1"), Type: histories.Info, F: "note"}); err != nil {
			t.Fatal(err)
		}
	}
	anomaly := func(kind string, op int, facts ...func(*fact.Builder)) checker.Anomaly {
		var all fact.Builder
		for _, add := range facts {
			add(&all)
		}
		return checker.Anomaly{Kind: kind, Key: "n1", Ops: []int{op}, Facts: all.Map}
	}
	line := anomaly("log-pattern", 1, func(b *fact.Builder) { b.Add(fact.Logged.Is(fact.LogLine{Number: 7, Text: "panic: closed"})) })
	exit := func(quoted int) checker.Anomaly {
		return anomaly("unplanned-crash", 2, func(b *fact.Builder) {
			b.Add(fact.Crash.Is("panic in seek"))
			b.Add(fact.Quotes.Is([]fact.Quote{{Node: "n1", Number: quoted}}))
		})
	}
	for _, c := range []struct {
		anomalies []checker.Anomaly
		want      []string
	}{
		{[]checker.Anomaly{exit(7), line}, []string{"crash log-pattern", "unplanned-crash after log-pattern"}},
		{[]checker.Anomaly{exit(8), line}, []string{"crash log-pattern", "crash unplanned-crash after log-pattern"}},
		{[]checker.Anomaly{exit(7), line, anomaly("lost", 0)}, []string{"crash log-pattern after lost", "lost", "unplanned-crash after log-pattern"}},
	} {
		var got []string
		for _, s := range Symptoms(b.History(), checker.Result{Verdict: checker.Invalid, Anomalies: c.anomalies}) {
			text := map[bool]string{true: "crash "}[s.Crash] + s.Anomaly
			if announced := c.anomalies[0].Facts; s.Crash && string(announced["quotes"]) == string(exit(7).Facts["quotes"]) && s.Cause != "panic in seek" {
				t.Errorf("%s has the cause %q", text, s.Cause)
			}
			if s.Follows != nil {
				text += " after " + s.Follows.Anomaly
			}
			got = append(got, text)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestALoggersFatalLineHasTheCauseOfItsPanic(t *testing.T) {
	var b histories.Builder
	for i := range 3 {
		if err := b.Add(histories.Op{Index: i, Process: histories.Named("n1"), Type: histories.Info, F: "note"}); err != nil {
			t.Fatal(err)
		}
	}
	var exit fact.Builder
	exit.Add(fact.Crash.Is("panic in seek"))
	exit.Add(fact.Quotes.Is([]fact.Quote{{Node: "n1", Number: 170, Text: "panic: bad offset"}}))
	for logged, sameCause := range map[fact.LogLine]bool{
		{Number: 70, Text: `{"level":"panic","msg":"bad offset"}`}: true,
		{Number: 70, Text: `{"level":"panic","msg":"disk full"}`}:  false,
		{Number: 69, Text: `{"level":"panic","msg":"bad offset"}`}: false,
	} {
		var line fact.Builder
		line.Add(fact.Logged.Is(logged))
		got := Symptoms(b.History(), checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
			{Kind: "log-pattern", Key: "n1", Ops: []int{1}, Facts: line.Map}, {Kind: "unplanned-crash", Ops: []int{2}, Facts: exit.Map},
		}})
		if len(got) != 2 || (got[0].Cause == got[1].Cause) != sameCause {
			t.Errorf("%+v: got %+v", logged, got)
		}
	}
}
