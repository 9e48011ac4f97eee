package keyvalue

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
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

// Process 0 writes 1 at n0, and process 1 then writes 2 at n1. In the end, n1 has 2 and n2 has 1.
func TestNodesThatDisagreeForGoodStandStillUnlessTheWritesMayCross(t *testing.T) {
	for _, c := range []struct {
		model     string
		readFirst bool // process 1 reads 1 before it writes
		want      checker.Verdict
	}{
		{causal, false, checker.Unknown},
		{causalMemory, false, checker.Valid},
		{causalMemory, true, checker.Unknown},
		{pram, true, checker.Valid},
	} {
		var ops []histories.Op
		call := func(process int, f string, value int, final bool) {
			done := histories.Op{Process: histories.Process(process), Node: fmt.Sprint("n", process), Type: histories.OK, F: f, Value: histories.Encode(value), Final: final}
			asked := done
			if asked.Type = histories.Invoke; final {
				asked = catchup.With(asked, catchup.Overdue, true)
			}
			ops = append(ops, asked, done)
		}
		call(0, "write", 1, false)
		if c.readFirst {
			call(1, "read", 1, false)
		}
		call(1, "write", 2, false)
		call(1, "read", 2, true)
		call(2, "read", 1, true)
		if got := checkWith(t, Options{Model: c.model}, checkertest.History(t, ops)); got.Verdict != c.want {
			t.Errorf("%+v: %v: %s", c, got.Verdict, got.Why)
		}
	}
}
