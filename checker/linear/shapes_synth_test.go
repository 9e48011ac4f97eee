package linear

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// shapeKinds are the kinds of generated histories that polynomial algorithms decide, with their models.
var shapeKinds = []struct{ kind, model string }{
	{"set", "set"}, {"grow-set", "set"}, {"counter", "counter"}, {"queue", "queue"}, {"stack", "stack"}, {"mutex", "mutex"}, {"owner-mutex", "owner-mutex"},
}

// simulated returns a generated history of ten clients, with 5 % unknown outcomes unless change says otherwise.
func simulated(t testing.TB, kind, anomaly string, change func(*synth.Options)) histories.History {
	t.Helper()
	o, err := synth.Defaults(kind)
	if err != nil {
		t.Fatal(err)
	}
	o.Clients, o.Info, o.Anomaly = 10, 0.05, anomaly
	change(&o)
	h, err := synth.History(o)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestShapesOfSimulatedSystems(t *testing.T) {
	for _, k := range shapeKinds {
		kind, err := synth.KindOf(k.kind)
		if err != nil {
			t.Fatal(err)
		}
		options := fmt.Sprintf(`"model":%q`, k.model)
		c := withOptions(t, options)
		for _, anomaly := range append([]string{""}, kind.Anomalies...) {
			t.Run(k.kind+"/"+cmp.Or(anomaly, "valid"), func(t *testing.T) {
				checkertest.Sample(t, 10, func(t *testing.T, r *rand.Rand) {
					h := simulated(t, k.kind, anomaly, func(o *synth.Options) { o.Seed, o.Calls = r.Uint64(), 1000 })
					shape, got := checkShape(t, options, h, false), c.Check(t.Context(), h)
					if want := map[bool]checker.Verdict{true: checker.Valid, false: checker.Invalid}[anomaly == ""]; got.Verdict != want || !shape.fits && anomaly != "garbage" {
						t.Fatalf("%v %s %+v; without a search: %v", got.Verdict, got.Why, got.Anomalies, shape.fits)
					}
					for _, a := range got.Anomalies {
						checkertest.CheckAnomaly(t, got, a, h)
						checkAlone(t, c, a, h, shape)
						if len(a.Ops) > 2*proofCallsMax {
							t.Errorf("the proof has %d calls: %s", len(a.Ops), a.Why)
						}
					}
				})
			})
		}
	}
}

func BenchmarkShapes(b *testing.B) {
	for _, k := range shapeKinds {
		kind, err := synth.KindOf(k.kind)
		if err != nil {
			b.Fatal(err)
		}
		c := withOptions(b, fmt.Sprintf(`"model":%q`, k.model))
		for _, run := range []struct {
			name, anomaly string
			info          float64
			want          checker.Verdict
		}{{"valid", "", 0.05, checker.Valid}, {"violation-at-the-end", kind.Anomalies[0], 0.05, checker.Invalid}, {"10000-unknown", "", 0.11, checker.Valid}} {
			b.Run(k.kind+"/"+run.name, func(b *testing.B) {
				checkertest.Bench(b, c, simulated(b, k.kind, run.anomaly, func(o *synth.Options) { o.Calls, o.Info = 100_000, run.info }), run.want)
			})
		}
	}
}

// deepStack returns a history that pushes n elements and then pops them. With crossed, the two
// pops in the middle change places.
func deepStack(t testing.TB, n int, crossed bool) histories.History {
	b := histories.Builder{Compact: true}
	for i := range 2 * n {
		op := histories.Op{Type: histories.OK, F: "push", Value: checkertest.Raw("%d", i)}
		if v := 2*n - 1 - i; i >= n {
			if crossed && v/2 == n/4 {
				v ^= 1
			}
			op.F, op.Value = "pop", checkertest.Raw("%d", v)
		}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

func BenchmarkDeepStack(b *testing.B) {
	c := Linearizable(Stack(), Options{})
	b.Run("valid", func(b *testing.B) { checkertest.Bench(b, c, deepStack(b, 50_000, false), checker.Valid) })
	b.Run("crossed", func(b *testing.B) { checkertest.Bench(b, c, deepStack(b, 50_000, true), checker.Invalid) })
}
