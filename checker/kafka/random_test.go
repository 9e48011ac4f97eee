package kafka

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

func TestCorrectServiceIsValid(t *testing.T) {
	valid := 0
	checkertest.Sample(t, 1000, func(t *testing.T, r *rand.Rand) {
		drain := r.IntN(2) == 0
		h := checkertest.History(t, render(simulate(r, 120, 1+r.IntN(3), pick(r, "assign", "subscribe"), "", drain)))
		got := New(Options{WWDeps: r.IntN(2) == 0, Drained: drain}).Check(t.Context(), h)
		if got.Verdict == checker.Valid {
			valid++
		} else if drain || got.Verdict != checker.Vacuous {
			t.Errorf("%v %s %v\n%s", got.Verdict, got.Why, sentences(got), checkertest.ShowJSON(h))
		}
	})
	if t.Logf("%d valid", valid); valid < checkertest.Due(950) {
		t.Errorf("only %d histories are valid", valid)
	}
}

func TestDefectsAreFound(t *testing.T) {
	for defect, kind := range defects {
		n := 200
		if kind == "G1c" { // two open transactions must poll each other's sends
			n = 2000
		}
		for seed := range uint64(3) {
			h := checkertest.History(t, render(simulate(checkertest.Rand(seed), n, 2, "assign", defect, true)))
			if got := checkertest.Kinds(New(Options{}).Check(t.Context(), h)); !slices.Contains(got, kind) {
				t.Errorf("a service that %s, seed %d: anomalies %q, want %s", defect, seed, got, kind)
			}
		}
	}
}

// mutate changes one observation.
func mutate(r *rand.Rand, requests []*request) {
	q := pick(r, requests...)
	var records []*record
	var polls []*micro
	for i := range q.mops {
		m := &q.mops[i]
		for j := range m.records {
			records = append(records, &m.records[j])
		}
		if !m.send {
			polls = append(polls, m)
		}
	}
	switch how := r.IntN(7); {
	case how == 0 && q.end != none:
		q.outcome = pick(r, histories.OK, histories.Fail, histories.Info)
	case how == 1 && len(records) > 0:
		pick(r, records...).offset = r.IntN(10) - 1
	case how == 2 && len(polls) > 0:
		pick(r, polls...).records = nil
	case how <= 4 && len(polls) > 0: // any message, even one of the future
		if other := pick(r, requests...); len(other.mops) > 0 {
			m := pick(r, polls...)
			m.records = append(m.records, pick(r, other.mops...).records...)
		}
	case how == 5:
		q.final = true
	case q.mops == nil && q.f != "crash":
		q.f, q.seeks = pick(r, "assign", "subscribe"), !q.seeks
	}
}

func sentences(r checker.Result) (all []string) {
	for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
		all = append(all, fmt.Sprintf("\n%s %v %s %q", a.Kind, a.Ops, a.Why, a.Steps))
	}
	return all
}

// counts returns the number of anomalies by kind.
func counts(r checker.Result) map[string]int {
	n := map[string]int{}
	maps.Copy(n, r.Truncated)
	for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
		n[a.Kind]++
	}
	return n
}

func TestAgreesWithOracle(t *testing.T) {
	seen := map[string]int{}
	all := slices.Sorted(maps.Keys(defects))
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		requests := simulate(r, 8+r.IntN(16), 1+r.IntN(2), pick(r, "assign", "assign", "subscribe"), pick(r, "", pick(r, all...)), r.IntN(2) == 0)
		for range r.IntN(5) {
			mutate(r, requests)
		}
		judge(t, r, requests, seen)
	})
	t.Log(seen)
	if seen["impure"] > seen["anomaly"]/25 && checkertest.Many() {
		t.Errorf("%d of %d excerpts have a kind of anomaly that their history lacks", seen["impure"], seen["anomaly"])
	}
	for _, kind := range append(declareKafka().Kinds, "valid", "vacuous") {
		if seen[kind] < checkertest.Due(20) {
			t.Errorf("%s occurred only %d times", kind, seen[kind])
		}
	}
}

