package hunts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/hunt"
)

func TestGroupsBySymptom(t *testing.T) {
	type seed = []hunt.Symptom
	var (
		tail, gaps   = hunt.Symptom{Anomaly: "lost", Shape: "tail"}, hunt.Symptom{Anomaly: "lost", Shape: "gaps"}
		shapeless    = hunt.Symptom{Anomaly: "lost"}
		conflict     = hunt.Symptom{Anomaly: "version-conflict", Shape: "gaps"}
		stale, dirty = hunt.Symptom{Anomaly: "stale-read", Shape: "unacknowledged"}, hunt.Symptom{Anomaly: "nonlinearizable", Shape: "unacknowledged"}
		segfault     = hunt.Symptom{Anomaly: "unplanned-crash", Crash: true, Cause: "SIGSEGV in ack"}
		abort        = hunt.Symptom{Anomaly: "unplanned-crash", Crash: true, Cause: "SIGABRT in apply"}
		web, worker  = hunt.Symptom{Anomaly: "no-recovery", Service: "web"}, hunt.Symptom{Anomaly: "no-recovery", Service: "my worker"}
	)
	for _, c := range []struct {
		name        string
		seeds       []seed
		known, want string
	}{
		{"two shapes", []seed{{tail}, {gaps}, {gaps}}, "", "lost as gaps ×2; lost as tail ×1"},
		{"no shape beside a shape", []seed{{tail}, {shapeless}}, "", "lost as other ×1; lost as tail ×1"},
		{"two kinds with one story", []seed{{stale}, {stale, dirty}, {dirty}}, "", "nonlinearizable as unacknowledged ×3"},
		{"one loss in two workloads", []seed{{gaps}, {conflict}}, "", "lost as gaps ×2"},
		{"two services", []seed{{web}, {worker}}, "", `no-recovery at "my worker" ×1; no-recovery at web ×1`},
		{"two crashes", []seed{{segfault}, {abort}}, "", "unplanned-crash: SIGABRT in apply ×1; unplanned-crash: SIGSEGV in ack ×1"},
		{"a crash is no consequence", []seed{{gaps, segfault}, {gaps}}, "", "lost as gaps ×2; unplanned-crash: SIGSEGV in ack ×1"},
		{"a crash is not absorbed", []seed{{segfault, gaps}, {gaps}, {gaps}}, "", "lost as gaps ×3; unplanned-crash: SIGSEGV in ack ×1"},
		{"a crash has consequences", []seed{{segfault, web}}, "", "unplanned-crash with no-recovery: SIGSEGV in ack ×1"},
		{"two shapes in one run", []seed{{stale, tail}}, "", "lost as tail ×1; stale-read as unacknowledged ×1"},
		{"another shape beside a known find", []seed{{stale, tail}}, "stale-read", "lost as tail ×1; known stale-read ×1"},
		{"an absorbed find keeps all its kinds", []seed{{shapeless}, {shapeless}, {conflict, shapeless, gaps}}, "", "lost as other with lost,version-conflict ×3"},
		{"a find absorbs no second shape", []seed{{gaps}, {gaps}, {web, gaps, stale}}, "", "lost as gaps ×3; no-recovery at web with stale-read ×1"},
		{"two defects in one run", []seed{{stale, tail}, {stale}, {tail}}, "", "lost as tail ×2; stale-read as unacknowledged ×2"},

		{"a line without a shape covers all", []seed{{tail}, {gaps}}, "lost", "known lost ×1; known lost ×1"},
		{"a line with a shape covers no other", []seed{{tail}, {gaps}, {shapeless}}, "lost as gaps", "lost as other ×1; lost as tail ×1; known lost as gaps ×1"},
		{"a line with a shape lists no other", []seed{{stale, shapeless, tail}}, "stale-read as unacknowledged with lost", "lost as tail ×1; known stale-read as unacknowledged with lost ×1"},
		{"a line without a shape lists all", []seed{{stale, tail}}, "stale-read with lost", "known stale-read with lost ×1"},
		{"a line without a shape covers one kind", []seed{{stale, dirty}}, "stale-read", "stale-read with nonlinearizable ×1; known stale-read ×1"},
		{"a line with a service covers no other", []seed{{web}, {worker}}, "no-recovery at web", `no-recovery at "my worker" ×1; known no-recovery at web ×1`},
		{"a sentence covers its kind in the run", []seed{{{Anomaly: "lost", Shape: "gaps", Sentence: "k1 lacks 7"}, tail}}, "lost: k1 lacks", "known lost: k1 lacks ×1"},
		{"a crash that a line lists", []seed{{gaps, segfault}}, "lost with unplanned-crash", "known lost with unplanned-crash ×1"},
		{"a crash beside a known find", []seed{{gaps, {Anomaly: "unplanned-crash", Crash: true}}}, "lost", "unplanned-crash ×1; known lost ×1"},
	} {
		groups := func(known Known) []Group {
			all := sightings{}
			for _, symptoms := range c.seeds {
				for _, s := range known.attribute(following(symptoms)) {
					all.add(sighting{Symptom: s, Seeds: 1})
				}
			}
			return all.groups(known, faultCounts{})
		}
		var got, lines []string
		for _, g := range groups(knownOf(t, c.known)) {
			got = append(got, fmt.Sprintf("%s%s ×%d", map[bool]string{true: "known "}[g.Known], g.Entry, g.Seeds))
			lines = append(lines, g.Entry)
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: %q, want %s", c.name, got, c.want)
		}
		for _, g := range groups(knownOf(t, strings.Join(lines, "\n"))) {
			if !g.Known {
				t.Errorf("%s: the printed lines %q do not cover %s", c.name, lines, g.Entry)
			}
		}
	}
}

