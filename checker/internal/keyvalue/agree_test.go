package keyvalue_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories"
)

var (
	definedGuarantees = []string{"read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"}
	definedModels     = slices.Concat([]string{"sequential", "causal", "causal-memory", "weak-causal", "pram"}, definedGuarantees)
)

// forEachModel runs a subtest for each model, and the subtest "together" for sets of them. pick
// returns the models for one history.
func forEachModel(t *testing.T, test func(t *testing.T, pick func(*rand.Rand) []string)) {
	for _, model := range definedModels {
		t.Run(model, func(t *testing.T) {
			t.Parallel()
			test(t, func(*rand.Rand) []string { return []string{model} })
		})
	}
	t.Run("together", func(t *testing.T) {
		t.Parallel()
		test(t, func(r *rand.Rand) (models []string) {
			for _, i := range r.Perm(len(definedGuarantees))[:2+r.IntN(3)] {
				models = append(models, definedGuarantees[i])
			}
			return models
		})
	})
}

// sampleHistories calls f for n histories with the flag -rounds 1, and for a two-hundredth of them
// without it. It returns their number.
func sampleHistories(t *testing.T, n int, f func(t *testing.T, r *rand.Rand)) (total int) {
	const batch = 20
	checkertest.Sample(t, n/batch, func(t *testing.T, r *rand.Rand) {
		for range max(1, checkertest.Due(batch)) {
			total++
			if !t.Failed() {
				f(t, r)
			}
		}
	})
	return total
}

// demandShare fails the test unless each event occurred in one of 500 histories at least.
func demandShare(t *testing.T, counts map[string]int, total int, events []string) {
	t.Helper()
	for _, event := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d of %d: %s", counts[event], total, event)
	}
	for _, event := range events {
		if checkertest.Many() && counts[event]*500 < total {
			t.Errorf("%s: only %d of %d histories", event, counts[event], total)
		}
	}
}

// hearing is a history with the checker's result for it.
type hearing struct {
	*testing.T
	calls    []call
	models   []string
	notation notation
	checker  checker.Checker
	history  histories.History
	result   checker.Result
}

// hear writes the calls in a random notation, and lets the checker judge them.
func hear(t *testing.T, r *rand.Rand, calls []call, models []string) hearing {
	h := hearing{T: t, calls: calls, models: models, notation: randomNotation(r, calls)}
	var err error
	if h.checker, err = checker.Registry(object.Declarations()).ByName("key-value", h.notation.options(models)); err != nil {
		t.Fatal(err)
	}
	h.history = h.notation.history(t, r, calls)
	h.result = h.checker.Check(t.Context(), h.history)
	return h
}

func (h hearing) failf(format string, args ...any) {
	h.Helper()
	h.Errorf(format, args...)
	h.Logf("calls %v\noptions %s%s\n%s %s", h.calls, histories.Encode(h.notation.options(h.models)), checkertest.ShowJSON(h.history), h.result.Verdict, h.result.Why)
	for _, a := range h.result.Anomalies {
		h.Logf("%s %v: %s\n%s", a.Kind, a.Ops, a.Why, strings.Join(a.Steps, "\n"))
	}
}

// expect fails the test unless the verdict says whether the models hold. It may be Vacuous if no
// read returned the write of another session, and Unknown if writes have ceased to arrive.
func (h hearing) expect(holds bool) {
	h.Helper()
	switch v := h.result.Verdict; {
	case v == checker.Invalid && holds:
		h.failf("false alarm")
	case v != checker.Invalid && !holds:
		h.failf("miss")
	case v == checker.Vacuous && communicates(h.calls), v == checker.Unknown && !(strings.Contains(h.result.Why, "only lags") && h.stalls()):
		h.failf("no verdict")
	}
}