// judge compares the checker with the oracle, under random options. It counts what occurs in seen.
func judge(t *testing.T, r *rand.Rand, requests []*request, seen map[string]int) {
	opts := Options{SubVia: pick(r, "", "", "assign", "subscribe"), Drained: r.IntN(8) == 0, WWDeps: r.IntN(2) == 0, ExactlyOnce: r.IntN(4) == 0}
	o := newOracle(requests, opts)
	h := checkertest.History(t, render(requests))
	got := New(opts).Check(t.Context(), h)
	compare(t, o, got)
	compareStats(t, o, got)
	for _, a := range slices.Concat(got.Anomalies, got.Permitted) {
		checkertest.CheckAnomaly(t, got, a, h)
		if !reproduce(t, o, h, got, a) {
			seen["impure"]++
		}
		seen["anomaly"]++
		seen[a.Kind]++
	}
	seen[got.Verdict.String()]++
	if t.Failed() {
		t.Logf("%+v: %v\n%s", opts, sentences(got), checkertest.ShowJSON(h))
	}
}

func compare(t *testing.T, o *oracle, got checker.Result) {
	// A cycle is reported unless one that implies it is.
	n, edges := counts(got), o.dependencies()
	classes := map[string]int{"G0": ww, "G0-process": ww | process, "G0-realtime": ww | process | realtime,
		"G1c": ww | wr, "G1c-process": ww | wr | process, "G1c-realtime": ww | wr | process | realtime}
	for kind, allowed := range classes {
		reported := false
		for other, needed := range classes {
			reported = reported || n[other] > 0 && needed&^allowed == 0
		}
		if reported != cyclic(edges, allowed) {
			t.Errorf("%s or a cycle that implies it is reported: %v", kind, reported)
		}
	}
	maps.DeleteFunc(n, func(kind string, _ int) bool { return classes[kind] != 0 })
	if !maps.Equal(n, o.counts) {
		t.Errorf("anomalies %v, want %v", n, o.counts)
	}
	for _, a := range got.Anomalies {
		if o.permits(a.Kind) {
			t.Errorf("%s is not permitted", a.Kind)
		}
	}
	for _, a := range got.Permitted {
		if !o.permits(a.Kind) {
			t.Errorf("%s is permitted", a.Kind)
		}
	}
	for _, a := range slices.Concat(got.Anomalies, got.Permitted) {
		if classes[a.Kind] == 0 && !o.proofs[fmt.Sprint(a.Kind, a.Ops, a.Key)] {
			t.Errorf("%s of key %s has the ops %v, want one of %v", a.Kind, a.Key, a.Ops, o.proofs)
		}
	}
	if got.Verdict != checker.Invalid && (got.Verdict == checker.Vacuous) != o.vacuous {
		t.Errorf("verdict %v, but vacuous is %v", got.Verdict, o.vacuous)
	}
	if got.Verdict == checker.Unknown || (got.Verdict == checker.Invalid) != (len(got.Anomalies) > 0) {
		t.Errorf("verdict %v: %s", got.Verdict, got.Why)
	}
}

func compareStats(t *testing.T, o *oracle, got checker.Result) {
	peak, end := 0, 2*len(o.requests)
	for _, q := range o.requests {
		peak = max(peak, len(o.unseen(q.end)))
	}
	lags, unseen := map[string]any{}, map[string]any{}
	for key := range 3 {
		if lag := o.lag(key); lag > 0 {
			lags[fmt.Sprint(key)] = time.Duration(10 * lag)
		}
		if n := len(filter(o.unseen(end), func(u use) bool { return u.key == key })); n > 0 {
			unseen[fmt.Sprint(key)] = n
		}
	}
	sent := filter(o.uses, func(u use) bool { return u.send })
	for name, want := range map[string]any{
		"sent": len(sent), "acknowledged": len(filter(sent, func(u use) bool { return u.by.ok() })),
		"polled": len(filter(sent, func(u use) bool { return o.polled(u.record) })),
		"unseen": len(o.unseen(end)), "unseen-peak": peak, "unseen-by-key": unseen, "consumed-again": o.repeats(),
		"worst-lag": time.Duration(10 * max(o.lag(0), o.lag(1), o.lag(2))), "worst-lag-by-key": lags,
	} {
		text := fmt.Sprint(want)
		if stat, ok := got.Stats[name]; fmt.Sprint(stat) != text && (ok || text != "0" && text != "map[]") {
			t.Errorf("%s is %v, want %v", name, stat, want)
		}
	}
}

