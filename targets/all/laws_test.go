package all

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
)

// These tests hold the checkers of patterns and of health to the first two laws of docs/internals/verdicts.md#laws, in
// short runs of every target and workload. Each seed has other flags.
//
//	go test ./targets/all -run TestLaw -seeds 20

// unsimulated has the checkers that judge no simulated run, with the reason why the laws need no test.
var unsimulated = map[string]string{
	"answers":              "only real systems make its promise; the tests of internal/blackbox/shipped/all hold it to the laws",
	"deployment":           "only real systems are upgraded, and failed requests are its evidence",
	"outages":              "only --max-outage selects it, and failed requests are its evidence",
	"logs":                 "it reads the logs of containers, and no answers",
	"replicas":             "only real systems have its probe; the tests of internal/blackbox/shipped/all hold it to the laws",
	"stalls":               "it measures the harness, and has no anomalies",
	"unhandled-exceptions": "it counts errors, and has no anomalies",
}

// missingAnswers has the anomalies for which a timeout is evidence, with the reason.
var missingAnswers = map[string]string{
	"unavailable": "the rule demands answers during faults",
	"no-progress": "the rule demands a commit or an answer after the last fault",
	"no-recovery": "the rule demands answers after the last fault",
}

// loadTime is the duration of the load in these runs.
const loadTime = 3 * time.Second

// eachWorkload calls f with a short run without faults, for every target, workload and seed. The
// target promises a guarantee with the run's flags. The seeds take turns with its promises.
func eachWorkload(t *testing.T, f func(t *testing.T, target targets.Target, m store.Manifest)) {
	short.Skip(t, "runs of every workload")
	for _, target := range Targets() {
		for _, workload := range target.WorkloadNames() {
			promises := slices.DeleteFunc(slices.Clone(target.Promises), func(p targets.Promise) bool { return p.Workload != workload })
			for seed := *first; seed < *first+max(*seeds, 1); seed++ {
				m := store.Manifest{Seed: seed, Workload: workload, TimeLimit: loadTime, Rate: 80, Interval: time.Second}
				m.Flags = promises[seed%uint64(len(promises))].When
				if *seeds > 0 {
					m.Flags = drawn(target, m.Flags, seed)
				}
				t.Run(fmt.Sprintf("%s/%s/%d", target.Name, workload, seed), func(t *testing.T) {
					t.Log(flagsOf(m.Flags))
					f(t, target, m)
				})
			}
		}
	}
}

// A new checker must judge some workload, so that the tests of the laws reach it.
func TestLawsCoverEveryChecker(t *testing.T) {
	judges := map[string]bool{}
	for _, target := range Targets() {
		for _, workload := range target.WorkloadNames() {
			tr, err := run.NewTrial(target, store.Manifest{Workload: workload}, nil)
			if err != nil {
				t.Fatal(err)
			}
			for _, part := range partsOf(tr.Checker().Check(t.Context(), historyOf(t, nil))) {
				judges[part.Checker] = true
			}
		}
	}
	for _, d := range slices.Concat(pattern.Declarations(), health.Declarations()) {
		if exempt := unsimulated[d.Name] != ""; exempt == judges[d.Name] {
			t.Errorf("checker %s judges a workload: %t; it is listed in unsimulated: %t. Want one of the two", d.Name, judges[d.Name], exempt)
		}
	}
}

func TestLawMissingEvidenceBlamesNobody(t *testing.T) {
	eachWorkload(t, func(t *testing.T, target targets.Target, m store.Manifest) {
		random := rand.New(rand.NewPCG(m.Seed, uint64(len(t.Name()))))
		faults := names(run.Simulator().Promised(target, m))
		random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
		m.Nemesis = faults[:min(4, len(faults))]
		tr, h, r := play(t, target, m, nil)
		if r.Verdict == checker.Invalid || r.Verdict == checker.Unknown {
			t.Fatalf("the whole history under %v is %s: %s%s", m.Nemesis, r.Verdict, r.Why, anomalies(r))
		}
		judge := func(what string, ops []histories.Op, exempt map[string]string) {
			r := tr.Checker().Check(t.Context(), historyOf(t, ops))
			for _, kind := range run.Kinds(r) {
				if exempt[kind] == "" {
					a := r.Anomalies[slices.IndexFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == kind })]
					t.Errorf("%s: %s: %s: %s", what, a.Part, kind, a.Why)
				}
			}
		}
		ops := opsOf(h)
		for _, n := range cuts(random, ops) {
			judge(fmt.Sprintf("the first %d of %d ops", n, len(ops)), ops[:n], nil)
		}
		for _, share := range []float64{0.05, 0.5, 1} {
			judge(fmt.Sprintf("timeouts for %v of the answers", share), withTimeouts(h, func(histories.Op) bool { return random.Float64() < share }), missingAnswers)
		}
		judge("timeouts for the load", withTimeouts(h, func(op histories.Op) bool { return !op.Final }), missingAnswers)
		judge("timeouts for the final operations", withTimeouts(h, func(op histories.Op) bool { return op.Final }), missingAnswers)
	})
}

// cuts returns lengths of prefixes: around the first operation and the first final one, and random
// ones during the load and during the final phase.
func cuts(random *rand.Rand, ops []histories.Op) []int {
	load := slices.IndexFunc(ops, func(op histories.Op) bool { return op.Process.Client() })
	final := max(load, slices.IndexFunc(ops, func(op histories.Op) bool { return op.Final }))
	all := []int{load, load + 1, final, final + 1}
	for range 3 {
		all = append(all, random.IntN(final+1), final+random.IntN(len(ops)-final))
	}
	return all
}

// withTimeouts returns the ops of h, with a timeout in place of the answer to each chosen invocation.
// As in a run, the client then goes on as a new process.
func withTimeouts(h histories.History, chosen func(histories.Op) bool) []histories.Op {
	const generation = 100_000 // more than the processes of a run
	ops := opsOf(h)
	shift := map[histories.Process]histories.Process{}
	for i, op := range ops {
		if !op.Process.Client() {
			continue
		}
		ops[i].Process += shift[op.Process]
		if answered := op.Type == histories.OK || op.Type == histories.Fail; answered && chosen(ops[h.Pair(i)]) {
			ops[i] = ops[h.Pair(i)]
			ops[i].Index, ops[i].Time, ops[i].Type, ops[i].Error = i, op.Time, histories.Info, "timeout"
			shift[op.Process] += generation
		}
	}
	return ops
}

func opsOf(h histories.History) []histories.Op {
	ops := make([]histories.Op, h.Len())
	for i, op := range h.All() {
		ops[i] = op
	}
	return ops
}

func historyOf(t *testing.T, ops []histories.Op) histories.History {
	t.Helper()
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// partsOf returns the results of the single checkers in r.
func partsOf(r checker.Result) (parts []checker.Result) {
	if len(r.Parts) == 0 {
		return []checker.Result{r}
	}
	for _, p := range r.Parts {
		parts = append(parts, partsOf(p)...)
	}
	return parts
}
