package keyvalue

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/histories"
)

func checkWith(t *testing.T, o Options, h histories.History) checker.Result {
	t.Helper()
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return c.Check(t.Context(), h)
}

// TestCausalSentences compares verdicts, sentences and excerpts. Each line of an input is a history
// in the language of checkertest.Compactly. A first line that begins with a quote has the options.
func TestCausalSentences(t *testing.T) {
	datadriven.RunTest(t, "testdata/causal.txt", func(t *testing.T, d *datadriven.TestData) (out string) {
		var o Options
		for line := range strings.SplitSeq(d.Input, "\n") {
			if line[0] == '"' {
				if err := json.Unmarshal([]byte("{"+line+"}"), &o); err != nil {
					t.Fatal(err)
				}
				continue
			}
			h := checkertest.Compactly(t, line)
			r := checkWith(t, o, h)
			out += strings.TrimSpace(r.Verdict.String()+" "+r.Why) + "\n"
			for _, a := range r.Anomalies {
				checkertest.CheckAnomaly(t, r, a, h)
				out += fmt.Sprintf("  %s %s\n", a.Kind, strings.Join(append([]string{a.Why}, a.Steps...), "\n    "))
				out += "    excerpt: " + showExcerpt(t, o, h, a) + "\n"
			}
		}
		return out
	})
}

// showExcerpt lists the ops of an anomaly's excerpt, which must show the anomaly again.
func showExcerpt(t *testing.T, o Options, h histories.History, a checker.Anomaly) string {
	b := histories.Builder{Compact: true}
	var shown []string
	for _, op := range a.Excerpt {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
		shown = append(shown, fmt.Sprint(op.Index))
		if op.F != h.F(op.Index) {
			shown = append(shown, fmt.Sprintf("(as %s %s)", op.F, op.Value))
		}
	}
	if again := checkertest.Kinds(checkWith(t, o, b.History())); !slices.Equal(again, []string{a.Kind}) {
		t.Errorf("the excerpt of %s shows %q", a.Why, again)
	}
	return strings.Join(shown, " ")
}

// byClosure returns the number of stale reads, and whether the conflicts have a cycle. It computes
// the whole causal order, which must have no cycle, and all conflicts.
func byClosure(t *table) (stale int, cyclic bool) {
	pasts := make([]*big.Int, len(t.ops))
	var past func(i int32) *big.Int
	past = func(i int32) *big.Int {
		if i < 0 {
			return new(big.Int)
		}
		if pasts[i] == nil {
			both := new(big.Int).Or(past(t.ops[i].prev), past(t.ops[i].source))
			pasts[i] = both.SetBit(both, int(i), 1)
		}
		return pasts[i]
	}
	var b graph.Builder
	b.Reset(len(t.ops))
	writes := make([][]int32, len(t.keys))
	for i, o := range t.ops {
		addCauses(&b, int32(i), o.prev, o.source)
		if o.write {
			writes[o.key] = append(writes[o.key], int32(i))
		}
	}
	for read, o := range t.ops {
		missed := false
		for _, w := range writes[o.key] {
			if o.write || w == o.source || past(int32(read)).Bit(int(w)) == 0 {
				continue
			}
			missed = missed || o.source == fromInitial || o.source >= 0 && past(w).Bit(int(o.source)) == 1
			if o.source >= 0 {
				b.Add(w, o.source, conflictEdge, none)
			}
		}
		if missed {
			stale++
		}
	}
	var g graph.Graph
	b.Build(&g)
	return stale, len(g.Cyclic(graph.Of(causalEdge, conflictEdge))) > 0
}

// The histories are long enough for several blocks and rounds.
func TestCausalSweepsAgreeWithClosure(t *testing.T) {
	var valid, weak, broken atomic.Int32
	checkertest.Sample(t, 200, func(t *testing.T, r *rand.Rand) {
		store := laggingStore{
			calls: 2000 + r.IntN(2000), keys: 4 << r.IntN(8), lag: 1 << r.IntN(10), partition: 500 * r.IntN(3),
			unknown: 0.05 * float64(r.IntN(3)), byArrival: r.IntN(3) == 0, wrong: r.IntN(2) * r.IntN(200), blocks: r.IntN(2) == 0,
		}
		h := store.history(t, r)
		table, err := read(t.Context(), h, Options{})
		if err != nil {
			t.Fatal(err)
		}
		stale, cyclic := byClosure(table)
		line, _ := table.timeline()
		order := slices.Clone(line.ops)
		for _, line := range []*timeline{line, table.arrange(table.byDepth(order))} {
			if got := len(line.staleReads(t.Context())); got != stale {
				t.Errorf("%+v: %d stale reads, want %d", store, got, stale)
			}
			if got := line.arbitrate(t.Context(), math.MaxInt).outcome; (got == agreed) != (stale == 0 && !cyclic) {
				t.Errorf("%+v: outcome %d with %d stale reads, cycle: %t", store, got, stale, cyclic)
			}
		}
		for _, a := range checkWith(t, Options{}, h).Anomalies {
			showExcerpt(t, Options{}, h, a)
		}
		switch {
		case stale > 0:
			broken.Add(1)
		case cyclic:
			weak.Add(1)
		default:
			valid.Add(1)
		}
	})
	if least := min(valid.Load(), weak.Load(), broken.Load()); int(least) < checkertest.Due(20) {
		t.Errorf("%d valid histories, %d only weakly causal, %d with stale reads: too few", valid.Load(), weak.Load(), broken.Load())
	}
}

