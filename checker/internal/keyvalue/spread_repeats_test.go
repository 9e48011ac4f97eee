package keyvalue

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// Nodes that never replicate are sequentially consistent, which proves the weaker models if values repeat.
func TestIsolatedNodesWithRepeatedValuesStandStill(t *testing.T) {
	const nodes = 3
	for seed := range uint64(20) {
		for copies, want := range map[int]checker.Verdict{1: checker.Valid, nodes: checker.Unknown} {
			r := rand.New(rand.NewPCG(seed, 0))
			values := make([]int, copies)
			var ops []histories.Op
			for i := range 400 {
				n, writes := r.IntN(nodes), r.IntN(2) == 0
				if i < nodes {
					n, writes = i, true
				}
				op := histories.Op{Process: histories.Process(n), Node: fmt.Sprint("n", n), Type: histories.Invoke, F: "read"}
				if writes {
					op.F, values[n%copies] = "write", r.IntN(5)
				}
				op.Value = histories.Encode(values[n%copies])
				done := op
				done.Type = histories.OK
				ops = append(ops, op, done)
			}
			if got := checkWith(t, Options{}, checkertest.History(t, ops)); got.Verdict != want {
				t.Errorf("seed %d, %d copies: %v, want %v: %s", seed, copies, got.Verdict, want, got.Why)
			}
		}
	}
}
