package excerpt

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	_ "github.com/torture-harness/torture/checker/internal/checkertest" // defines the flag -rounds
	"github.com/torture-harness/torture/histories"
)

// needs returns a checker that finds the kind "found" at the op called last, if the history
// also has ops with all the given names. Otherwise it finds the kind lacking, unless that is
// empty.
func needs(lacking string, names ...string) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		have, last := namesOf(h), -1
		for i := range h.Len() {
			if h.F(i) == "last" {
				last = i
			}
		}
		found := checker.Anomaly{Kind: "found", Ops: []int{last}, Why: "all is there"}
		switch lacks := slices.ContainsFunc(names, func(f string) bool { return !slices.Contains(have, f) }); {
		case last < 0 || lacks && lacking == "":
			return checker.Result{Verdict: checker.Valid}
		case lacks && lacking == "found":
			found.Ops, found.Why = nil, "something is missing"
		case lacks:
			return checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{found, {Kind: lacking}}}
		}
		return checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{found}}
	})
}

func namesOf(h histories.History) (names []string) {
	for c := range h.Spans() {
		names = append(names, h.F(c.Begin))
	}
	return names
}

// calls returns a history with a call for each word, which is its name, or name/key.
func calls(t *testing.T, words string) histories.History {
	t.Helper()
	var ops []histories.Op
	for _, word := range strings.Fields(words) {
		f, key, keyed := strings.Cut(word, "/")
		op := histories.Op{Type: histories.Invoke, F: f}
		if keyed {
			op.Key = histories.Encode(key)
		}
		ops = append(ops, op)
		op.Type = histories.OK
		ops = append(ops, op)
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestCut(t *testing.T) {
	noise := strings.Repeat(" x ", 300)
	for _, test := range []struct {
		name, history, lacking, needs, want string
	}{
		{"the calls of the ops suffice", "x x last x", "", "", "last"},
		{"earlier calls", "a" + noise + "b" + noise + "last x", "", "a b", "a b last"},
		{"later calls", "a x last x b x", "", "a b", "a last b"},
		{"calls of the key, however far", "a/k" + strings.Repeat(" x/other", addedMax+1) + " last/k", "", "a", "a last"},
		{"calls of other keys", "a/other x/k last/k", "", "a", "a last"},
		{"no new kind", "a x last", "other", "a", "a last"},
		{"the same reason", "a x last", "found", "a", "a last"},
		{"the same kind, if the reason is too far", "a" + strings.Repeat(" x", addedMax+1) + " last", "found", "a", "last"},
	} {
		t.Run(test.name, func(t *testing.T) {
			h, c := calls(t, test.history), needs(test.lacking, strings.Fields(test.needs)...)
			r := c.Check(t.Context(), h)
			cut, err := New(c, h, r).Cut(t.Context(), r.Anomalies[0])
			if got := strings.Join(namesOf(cut), " "); err != nil || got != test.want {
				t.Fatalf("%q, %v; want %q", got, err, test.want)
			}
			for i, op := range cut.All() {
				if was, _, _ := histories.DecodeExt[int](op, Original); h.F(was) != op.F || h.Type(was) != op.Type || cut.Pair(i) < 0 {
					t.Errorf("op %d, %s %s, was op %d", i, op.Type, op.F, was)
				}
			}
		})
	}
}

// Keys, facts and calls decide whether two anomalies have the same reason, and their sentences do not.
func TestIsSame(t *testing.T) {
	facts := func(node string) map[string]json.RawMessage {
		return map[string]json.RawMessage{"nodes": histories.Encode(node)}
	}
	s := search{anomaly: checker.Anomaly{Key: "k", Facts: facts("n1")}, named: []int{4, 8}}
	for _, test := range []struct {
		name, key, node string
		calls           []int
		want            bool
	}{
		{"the same calls", "other", "n2", []int{4, 8}, true},
		{"another earlier call", "k", "n1", []int{2, 8}, true},
		{"another last call", "k", "n1", []int{4, 6}, false},
		{"a missing call", "k", "n1", []int{8}, false},
		{"no call", "k", "n1", nil, false},
		{"another key", "other", "n1", []int{2, 8}, false},
		{"another fact", "k", "n2", []int{2, 8}, false},
	} {
		if got := s.isSame(checker.Anomaly{Key: test.key, Facts: facts(test.node)}, test.calls); got != test.want {
			t.Errorf("%s: got %v", test.name, got)
		}
	}
}

// A checker's own excerpt counts only if it reproduces the anomaly.
func TestCutOfExcerpt(t *testing.T) {
	h, c := calls(t, "a x last"), needs("", "a")
	r := c.Check(t.Context(), h)
	for own, want := range map[string]string{"a edited last": "a edited last", "edited last": "a last"} {
		a := r.Anomalies[0]
		for _, op := range calls(t, own).All() {
			a.Excerpt = append(a.Excerpt, op)
		}
		cut, err := New(c, h, r).Cut(t.Context(), a)
		if got := strings.Join(namesOf(cut), " "); err != nil || got != want {
			t.Errorf("%s: %q, %v; want %q", own, got, err, want)
		}
	}
}

// A checker's own excerpt may have new kinds only if they are cycles, and rule out no new model.
func TestCutOfExcerptWithImpliedKinds(t *testing.T) {
	h := calls(t, "x last")
	a := checker.Anomaly{Kind: "found", Excerpt: []histories.Op{h.At(2), h.At(3)}}
	for not, want := range map[string]bool{"weak": true, "strong": true, "weakest": false, "": false, "weak strong": false} {
		added := checker.Anomaly{Kind: "new", Steps: []string{"a cycle"}}
		if not == "weak strong" {
			added.Steps = nil
		}
		c := checker.Func(func(context.Context, histories.History) checker.Result {
			return checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "found"}, added}, Not: strings.Fields(not)}
		})
		whole := checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}, Not: []string{"weak"}, AlsoNot: []string{"strong"}}
		if _, err := New(c, h, whole).Cut(t.Context(), a); (err == nil) != want {
			t.Errorf("an excerpt that rules out %q: %v", not, err)
		}
	}
}

