package txn

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// tally counts what the random histories of a test covered.
type tally map[string]int

func (seen tally) demand(t *testing.T, times int, names ...string) {
	t.Helper()
	t.Log(seen)
	for _, name := range names {
		if seen[name] < checkertest.Due(times) {
			t.Errorf("%s: seen %d times", name, seen[name])
		}
	}
}

// agree compares a checker with the definition of three of the models. An anomaly must be
// real, and so must each model that it rules out. A valid verdict must be proven.
func agree(t *testing.T, r *rand.Rand, plain plainHistory, o Options, models []string, seen tally) {
	t.Helper()
	h, d := plain.history(t), define(plain, o.Versions)
	of := RWRegister
	if plain.lists {
		of = ListAppend
	}
	readsWritten := false
	for _, read := range d.reads {
		for _, keys := range d.writes {
			readsWritten = readsWritten || keys>>read.key&1 != 0
		}
	}
	for i := range 3 {
		o.Model = models[r.IntN(len(models))]
		res := of(o).Check(t.Context(), h)
		holds, defined := d.holds(o.Model)
		switch {
		case res.Verdict == checker.Vacuous && len(d.reads) == 0:
		case res.Verdict == checker.Vacuous && !readsWritten && (holds || !defined):
		case res.Verdict == checker.Unknown && strings.HasSuffix(o.Model, "read-uncommitted") && slices.Contains(checkertest.KindsOf(res.Permitted), "incompatible-order"):
		case res.Verdict != checker.Valid && res.Verdict != checker.Invalid:
			t.Fatalf("%s: %v: %s%s", o.Model, res.Verdict, res.Why, checkertest.Show(h))
		case res.Unproven != "":
			t.Fatalf("%s: %s%s", o.Model, res.Unproven, checkertest.Show(h))
		case !defined:
		case holds == (res.Verdict == checker.Valid):
			seen[res.Verdict.String()]++
		default:
			t.Fatalf("%s: %v %+v, by definition %v%s", o.Model, res.Verdict, res.Anomalies, holds, checkertest.Show(h))
		}
		if i > 0 && len(models) == len(definedModels) {
			continue
		}
		for _, model := range slices.Concat(res.Not, res.AlsoNot) {
			if slices.Contains(definedModels, model) {
				if holds, _ := d.holds(model); holds {
					t.Fatalf("%s: %+v %+v rule out %s, which holds%s", o.Model, res.Anomalies, res.Permitted, model, checkertest.Show(h))
				}
			}
		}
		checkAnomalies(t, of(o), res, h, seen)
		for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
			if checkSentences(t, plain, h, a); hasCases(a) {
				seen["cases"]++
			}
		}
	}
}

// checkAnomalies checks the sentences of each anomaly, and that the first of each kind has an
// excerpt which shows it, or one at least as grave.
func checkAnomalies(t *testing.T, c checker.Checker, res checker.Result, h histories.History, seen tally) {
	t.Helper()
	all := slices.Concat(res.Anomalies, res.Permitted)
	for i, a := range all {
		checkertest.CheckAnomaly(t, res, a, h)
		for _, step := range a.Steps {
			checkertest.CheckAnomaly(t, res, checker.Anomaly{Kind: a.Kind, Ops: a.Ops, Why: step}, h)
		}
		if i > 0 && all[i-1].Kind == a.Kind {
			continue
		}
		seen[a.Kind]++
		excerpt := checkertest.History(t, a.Excerpt)
		again := c.Check(t.Context(), excerpt)
		kinds := checkertest.KindsOf(slices.Concat(again.Anomalies, again.Permitted))
		switch {
		case slices.Contains(kinds, "garbage-read") && !slices.Contains(checkertest.KindsOf(all), "garbage-read"):
			t.Fatalf("the excerpt of %s lacks a write:%s\nof%s", a.Kind, checkertest.Show(excerpt), checkertest.Show(h))
		case slices.Contains(kinds, a.Kind):
		case rulesOutAsMuch(again, a.Kind):
			seen["excerpt with a graver anomaly"]++
		case slices.Contains(kinds, "incompatible-order") && slices.Contains(checkertest.KindsOf(all), "incompatible-order"):
			// Another read is the longest there.
		case i >= len(res.Anomalies) && isAxiom(a.Kind) && res.Checker == "rw-register":
			// A permitted violation of an axiom is only looked for next to a G-single.
		default:
			t.Fatalf("the excerpt of %s (%s) has %q %s:%s\nof%s", a.Kind, a.Why, kinds, again.Why, checkertest.Show(excerpt), checkertest.Show(h))
		}
	}
}

// rulesOutAsMuch reports whether a result rules out all models that a kind does.
func rulesOutAsMuch(r checker.Result, kind string) bool {
	not, _ := extended().ruledOut([]string{kind})
	return len(not) > 0 && !slices.ContainsFunc(not, func(m string) bool { return !slices.Contains(r.Not, m) && !slices.Contains(r.AlsoNot, m) })
}

var commonKinds = []string{
	"valid", "invalid", "garbage-read", "G1a", "G1b", "internal", "non-repeatable-read", "lost-update", "fractured-read", "non-monotonic-read",
	"G-single-item", "G2-item", "long-fork", "G-nonadjacent-item", "G1c-realtime", "G-single-item-process", "G-single-item-realtime",
}

func TestListAppendAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 12000, func(t *testing.T, r *rand.Rand) {
		agree(t, r, randomHistory(r, true, 2+r.IntN(5)), Options{}, definedModels, seen)
	})
	seen.demand(t, 10, append(commonKinds, "G0", "incompatible-order", "duplicate-elements", "G-cursor")...)
}

func TestRWRegisterAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 12000, func(t *testing.T, r *rand.Rand) {
		agree(t, r, randomHistory(r, false, 2+r.IntN(5)), Options{}, definedModels, seen)
	})
	seen.demand(t, 10, commonKinds...)
}

// Causal histories of blind writes can only be refuted by inferring the order of their values.
func TestInferenceAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		for {
			plain := blindHistory(r)
			d := define(plain, false)
			if causal, _ := d.holds("strong-session-causal"); causal {
				if strict, _ := d.holds("strict-serializable"); !strict {
					agree(t, r, plain, Options{}, definedModels[slices.Index(definedModels, "prefix"):], seen)
					return
				}
			}
		}
	})
	seen.demand(t, 20, "valid", "G-single-item-realtime", "G2-item", "G2-item-process", "G2-item-realtime", "G-nonadjacent-item", "cases")
}

// With the order of all values the checker is exact.
func TestRWRegisterWithVersionsAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 12000, func(t *testing.T, r *rand.Rand) {
		plain := randomHistory(r, false, 2+r.IntN(5))
		agree(t, r, plain, Options{Sources: Sources{Versions: true}}, definedModels, seen)
	})
	seen.demand(t, 10, "valid", "invalid", "G0-realtime", "G-single-item", "G2-item")
}

func TestWeakIsolationAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 8000, func(t *testing.T, r *rand.Rand) {
		plain := randomHistory(r, false, 2+r.IntN(6))
		h, d := plain.history(t), define(plain, false)
		for _, level := range []string{"RC", "RA", "TCC"} {
			c := WeakIsolation(WeakIsolationOptions{Level: level})
			res := c.Check(t.Context(), h)
			if holds, _ := d.holds(level); holds == (res.Verdict == checker.Invalid) || res.Verdict == checker.Unknown {
				t.Fatalf("%s: %v %+v, by definition %v%s", level, res.Verdict, res.Anomalies, holds, checkertest.Show(h))
			}
			checkAnomalies(t, c, res, h, seen)
			for _, a := range res.Anomalies {
				checkSentences(t, plain, h, a)
			}
		}
	})
	seen.demand(t, 10, "RC-violation", "RA-violation", "CC-violation", "CyclicCO", notMyOwnWrite, nonRepeatableRead)
}

// Each list by itself is judged as if the transactions had nothing else.
func TestEachListAgreesWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 6000, func(t *testing.T, r *rand.Rand) {
		plain := randomHistory(r, true, 2+r.IntN(5))
		model := []string{"serializable", "strong-session-serializable", "strict-serializable"}[r.IntN(3)]
		holds := true
		for key := range 3 {
			one := plainHistory{lists: true, txns: slices.Clone(plain.txns)}
			for i := range one.txns {
				one.txns[i].mops = slices.DeleteFunc(slices.Clone(one.txns[i].mops), func(m plainMop) bool { return m.key != key })
			}
			ok, _ := define(one, false).holds(model)
			holds = holds && ok
		}
		h, c := plain.history(t), ListAppend(Options{Model: model, EachList: true})
		res := c.Check(t.Context(), h)
		if holds == (res.Verdict == checker.Invalid) || res.Verdict == checker.Unknown {
			t.Fatalf("%s: %v %+v, by definition %v%s", model, res.Verdict, res.Anomalies, holds, checkertest.Show(h))
		}
		if whole, _ := define(plain, false).holds(model); holds && !whole {
			seen["only each list"]++
		}
		checkAnomalies(t, c, res, h, seen)
	})
	seen.demand(t, 20, "only each list", "G-single-item-process", "G-single-item-realtime")
}

// Sources that hold for the history never make it invalid, and for single micro-operations on
// one key they decide it.
func TestSourcesOfOrder(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 6000, func(t *testing.T, r *rand.Rand) {
		plain := randomHistory(r, false, 2+r.IntN(6))
		single := r.IntN(2) == 0
		for i := 0; single && i < len(plain.txns); i++ {
			plain.txns[i].mops = slices.DeleteFunc(plain.txns[i].mops, func(m plainMop) bool { return m.key != 0 })
			plain.txns[i].mops = plain.txns[i].mops[:min(len(plain.txns[i].mops), 1)]
		}
		plain.txns = slices.DeleteFunc(plain.txns, func(t plainTxn) bool { return len(t.mops) == 0 })
		h, d := plain.history(t), define(plain, false)
		for model, s := range map[string]Sources{
			"strict-serializable":         {WFRKeys: true, LinearizableKeys: true},
			"strong-session-serializable": {WFRKeys: true, SequentialKeys: true},
		} {
			c := RWRegister(Options{Model: model, Lattice: "elle", Sources: s})
			res := c.Check(t.Context(), h)
			holds, _ := d.holds(model)
			if invalid := res.Verdict == checker.Invalid; holds && invalid || single && !d.impossible && !holds && !invalid || res.Verdict == checker.Unknown {
				t.Fatalf("%s: %v %+v, by definition %v%s", model, res.Verdict, res.Anomalies, holds, checkertest.Show(h))
			}
			for _, a := range res.Anomalies {
				checkertest.CheckAnomaly(t, res, a, h)
				seen[a.Kind]++
			}
		}
	})
	seen.demand(t, 20, "cyclic-versions")
}
