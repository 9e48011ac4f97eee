package linear

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func BenchmarkRegister(b *testing.B) {
	for _, size := range []struct{ n, keys int }{{1e5, 1}, {1e5, 100}, {1e6, 100}} {
		h := checkertest.Registers(b, size.n, size.keys)
		b.Run(fmt.Sprintf("calls=%d/keys=%d", size.n, size.keys), func(b *testing.B) {
			checkertest.Bench(b, Linearizable(Register(RegisterOptions{}), Options{}), h, checker.Valid)
		})
	}
}

// The same calls by the three ways to decide them, on one key.
func BenchmarkRegisterEngines(b *testing.B) {
	m := Register(RegisterOptions{})
	for _, n := range []int{1e3, 1e4} {
		_, parts, err := m.split(checkertest.Registers(b, n, 1))
		if err != nil {
			b.Fatal(err)
		}
		engines := map[string]func() bool{
			"chains":    func() bool { d, fits := m.fast(parts[0]); return fits && d.found == nil },
			"search":    func() bool { return newSearch(m, parts[0], 1<<30).run(b.Context()).stuck < 0 },
			"porcupine": func() bool { ok, decided := depthFirst(b.Context(), m, parts[0], 1<<30); return ok && decided },
		}
		for _, name := range slices.Sorted(maps.Keys(engines)) {
			b.Run(fmt.Sprintf("%s/calls=%d", name, n), func(b *testing.B) {
				for b.Loop() {
					if !engines[name]() {
						b.Fatal("not linearizable")
					}
				}
				b.ReportMetric(float64(n)*float64(b.N)/b.Elapsed().Seconds(), "calls/s")
			})
		}
	}
}