func communicates(calls []call) bool {
	return slices.ContainsFunc(calls, func(r call) bool {
		return !r.write && r.outcome == histories.OK && slices.ContainsFunc(calls, func(w call) bool {
			happened := w.outcome == histories.OK || w.outcome == histories.Info && w.value != 0
			return w.write && happened && w.session != r.session && w.key == r.key && w.value == r.value
		})
	})
}

// stalls reports whether some process missed spread.Enough writes of other processes, all of them later
// than each such write that it has read. It also tries all processes together as one reader.
func (h hearing) stalls() bool {
	calls, spans := h.notation.calls(h.T, h.history), slices.Collect(h.history.Spans())
	process := func(i int) histories.Process { return h.history.Process(spans[i].Begin) }
	stallsFor := func(isReader func(i int) bool) bool {
		missed := 0
		for w, write := range calls {
			arrived, wasDue := false, false
			for r, read := range calls {
				if write.write && !read.write && read.outcome == histories.OK && read.key == write.key && isReader(r) && process(r) != process(w) {
					arrived = arrived || read.value == write.value
					wasDue = wasDue || write.outcome == histories.OK && spans[w].End < spans[r].Begin
				}
			}
			if arrived {
				missed = 0
			} else if wasDue {
				missed++
			}
		}
		return missed >= spread.Enough
	}
	return stallsFor(func(int) bool { return true }) || slices.ContainsFunc(spans, func(s histories.Span) bool {
		return stallsFor(func(r int) bool { return process(r) == h.history.Process(s.Begin) })
	})
}

// dueKinds are the kinds of anomalies that the random histories must show, by subtest. All must
// also show ThinAirRead and AbortedRead.
var dueKinds = map[string][]string{
	"sequential":          {"nonsequential"},
	"causal":              {"CyclicCO", "WriteCOInitRead", "WriteCORead", "CyclicCF"},
	"causal-memory":       {"CyclicCO", "WriteCOInitRead", "WriteCORead", "WriteHBInitRead", "CyclicHB"},
	"weak-causal":         {"CyclicCO", "WriteCOInitRead", "WriteCORead"},
	"pram":                {"PRAM-violation", "read-your-writes", "monotonic-reads", "monotonic-writes"},
	"read-your-writes":    {"read-your-writes"},
	"monotonic-reads":     {"monotonic-reads"},
	"monotonic-writes":    {"monotonic-writes"},
	"writes-follow-reads": {"writes-follow-reads", "CyclicCO"},
	"together":            definedGuarantees,
}

// TestAgreesWithDefinition compares the checker with the brute force. It also judges each history
// in a second notation and interleaving, which must not change the verdict.
func TestAgreesWithDefinition(t *testing.T) {
	forEachModel(t, func(t *testing.T, pick func(*rand.Rand) []string) {
		counts := map[string]int{}
		total := sampleHistories(t, 100_000, func(t *testing.T, r *rand.Rand) {
			calls, models := smallCalls(r), pick(r)
			holds := holdsByDefinition(calls, models...)
			h := hear(t, r, calls, models)
			h.expect(holds)
			for _, model := range slices.Concat(h.result.Not, h.result.AlsoNot) {
				if slices.Contains(definedModels, model) && holdsByDefinition(calls, model) {
					h.failf("%s holds, but is among %v and %v", model, h.result.Not, h.result.AlsoNot)
				}
			}
			if !t.Failed() {
				h.checkAnomalies(holdsByDefinition)
			}
			if again := hear(t, r, calls, models); again.result.Verdict != h.result.Verdict {
				again.failf("the verdict was %s in another notation", h.result.Verdict)
			}
			for _, event := range append(checkertest.Kinds(h.result), h.result.Verdict.String()) {
				counts[event]++
			}
		})
		_, subtest, _ := strings.Cut(t.Name(), "/")
		demandShare(t, counts, total, append([]string{"valid", "ThinAirRead", "AbortedRead"}, dueKinds[subtest]...))
	})
}

