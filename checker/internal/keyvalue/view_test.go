package keyvalue

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

func viewChecker(t testing.TB, models string, o Options) checker.Checker {
	o.Models = strings.Split(models, ",")
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// viewStore returns the history of a replicated store with 20 clients.
func viewStore(t testing.TB, model string, calls, keys int, info float64, anomaly string) histories.History {
	o, err := synth.Defaults("register")
	if err != nil {
		t.Fatal(err)
	}
	o.Model, o.Calls, o.Clients, o.Keys, o.Info, o.Anomaly, o.At = model, calls, 20, keys, info, anomaly, 0.9
	h, err := synth.History(o)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestViewResultsSayWhatWasJudged(t *testing.T) {
	const (
		reordered = "0 write 1 @x; 0 write 1 @y; 1 read 1 @y; 1 read null @x"
		reversed  = "0 write 1; 0 write 2; 1 read 2; 1 read 1"
		replaced  = "0 write 1; 0 write 2; 0 read 1"
	)
	for _, test := range []struct{ models, calls, says string }{
		{monotonicWrites, reordered, "invalid; not [monotonic-writes]"},
		{monotonicWrites, reversed, "valid; skipped op 3, which is stale if the system also promises monotonic-reads (--option models=monotonic-reads,monotonic-writes)"},
		{readYourWrites, replaced, "valid; skipped op 2, which is stale if the system also promises monotonic-writes (--option models=read-your-writes,monotonic-writes)"},
		{writesFollowReads, "0 write 1; 1 read 1", "checked the same together with monotonic-reads and monotonic-writes"},
		{"monotonic-reads,monotonic-writes", "0 write 1; 1 read 1", "checked that monotonic-reads and monotonic-writes hold together"},
		{"monotonic-reads,monotonic-writes", reversed, "invalid; not [pram]"},
		{pram, "0 write 1; 0 read null", "invalid; not [read-your-writes]"},
		{writesFollowReads, "0 read 1; 0 write 1", "invalid; not [writes-follow-reads]"},
		{pram, "0 write 1; 1 write 1; 2 read 1", "valid; skipped ;"},
		{pram, "0 write 1; 1 write 1; 2 read 1; " + notSequential, "unknown: op 0 wrote 1, as did op 1"},
		{causalMemory, "0 write 1; 1 write 1; 2 read 1; " + notSequential, "unknown: op 0 wrote 1, as did op 1"},
		{pram, "0 write 1; 0 write 2; 0 cas? [1,3]; 1 read 3", "invalid"},
		{pram, "0 write 1; 0 cas? [1,2]; 0 read 1; 1 read 2; " + notSequential, "unknown: op 1 is a cas of unknown outcome that took effect, and process 0 went on after it"},
	} {
		r := viewChecker(t, test.models, Options{}).Check(t.Context(), checkertest.Compactly(t, test.calls))
		said := r.Verdict.String()
		if r.Why != "" {
			said += ": " + r.Why
		}
		if r.Not != nil {
			said += fmt.Sprint("; not ", r.Not)
		}
		said += "; skipped " + strings.Join(r.Unchecked, "; skipped ") + "; checked " + strings.Join(r.Checked, "; checked ")
		if !strings.Contains(said, test.says) {
			t.Errorf("%s of %s:\n%s\nwant %s", test.models, test.calls, said, test.says)
		}
	}
}

// Each read moves a write to an earlier place in the view, so the anomaly needs all operations.
func TestViewExplainsAChainOfInferences(t *testing.T) {
	for _, links := range []int{3, 90} {
		calls := []string{"0 write 1 @first", "0 write 1 @k0", "1 write 2 @k0", "1 read null @first"}
		for i := range links {
			calls = append(calls, fmt.Sprintf("0 write 1 @k%[1]d; 1 write 2 @k%[1]d; 1 read 2 @k%d", i+1, i))
		}
		calls = append(calls, "0 write 1 @last", "1 read 1 @last", fmt.Sprintf("1 read 2 @k%d", links))
		h, c := checkertest.Compactly(t, strings.Join(calls, "; ")), viewChecker(t, causalMemory, Options{})
		r := c.Check(t.Context(), h)
		if !slices.Equal(checkertest.Kinds(r), []string{"WriteHBInitRead"}) || len(r.Anomalies[0].Excerpt) != h.Len() {
			t.Fatalf("%d links: %+v", links, r)
		}
		witnesstest.Alone(t, c, h, r)
	}
}

// A short session must cost little, however long the history before it is.
func TestViewWorkOfShortSessionsIsBounded(t *testing.T) {
	h := viewStore(t, causalMemory, 20_000, 10, 0.05, "")
	r := viewChecker(t, causalMemory, Options{Budget: 4}).Check(t.Context(), h)
	if sessions := r.Stats["sessions"].(int); r.Verdict != checker.Valid || sessions < 900 {
		t.Errorf("%d sessions: %v %s", sessions, r.Verdict, r.Why)
	}
}

// If replicas lag, most reads see a rival, and a view for each of them would exceed the budget.
func TestViewsOfSingleReadsAllowForLag(t *testing.T) {
	store := laggingStore{calls: 20_000, keys: 20, lag: 2000, byArrival: true}
	c := viewChecker(t, "read-your-writes,monotonic-writes,writes-follow-reads", Options{Budget: 16})
	b := histories.Builder{Compact: true}
	judge := func(want checker.Verdict, more ...histories.Op) {
		for _, op := range more {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		if r := c.Check(t.Context(), b.History()); r.Verdict != want {
			t.Errorf("%v %s, want %v", r.Verdict, r.Why, want)
		}
	}
	var ops []histories.Op
	for _, op := range store.history(t, checkertest.Rand(1)).All() {
		ops = append(ops, op)
	}
	judge(checker.Valid, ops...)
	judge(checker.Invalid, // the last session loses its write
		histories.Op{Process: 99, Type: histories.OK, F: "write", Key: checkertest.Raw(`"late"`), Value: checkertest.Raw("1")},
		histories.Op{Process: 99, Type: histories.OK, F: "read", Key: checkertest.Raw(`"late"`)})
}

func TestViewBudgetAndContextEndTheSearch(t *testing.T) {
	h := viewStore(t, causalMemory, 5000, 10, 0, "")
	r := viewChecker(t, causalMemory, Options{Budget: 1}).Check(t.Context(), h)
	if r.Verdict != checker.Unknown || !strings.Contains(r.Why, "raise the option budget, which is 1") {
		t.Errorf("budget 1: %v %s", r.Verdict, r.Why)
	}
	table, err := read(t.Context(), checkertest.Compactly(t, "0 write 1; 0 read null"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if !table.breaks(t.Context(), pramRules) || table.breaks(ended, pramRules) {
		t.Error("only the search whose context goes on must find the violation")
	}
}

func TestViewReportsTheFirstSessions(t *testing.T) {
	var b histories.Builder
	b.Compact = true
	for p := range histories.Process(checker.CasesMax + 4) {
		for _, op := range []histories.Op{{F: "write", Value: checkertest.Raw("%d", p)}, {F: "read"}} {
			op.Process, op.Type = p, histories.OK
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	r := viewChecker(t, readYourWrites, Options{}).Check(t.Context(), b.History())
	if len(r.Anomalies) != checker.CasesMax || !slices.Contains(r.Unchecked, "the sessions after the first 16 with an anomaly") {
		t.Errorf("%d anomalies, skipped %q", len(r.Anomalies), r.Unchecked)
	}
}

// BenchmarkViews judges stores with lagging replicas. With unknown outcomes, there is a short
// session for each 20 calls.
func BenchmarkViews(b *testing.B) {
	for _, test := range []struct {
		models, store, anomaly string
		want                   checker.Verdict
	}{
		{causalMemory, causalMemory, "", checker.Valid},
		{causalMemory, causalMemory, "CyclicHB", checker.Invalid},
		{pram, pram, "", checker.Valid},
		{pram, monotonicWrites, monotonicWrites, checker.Invalid},
		{readYourWrites, readYourWrites, "", checker.Valid},
		{monotonicReads, monotonicReads, "", checker.Valid},
		{monotonicWrites, monotonicWrites, "", checker.Valid},
		{writesFollowReads, writesFollowReads, "", checker.Valid},
		{"read-your-writes,writes-follow-reads", weakCausal, "", checker.Valid},
	} {
		for _, size := range [][2]int{{100_000, 1}, {100_000, 10_000}, {1_000_000, 10}} {
			for _, info := range []float64{0, 0.05} {
				b.Run(fmt.Sprintf("%s/%v/calls=%d/keys=%d/info=%v", test.models, test.want, size[0], size[1], info), func(b *testing.B) {
					h := viewStore(b, test.store, size[0], size[1], info, test.anomaly)
					checkertest.Bench(b, viewChecker(b, test.models, Options{}), h, test.want)
				})
			}
		}
	}
}

// BenchmarkViewsOfLaggingReplicas has the histories that cost causal memory most: each of 5,000
// short sessions misses the writes of up to 10,000 calls, or the file is not in the order of time.
func BenchmarkViewsOfLaggingReplicas(b *testing.B) {
	for _, test := range []struct {
		name  string
		store laggingStore
	}{
		{"lag", laggingStore{keys: 5000, lag: 10_000}},
		{"partitions", laggingStore{keys: 1000, lag: 20, partition: 10_000}},
		{"blocks", laggingStore{keys: 1000, lag: 20, blocks: true}},
	} {
		b.Run(test.name, func(b *testing.B) {
			test.store.calls, test.store.unknown, test.store.byArrival = 100_000, 0.05, true
			checkertest.Bench(b, viewChecker(b, causalMemory, Options{}), test.store.history(b, checkertest.Rand(1)), checker.Valid)
		})
	}
}
