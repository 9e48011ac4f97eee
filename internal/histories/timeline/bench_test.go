package timeline

import (
	"testing"

	"github.com/torture-harness/torture/histories"
)

// BenchmarkOf measures a history as short as those of an exploration, which checks thousands a second.
func BenchmarkOf(b *testing.B) {
	const head, evidence = `{"id":"asynchrony-1","kind":"asynchrony"}`, `{"id":"asynchrony-1","kind":"asynchrony","verified":true}`
	ops := []histories.Op{op("nemesis/asynchrony", histories.Invoke, histories.Inject, head), op("nemesis/asynchrony", histories.OK, histories.Inject, evidence)}
	for range 40 {
		ops = append(ops, op("n1", histories.Info, "apply", "1"))
	}
	h, err := histories.Of(append(ops, op("nemesis/asynchrony", histories.Invoke, histories.Cure, head), op("nemesis/asynchrony", histories.OK, histories.Cure, evidence))...)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		Of(h)
	}
}