// TestRepeatedValuesByDefinition demands no wrong verdict if writes repeat a value, the initial one
// included.
func TestRepeatedValuesByDefinition(t *testing.T) {
	sampleHistories(t, 100_000, func(t *testing.T, r *rand.Rand) {
		calls := smallCalls(r)
		merged, into := 1+r.IntN(2), r.IntN(2)
		for i := range calls {
			if calls[i].value == merged {
				calls[i].value = into
			}
		}
		model := definedModels[r.IntN(len(definedModels))]
		if h := hear(t, r, calls, []string{model}); h.result.Verdict != checker.Unknown {
			h.expect(holdsForSomeSources(calls, model))
		}
	})
}

// TestAgreesWithPatterns compares the checker with the naive search for bad patterns, on histories
// that are long enough for its shortcuts to matter.
func TestAgreesWithPatterns(t *testing.T) {
	forEachModel(t, func(t *testing.T, pick func(*rand.Rand) []string) {
		counts := map[string]int{}
		total := sampleHistories(t, 3000, func(t *testing.T, r *rand.Rand) {
			models, sessions := pick(r), 2+r.IntN(7)
			if models[0] == "sequential" {
				sessions = min(sessions, 4) // the naive search is exponential in their number
			}
			calls := replicatedCalls(r, 50+r.IntN(1+r.IntN(250)), sessions, 1+r.IntN(8))
			for range r.IntN(3) {
				calls = mutated(r, calls)
			}
			h := hear(t, r, calls, models)
			if h.expect(holdsByPatterns(calls, models...)); !t.Failed() {
				h.checkAnomalies(holdsByPatterns)
			}
			counts[h.result.Verdict.String()]++
		})
		demandShare(t, counts, total, []string{"valid"})
	})
}

// TestDefinitionsSeparateModels verifies the test's own tools. The two oracles agree, the models
// have the order that the literature proves, and the random histories fall between all of them.
func TestDefinitionsSeparateModels(t *testing.T) {
	const three = "read-your-writes,monotonic-reads,monotonic-writes"
	implies := map[string][]string{
		"sequential":    {"causal", "causal-memory"},
		"causal":        {"weak-causal", "monotonic-reads"},
		"causal-memory": {"weak-causal", "pram", three + ",writes-follow-reads"},
		"weak-causal":   {"read-your-writes", "monotonic-writes", "writes-follow-reads"},
		"pram":          {three},
		three:           {"read-your-writes", "monotonic-reads", "monotonic-writes"},
	}
	due := []string{"causal, not causal-memory", "causal-memory, not causal", "pram, not weak-causal", "weak-causal, not pram"}
	for stronger, all := range implies {
		for _, weaker := range all {
			if !strings.HasSuffix(weaker, ",writes-follow-reads") {
				due = append(due, weaker+", not "+stronger)
			}
		}
	}
	models := append(slices.Clone(definedModels), three, three+",writes-follow-reads")
	counts := map[string]int{}
	total := sampleHistories(t, 100_000, func(t *testing.T, r *rand.Rand) {
		calls, holds := smallCalls(r), map[string]bool{}
		for _, model := range models {
			holds[model] = holdsByDefinition(calls, strings.Split(model, ",")...)
			if holds[model] != holdsByPatterns(calls, strings.Split(model, ",")...) {
				t.Errorf("%v: %s is %v by definition, but not by the patterns", calls, model, holds[model])
			}
		}
		for stronger, all := range implies {
			if i := slices.IndexFunc(all, func(weaker string) bool { return !holds[weaker] }); holds[stronger] && i >= 0 {
				t.Errorf("%v: %s holds, but %s does not", calls, stronger, all[i])
			}
		}
		for _, separation := range due {
			if yes, no, _ := strings.Cut(separation, ", not "); holds[yes] && !holds[no] {
				counts[separation]++
			}
		}
	})
	demandShare(t, counts, total, due)
}
