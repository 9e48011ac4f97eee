package linear

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// byPorcupine lets porcupine decide whether part is linearizable, within so many steps.
func byPorcupine[S comparable, C any](ctx context.Context, m Model[S, C], part []span[C], limit int) (linearizable, decided bool) {
	s := &stepper[S, C]{m: m, ctx: ctx, limit: limit}
	ok := porcupine.CheckOperations(s.model(), operations(part))
	return ok, ok || !s.exceeded
}

// searchesAgree fails the test unless each search, with and without the model's reductions,
// agrees with want. The depth-first and the narrow search may miss an order.
func searchesAgree[S comparable, C any](t *testing.T, m Model[S, C], part []span[C], want bool, h histories.History) {
	t.Helper()
	stuck := -1
	for _, reduce := range []bool{false, true} {
		meter := newMeter(t.Context(), 0, 0)
		p := newPlan(m, entries(part), reduce, meter)
		out := p.sweep(meter, 0)
		if !out.decided || (out.stuck < 0) != want || reduce && out.stuck != stuck {
			t.Errorf("breadth first, reduced %v: %+v, want %v, stuck at %d%s", reduce, out, want, stuck, checkertest.Show(h))
		}
		stuck = out.stuck
		if out := p.sweep(meter, 1); out.decided && out.stuck != stuck {
			t.Errorf("narrow, reduced %v: %+v, want %v%s", reduce, out, want, checkertest.Show(h))
		}
		switch out, _ := p.dive(meter); {
		case out.decided:
			if err := m.verify(part, out.order); err != nil {
				t.Errorf("depth first, reduced %v: %v%s", reduce, err, checkertest.Show(h))
			}
		case want && p.optional == 0:
			t.Errorf("depth first, reduced %v: no order%s", reduce, checkertest.Show(h))
		}
	}
}

// enginesAgree compares every algorithm and the checker with the definition, for a history of
// one object. It returns the kind of anomaly or "valid", and how the checker found out.
func enginesAgree[S comparable, C any](t *testing.T, m Model[S, C], h histories.History) string {
	t.Helper()
	_, parts, err := m.split(h)
	if err != nil {
		t.Fatal(err)
	}
	if len(parts) == 0 {
		return "empty"
	}
	part, kind := parts[0], "valid"
	searchesAgree(t, m, part, byDefinition(m, part), h)
	if !byDefinition(m, part) {
		late := slices.Clone(part)
		for i, s := range late {
			if m.Reads != nil && m.Reads(s.call) && h.Type(s.end) == histories.OK && !h.Final(s.begin) {
				late[i].begin = -1
			}
		}
		if kind = "nonlinearizable"; byDefinition(m, late) {
			kind = "stale-read"
		}
		searchesAgree(t, m, late, kind == "stale-read", h)
	}
	r := standAlone(t, Linearizable(m, Options{}), h)
	got := slices.DeleteFunc(checkertest.Kinds(r), func(kind string) bool { return kind == "applied-twice" })
	if slices.Equal(got, []string{"unexpected"}) && m.values.ofRegisters {
		got[0] = "nonlinearizable" // the definition does not tell them apart
	}
	if r.Verdict == checker.Valid || r.Verdict == checker.Vacuous {
		got = append(got, "valid")
	}
	if !slices.Equal(got, []string{kind}) {
		t.Errorf("%v %s %+v, by definition %s%s", r.Verdict, r.Why, r.Anomalies, kind, checkertest.Show(h))
	}
	if r.Stats["objects-by-shape"] == 1 {
		return kind + " by shape"
	}
	return kind + " by search"
}

// standAlone returns the result of c for h. It fails the test unless the calls of each anomaly,
// checked by themselves, show the same kind, and a value without a writer only if h does.
func standAlone(t *testing.T, c checker.Checker, h histories.History) checker.Result {
	t.Helper()
	r := c.Check(t.Context(), h)
	for _, a := range r.Anomalies {
		checkertest.CheckAnomaly(t, r, a, h)
		alone := cutOut(t, h, a)
		again := c.Check(t.Context(), alone)
		if !slices.ContainsFunc(again.Anomalies, func(b checker.Anomaly) bool {
			same := func(text string) bool { return strings.Contains(a.Why, text) == strings.Contains(b.Why, text) }
			return a.Kind == b.Kind && same("nobody wrote") && same("but failed")
		}) {
			t.Errorf("%s %v %s\nalone: %v %s %+v%s\nof:%s", a.Kind, a.Ops, a.Why, again.Verdict, again.Why, again.Anomalies, checkertest.Show(alone), head(h))
		}
	}
	return r
}

// head returns h as text, unless it is long.
func head(h histories.History) string {
	if h.Len() > 200 {
		return " a long history"
	}
	return checkertest.Show(h)
}

// cutOut returns the excerpt of an anomaly, or else the calls of its ops.
func cutOut(t *testing.T, h histories.History, a checker.Anomaly) histories.History {
	t.Helper()
	ops := a.Excerpt
	if ops == nil {
		for i, op := range h.All() {
			if slices.Contains(a.Ops, i) || slices.Contains(a.Ops, h.Pair(i)) {
				ops = append(ops, op)
			}
		}
	}
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}