func TestAlike(t *testing.T) {
	c := New(needs("other", "a"), histories.History{}, checker.Result{})
	for other, want := range map[string]bool{"x a last": true, "last": false, "a": false} {
		if got := c.Alike(t.Context(), calls(t, "a last"), calls(t, other)); got != want {
			t.Errorf("%s: %v", other, got)
		}
	}
}

func TestCutFails(t *testing.T) {
	a := checker.Anomaly{Kind: "found", Ops: []int{1}}
	r := checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}}
	never := needs("", "absent")
	if _, err := New(never, calls(t, "last x"), r).Cut(t.Context(), a); !errors.Is(err, ErrNotAlone) {
		t.Errorf("an anomaly that no part has: %v", err)
	}
	if _, err := New(never, calls(t, "last"+strings.Repeat(" x", addedMax+1)), r).Cut(t.Context(), a); !errors.Is(err, ErrBudget) {
		t.Errorf("a long history: %v", err)
	}
	if _, err := New(never, calls(t, "last x"), r).Cut(t.Context(), checker.Anomaly{Kind: "found", Ops: []int{-1, 4}}); !errors.Is(err, ErrNoOps) {
		t.Errorf("ops that the history lacks: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := New(never, calls(t, "last x"), r).Cut(ctx, a); !errors.Is(err, context.Canceled) {
		t.Errorf("an ended context: %v", err)
	}
}

// If every call is needed, the search ends at its bound with an excerpt that is not minimal.
// Once the shared bound is reached, only the first anomaly of a kind gets a search.
func TestCutIsBounded(t *testing.T) {
	h, work := calls(t, strings.Repeat("x ", 1000)+"last"), 0
	c := checker.Func(func(_ context.Context, part histories.History) checker.Result {
		if work += part.Len(); part.Len() < h.Len() {
			return checker.Result{Verdict: checker.Valid}
		}
		return checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "found", Ops: []int{h.Len() - 1}}}}
	})
	r := c.Check(t.Context(), h)
	cutter := New(c, h, r)
	cutter.left = 0
	if cut, err := cutter.Cut(t.Context(), r.Anomalies[0]); err != nil || cut.Len() != h.Len() || work > h.Len()+workPerKind/workPerOp+4 {
		t.Errorf("%d ops, %v, after checks of %d ops", cut.Len(), err, work)
	}
	if _, err := cutter.Cut(t.Context(), r.Anomalies[0]); !errors.Is(err, ErrBudget) {
		t.Errorf("the second anomaly: %v", err)
	}
}
