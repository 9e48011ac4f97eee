package conduct

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	reasons "github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets/total"
)

// partitioned returns a history with a verified partition that dropped the given number of
// packets. reads succeed during it, and two after it.
func partitioned(t *testing.T, dropped string, reads int) histories.History {
	t.Helper()
	call := func(op histories.Op) []histories.Op {
		done := op
		op.Type, done.Type = histories.Invoke, histories.OK
		return []histories.Op{op, done}
	}
	fault := func(f string) []histories.Op {
		value := json.RawMessage(`{"id":"f","kind":"partition","verified":true,"dropped":` + dropped + `}`)
		return call(histories.Op{Process: histories.Named("nemesis/partition"), F: f, Value: value})
	}
	read := call(histories.Op{F: "read"})
	h, err := histories.Of(slices.Concat(fault(histories.Inject), slices.Repeat(read, reads), fault(histories.Cure), read, read)...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// sentences returns the texts of all tips.
func sentences(all tips) string {
	var o Outcome
	o.advise(all)
	return strings.Join(o.Advice, "; ")
}

func TestLawChangeDoesNotDependOnWords(t *testing.T) {
	gap := func(kind, name string, value any) checker.Result {
		var facts fact.Builder
		facts.Add(name, value)
		return checker.Result{Verdict: checker.Vacuous, Anomalies: []checker.Anomaly{{Kind: kind, Facts: facts.Map}}}
	}
	for _, c := range []struct {
		aim, budget string
		r           checker.Result
		want        map[string]string
	}{
		{"", "1", gap("few-operations", "", nil), map[string]string{"time-limit": "30s"}},
		{"all", "all", gap("few-operations", "", nil), map[string]string{"aim": "one"}},
		{"", "all", gap("few-operations:kill", string(fact.Succeeded), 0), map[string]string{"budget": "minority"}},
		{"", "1", gap("fault-not-verified:membership", string(fact.Obstacles), []string{"partition"}), map[string]string{"nemesis": "kill,membership"}},
		{"", "1", checker.Result{Verdict: checker.Vacuous, Reasons: []reasons.Reason{{Code: reasons.NoRound}}}, map[string]string{"time-limit": "41s"}},
		{"", "1", checker.Result{Reasons: []reasons.Reason{{Code: verdict.RateLimit}}}, nil},
	} {
		m := store.Manifest{Nemesis: []string{"kill", "partition", "membership"}, Nodes: 5, Aim: c.aim, Budget: c.budget, TimeLimit: time.Second}
		all := advice(&run.Trial{Manifest: m}, c.r, true, false)
		for i := range all {
			all[i].text = "--aim one, a smaller --budget, a longer --time-limit"
		}
		var o Outcome
		if o.advise(all); len(all) == 0 || !maps.Equal(o.Change, c.want) {
			t.Errorf("%+v: %d tips with the change %v, want %v", c.r, len(all), o.Change, c.want)
		}
	}
}

// The advice follows from what the checker stats found, in whichever words.
func TestAdviceFollowsFromFacts(t *testing.T) {
	tr, err := run.NewTrial(total.Target, store.Manifest{World: run.Simulator().Name, Nemesis: []string{"partition"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	const (
		moreNodes, moreOften, nodeLogs = "more --nodes", "a shorter --interval", "why they do not talk to each other"
		otherProbe, otherMachine       = "another probe leader", "a machine with less other work"
	)
	for _, test := range []struct {
		name, dropped, kind string
		reads               int
		late, aim           string
		want                string // the only one of these pieces of advice
	}{
		{name: "few operations", dropped: "5", kind: "partition", reads: 1},
		{name: "no operations", dropped: "5", kind: "partition", want: moreNodes},
		{name: "no traffic", dropped: "0", kind: "partition", reads: 2, want: nodeLogs},
		{name: "no fault", dropped: "5", kind: "kill", reads: 2, aim: "one", want: moreOften},
		{name: "no leader", dropped: "5", kind: "kill", reads: 2, aim: "leader", want: otherProbe},
		{name: "overloaded", dropped: "5", kind: "partition", reads: 1, late: "the machine was overloaded", want: otherMachine},
	} {
		stats := health.Stats(health.StatsOptions{Faults: []string{test.kind}, MinOps: 2})
		r := checker.Excuse(stats, func(histories.History) string { return test.late }).Check(t.Context(), partitioned(t, test.dropped, test.reads))
		if r.Verdict != checker.Vacuous {
			t.Fatalf("%s: %s %s, want vacuous", test.name, r.Verdict, r.Why)
		}
		r.Why = "other words"
		for i := range r.Anomalies {
			r.Anomalies[i].Why = "other words"
		}
		if test.aim != "" {
			r = verdict.Decide(r, histories.History{}, verdict.Circumstances{LeaderProbe: true, Manifest: store.Manifest{Aim: test.aim}})
		}
		all := sentences(advice(tr, r, true, false))
		for _, piece := range []string{moreNodes, moreOften, nodeLogs, otherProbe, otherMachine} {
			if given := strings.Contains(all, piece); given != (piece == test.want) {
				t.Errorf("%s: the advice %q has %q: %v", test.name, all, piece, given)
			}
		}
	}
}

func TestAdviceAgreesWithItself(t *testing.T) {
	const all, smaller, fewerKinds = "--aim all --budget all", "a smaller --budget", "fewer kinds of faults"
	for _, c := range []struct {
		services          []string
		aim, budget, late string
		want              map[string]int // how often the advice has each piece
	}{
		{[]string{"db"}, "all", "all", "", map[string]int{all: 0, smaller: 0, fewerKinds: 1}},
		{[]string{"db"}, "", "2", "", map[string]int{all: 0, smaller: 1}},
		{[]string{"db"}, "", "minority", "", map[string]int{all: 1, smaller: 0}},
		{nil, "", "minority", "overloaded", map[string]int{"--nodes": 1, "--rate": 1}},
		{[]string{"node", "node"}, "", "minority", "overloaded", map[string]int{"fewer --nodes": 1}},
		{[]string{"node"}, "", "minority", "overloaded", map[string]int{"fewer --nodes": 0}},
		{[]string{"lb", "db"}, "", "minority", "overloaded", map[string]int{"fewer --nodes": 0}},
	} {
		tr, err := run.NewTrial(total.Target, store.Manifest{World: run.Simulator().Name, Nemesis: []string{"kill", "partition"}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		tr.Manifest.Services, tr.Manifest.Aim, tr.Manifest.Budget = c.services, c.aim, c.budget
		if c.services != nil {
			tr.Manifest.Nodes = len(c.services)
		}
		stats := health.Stats(health.StatsOptions{Faults: tr.Manifest.Nemesis, MinOps: 2})
		r := checker.Excuse(stats, func(histories.History) string { return c.late }).Check(t.Context(), partitioned(t, "5", 0))
		got := sentences(advice(tr, r, true, false))
		for piece, n := range c.want {
			if strings.Count(got, piece) != n {
				t.Errorf("%+v: want %q %d times in %q", c, piece, n, got)
			}
		}
	}
}

func TestAdviceNamesWhatLeftTooFewNodes(t *testing.T) {
	kill := []string{"kill"}
	for _, c := range []struct {
		m    store.Manifest
		want string // the beginning of the only advice
	}{
		{store.Manifest{Nemesis: kill, Nodes: 5, Aim: "all", Budget: "all"}, "--aim one (currently all)"},
		{store.Manifest{Nemesis: kill, Nodes: 9, Aim: "partition=halves; kill=majority", Budget: "all"}, "--aim one (currently partition"},
		{store.Manifest{Nemesis: kill, Nodes: 5, Aim: "n1,n2,n3", Budget: "all"}, "--aim one (currently n1,n2,n3)"},
		{store.Manifest{Nemesis: kill, Nodes: 5, Aim: "primaries", Budget: "all"}, "a smaller --budget (currently all)"},
		{store.Manifest{Nemesis: kill, Nodes: 2, Aim: "all", Budget: "all"}, "more --nodes"},
		{store.Manifest{Nemesis: kill, Nodes: 5, Budget: "all"}, "a smaller --budget (currently all)"},
		{store.Manifest{Nemesis: kill, Nodes: 5, Budget: "3; voter=3"}, "a smaller --budget (currently 3"},
		{store.Manifest{Nemesis: kill, Nodes: 5, Budget: "2"}, "--aim one, "},
		{store.Manifest{Nemesis: kill, Nodes: 3, Aim: "one", Budget: "minority"}, "more --nodes"},
		{store.Manifest{Nemesis: kill, Nodes: 2, Aim: "one", Budget: "1"}, "more --nodes"},
		{store.Manifest{Nemesis: kill, Nodes: 5, Budget: "all", Schedule: true}, "faults with fewer victims"},
		{store.Manifest{Nemesis: kill, Nodes: 1, Aim: "all", Budget: "minority", Services: []string{"db"}}, "--aim at nodes that the system can do without (currently all)"},
		{store.Manifest{Nodes: 5, Budget: "all"}, ""},
	} {
		got := keepServing(c.m, false)
		if len(got) != min(len(c.want), 1) || !strings.HasPrefix(sentences(got), c.want) {
			t.Errorf("--aim %q --budget %q of %d nodes: %q, want %q", c.m.Aim, c.m.Budget, c.m.Nodes, got, c.want)
		}
	}
}

func TestTriggerAdviceLacksTheRunsOwnFlags(t *testing.T) {
	var occurred fact.Builder
	occurred.Add(fact.Events.Is(3))
	plain := store.Manifest{Nemesis: []string{"stop"}, Budget: "minority"}
	advised := store.Manifest{Nemesis: []string{"partition"}, Budget: "all", Aim: "app"}
	for _, c := range []struct {
		on, flags string
		anomaly   checker.Anomaly
	}{
		{nemesis.OnLeader, "kill or partition", checker.Anomaly{}},
		{nemesis.OnLeader, "pause or partition", checker.Anomaly{Facts: occurred.Map}},
		{nemesis.OnLeader, "a larger --budget", checker.Anomaly{Facts: occurred.Map}},
		{nemesis.OnSend, "--aim app", checker.Anomaly{}},
	} {
		if got := strings.Join(triggerAdvice(plain, c.on, c.anomaly), "; "); !strings.Contains(got, c.flags) {
			t.Errorf("a run without %s gets the advice %q", c.flags, got)
		}
		if got := strings.Join(triggerAdvice(advised, c.on, c.anomaly), "; "); strings.Contains(got, c.flags) {
			t.Errorf("a run with %s gets the advice %q", c.flags, got)
		}
	}
}

func TestOvertimeWithAnAimIsNotCalledMild(t *testing.T) {
	if got := overtimeFaults(store.Manifest{Aim: "all"}); strings.Contains(got, "mild") || !strings.Contains(got, "--aim all") {
		t.Error(got)
	}
}
