package health

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func BenchmarkStats(b *testing.B) {
	h := checkertest.Registers(b, 5e5, 100)
	b.Run(fmt.Sprintf("ops=%d", h.Len()), func(b *testing.B) { checkertest.Bench(b, Stats(StatsOptions{}), h, checker.Valid) })
}

func BenchmarkExceptions(b *testing.B) {
	h := histories.Builder{Compact: true}
	for i := range 1_000_000 {
		exception := checkertest.Raw(`{"class":"E%d"}`, i%50)
		if err := h.Add(histories.Op{Type: histories.Info, F: "read", Ext: map[string]json.RawMessage{"exception": exception}}); err != nil {
			b.Fatal(err)
		}
	}
	checkertest.Bench(b, Exceptions(), h.History(), checker.Valid)
}
