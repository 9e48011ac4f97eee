package kit_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// Vectors behave like maps of numbers, and no method changes one.
func TestVector(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	type both struct {
		vector kit.Vector
		counts map[node.ID]uint64
	}
	all := []both{{nil, map[node.ID]uint64{}}}
	for range 500 {
		one, other := all[r.IntN(len(all))], all[r.IntN(len(all))]
		d := kit.Dot{By: node.ID(fmt.Sprint("n", 1+r.IntN(4))), N: uint64(1 + r.IntN(5))}
		next := both{one.vector.With(slices.Concat(other.vector, kit.Vector{d})...), map[node.ID]uint64{d.By: d.N}}
		covers := true
		for by, n := range other.counts {
			covers = covers && one.counts[by] >= n
			next.counts[by] = max(next.counts[by], n)
		}
		for by, n := range one.counts {
			next.counts[by] = max(next.counts[by], n)
		}
		if got := one.vector.Covers(other.vector); got != covers {
			t.Fatalf("%v covers %v: got %t", one.vector, other.vector, got)
		}
		if got := one.vector.Has(d); got != (one.counts[d.By] >= d.N) {
			t.Fatalf("%v has %v: got %t", one.vector, d, got)
		}
		all = append(all, next)
	}
	for _, v := range all {
		want, err := json.Marshal(v.counts)
		if got := string(v.vector.Counts()); got != string(want) {
			t.Fatalf("got %s, want %s, %v", got, want, err)
		}
	}
}
