package progress

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

// The definition looks at every update that a replica lacks, and at every op of every peer.
func TestVectorsAgreeWithDefinition(t *testing.T) {
	const limit, updates = 3 * time.Second, 3
	names := []string{"n1", "n2", "n3"}
	seen := map[bool]int{}
	checkertest.Random(t, 1000, func(t *testing.T, r *rand.Rand) {
		h, ticks, _ := randomHistory(t, r)
		var v Vectors
		for range 4 {
			v.Has(ticks[r.IntN(len(ticks))], r.Int32N(3), causal.Dot{Replica: r.Int32N(3), N: 1 + r.Int64N(updates)})
			v.HasOnly(ticks[r.IntN(len(ticks))], r.Int32N(3), []int64{r.Int64N(updates + 1), r.Int64N(updates + 1), r.Int64N(updates + 1)})
		}
		line := Of(checker.Find(checker.Declaration{}), "progress", h, names, limit)
		if line == nil {
			return
		}
		waited := func(s showing, d causal.Dot) (sum time.Duration) {
			for peer := range int32(len(names)) {
				var longest time.Duration
				for _, x := range v.has {
					if x.replica == peer && peer != s.replica && x.dot.Replica == d.Replica && x.dot.N >= d.N {
						longest = max(longest, line.Together(x.op, s.op, int(peer), int(s.replica)))
					}
				}
				sum += longest
			}
			return sum
		}
		want := map[int32]bool{}
		for _, s := range v.shown {
			for origin, have := range s.vector {
				for n := have + 1; n <= updates; n++ {
					if waited(s, causal.Dot{Replica: int32(origin), N: n}) > limit {
						want[s.replica] = true
					}
				}
			}
		}
		f := checker.Find(checker.Declaration{Name: "vectors", Kinds: []string{"stalled"}})
		v.Judge(f, h, names, limit)
		if got := f.Result().Anomalies; len(got) != len(want) {
			t.Fatalf("got %+v, want the replicas %v of %+v%s", got, want, v, checkertest.Show(h))
		}
		seen[len(want) > 0]++
	})
	if least := checkertest.Due(100); seen[true] < least || seen[false] < least {
		t.Errorf("histories with and without a stalled replica: %v, want %d of each", seen, least)
	}
}