func TestTwoCrashesWithOneNameCountTheirSeedOnce(t *testing.T) {
	var b histories.Builder
	for i := range 3 {
		if err := b.Add(histories.Op{Index: i, Process: histories.Named("n1"), Type: histories.Info, F: "note"}); err != nil {
			t.Fatal(err)
		}
	}
	var facts fact.Builder
	facts.Add(fact.Crash.Is("SIGSEGV"))
	symptoms := hunt.Symptoms(b.History(), checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Kind: "stale-read", Ops: []int{0}},
		{Kind: "unplanned-crash", Ops: []int{1}, Facts: facts.Map, Log: []string{"elected"}},
		{Kind: "unplanned-crash", Ops: []int{2}, Facts: facts.Map, Log: []string{"voted"}},
	}})
	for lines, want := range map[string]string{
		"":                                "stale-read ×1; unplanned-crash: SIGSEGV ×1",
		"unplanned-crash: SIGSEGV":        "stale-read ×1; unplanned-crash: SIGSEGV ×1",
		"stale-read with unplanned-crash": "stale-read with unplanned-crash ×1",
	} {
		known, all := knownOf(t, lines), sightings{}
		for _, s := range known.attribute(symptoms) {
			all.add(sighting{Symptom: s, Seeds: 1})
		}
		var got []string
		for _, g := range all.groups(known, faultCounts{}) {
			got = append(got, fmt.Sprintf("%s ×%d", g.Entry, g.Seeds))
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("with %q known: %q, want %s", lines, got, want)
		}
	}
}

// following returns the symptoms of a seed, in which all follow the first one.
func following(symptoms []hunt.Symptom) (all []hunt.Symptom) {
	for i, s := range symptoms {
		if i > 0 {
			s.Follows = &symptoms[0]
		}
		all = append(all, s)
	}
	return all
}

func TestAnUnknownShapeIsAnError(t *testing.T) {
	_, err := readKnown("known.txt", strings.NewReader("lost as tial"))
	if err == nil || !strings.Contains(err.Error(), `known.txt:1: "tial" is no pattern of damage: want tail, `) {
		t.Errorf("got %v", err)
	}
}

func TestAFindIsNotExaminedThroughAnotherMessage(t *testing.T) {
	stored := []checker.Anomaly{{Kind: "node-panic", Why: "n1 panicked", Facts: map[string]json.RawMessage{"panic": json.RawMessage(`"no such key"`)}}}
	for cause, want := range map[string]bool{"no such key": true, "(further messages)": false} {
		var g Group
		g.Anomaly, g.Cause = "node-panic", cause
		if _, ok := g.AnomalyIn(histories.History{}, stored); ok != want {
			t.Errorf("the find %q has an example: %t, want %t", cause, ok, want)
		}
	}
}