// dominoes returns a history in which each of n keys has an old and a new write, which a reader
// orders. The session that writes the old value of a key first writes the new one of the next key.
// Only key 0 contradicts the order of the file. Mending that makes key 1 contradict it, and so on.
// With closed, the new write of key 0 precedes the old one of the last key.
func dominoes(t *testing.T, n int, closed bool) histories.History {
	const older, newer = 1, 2
	b := histories.Builder{Compact: true}
	add := func(process int, f string, key, value int) {
		op := histories.Op{Process: histories.Process(process), Type: histories.OK, F: f, Value: checkertest.Raw("[%d,%d]", key, value)}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	if closed {
		add(n, "write", 0, newer)
	} else {
		add(0, "write", 0, newer)
	}
	for key := n - 1; key >= 0; key-- {
		if key < n-1 {
			add(key+1, "write", key+1, newer)
		}
		add(key+1, "write", key, older)
	}
	for key := range n {
		add(n+1+key, "read", key, older)
		add(n+1+key, "read", key, newer)
	}
	return b.History()
}

func TestCausalLongCycle(t *testing.T) {
	const n = 2 * blockMax
	open, err := read(t.Context(), dominoes(t, n, false), Options{})
	if err != nil {
		t.Fatal(err)
	}
	line, _ := open.timeline()
	if a := line.arbitrate(t.Context(), math.MaxInt); a.outcome != agreed || a.round < eagerRound || a.round > 2*eagerRound {
		t.Errorf("without a cycle: outcome %d in round %d, want agreement soon after round %d", a.outcome, a.round, eagerRound)
	}
	r := checkWith(t, Options{}, dominoes(t, n, true))
	if len(r.Anomalies) != 1 || r.Anomalies[0].Kind != "CyclicCF" || len(r.Anomalies[0].Excerpt) != 4*n {
		t.Errorf("got %q, want one CyclicCF that needs all calls", checkertest.Kinds(r))
	}
}

// notSequential are calls that all models but sequential allow. With them, that model proves no other.
const notSequential = "8 write 1 @p; 9 write 1 @q; 8 read null @q; 9 read null @p"

func TestCausalBudget(t *testing.T) {
	h := dominoes(t, 2*blockMax, false)
	if r := checkWith(t, Options{Budget: 1}, h); r.Verdict != checker.Valid || r.Stats["follows-from"] != sequential {
		t.Errorf("got %v %q %v, want a proof by sequential consistency", r.Verdict, r.Why, r.Stats)
	}
	b := histories.Builder{Compact: true}
	for _, part := range []histories.History{h, checkertest.Compactly(t, notSequential)} {
		for _, op := range part.All() {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	h = b.History()
	if r := checkWith(t, Options{Budget: 1}, h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "raise the option budget") {
		t.Errorf("got %v %q, want Unknown with the remedy", r.Verdict, r.Why)
	}
}

// endsLater is a context that ends after it was asked a number of times.
type endsLater struct {
	context.Context
	left atomic.Int32
}

func (c *endsLater) Err() error {
	if c.left.Add(-1) < 0 {
		return context.Canceled
	}
	return nil
}

// Wherever the context ends, the verdict is Unknown.
func TestCausalEndsWithContext(t *testing.T) {
	c, _ := New(Options{})
	for _, calls := range []string{"0 write 1; 0 read 2; 1 write 2; 1 read 1", "0 write 1; 0 write 2; 1 read 2; 1 read 1"} {
		for asked := int32(0); ; asked++ {
			ctx := &endsLater{Context: t.Context()}
			ctx.left.Store(asked)
			r := c.Check(ctx, checkertest.Compactly(t, calls))
			if ctx.left.Load() >= 0 {
				break
			}
			if r.Verdict != checker.Unknown {
				t.Errorf("%s: %v if the context ends at question %d", calls, r.Verdict, asked)
			}
		}
	}
}