// reproduce checks that an anomaly's excerpt has its kind, and so do its calls unchanged. It
// reports whether the excerpt has only kinds that r has.
func reproduce(t *testing.T, o *oracle, h histories.History, r checker.Result, a checker.Anomaly) (pure bool) {
	var whole []histories.Op
	for i, op := range h.All() {
		if slices.Contains(a.Ops, i) || slices.Contains(a.Ops, h.Pair(i)) {
			whole = append(whole, op)
		}
	}
	if len(whole) != len(a.Excerpt) {
		t.Errorf("%s %v: the excerpt has %d ops, want %d", a.Kind, a.Ops, len(a.Excerpt), len(whole))
	}
	for n, ops := range [][]histories.Op{a.Excerpt, whole} {
		cut := checkertest.History(t, ops)
		got := New(o.Options).Check(t.Context(), cut)
		found := counts(got)
		if n == 0 {
			pure = !slices.ContainsFunc(slices.Collect(maps.Keys(found)), func(kind string) bool { return counts(r)[kind] == 0 })
		}
		// Without the messages that contest its offsets, a cycle may have a stronger one beside it.
		// So it may if unchanged calls have a duplicate without its lowest offset.
		stronger := o.WWDeps && a.Steps != nil && (counts(r)["inconsistent-offsets"] > 0 || n == 1 && counts(r)["duplicate"] > 0) &&
			slices.ContainsFunc(got.Permitted, func(a checker.Anomaly) bool { return a.Steps != nil })
		// Without the lowest offset of a duplicate, a message of unknown outcome may be lost instead of unseen.
		// Unchanged calls may leave that loss in doubt, if one of unknown outcome has polled the message.
		stronger = stronger || a.Kind == "unseen" && counts(r)["duplicate"] > 0 && (found["lost-write"] > 0 || n == 1 && o.hasLossInDoubt(a))
		// An unchanged sender may have a poll without a result, which the excerpt leaves out.
		doubted := n == 1 && (a.Kind == "unseen" || a.Kind == "lost-write") && slices.ContainsFunc(slices.Collect(cut.Spans()), func(s histories.Span) bool {
			last := s.End
			if last == histories.Never {
				last = s.Begin
			}
			return s.Outcome == histories.Info && strings.Contains(string(cut.Value(last)), `["poll"]`)
		})
		if found[a.Kind] == 0 && !stronger && !doubted {
			t.Errorf("%s %v is not in its excerpt %d: %s %v\n%s", a.Kind, a.Ops, n, got.Why, sentences(got), checkertest.ShowJSON(cut))
		}
	}
	return pure
}

// hasLossInDoubt reports whether, among the calls of an anomaly alone, polls have passed a committed
// message of its key that only calls with an unproven commit returned.
func (o *oracle) hasLossInDoubt(a checker.Anomaly) bool {
	alone := newOracle(filter(o.requests, func(q *request) bool { return slices.Contains(a.Ops, max(q.begin, q.end)) }), o.Options)
	return slices.ContainsFunc(alone.uses, func(u use) bool {
		return u.send && fmt.Sprint(u.key) == a.Key && alone.committed(u.by) && alone.overtaken(u.record) && alone.returnedInDoubt(u.record)
	})
}

func BenchmarkKafka(b *testing.B) {
	for _, test := range []struct {
		name, defect string
		keys         int
		want         checker.Verdict
	}{{"valid", "", 8, checker.Valid}, {"one-key", "", 1, checker.Valid}, {"duplicates", "retries", 8, checker.Invalid}} {
		b.Run(test.name, func(b *testing.B) {
			requests := simulate(checkertest.Rand(1), 500_000, test.keys, "assign", test.defect, false)
			checkertest.Bench(b, New(Options{WWDeps: test.defect != ""}), checkertest.History(b, render(requests)), test.want)
		})
	}
	b.Run("many-keys", func(b *testing.B) {
		var requests []*request
		for k := range 250_000 {
			for n, f := range []string{"send", "poll"} {
				at := 2 * len(requests)
				requests = append(requests, &request{process: n, begin: at, end: at + 1, outcome: histories.OK, f: f, mops: []micro{{n == 0, []record{{k, 0, 1}}}}})
			}
		}
		checkertest.Bench(b, New(Options{}), checkertest.History(b, render(requests)), checker.Valid)
	})
}
