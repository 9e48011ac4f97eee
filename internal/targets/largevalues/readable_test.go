package largevalues

import (
	"encoding/json"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/system/padding"
)

func TestReadsThatFailBySizeWithholdTheVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		fails func(r *rand.Rand, write, size int) bool
		want  checker.Verdict
	}{
		"large values":  {func(_ *rand.Rand, _, size int) bool { return size > 900 }, checker.Unknown},
		"half of all":   {func(r *rand.Rand, _, _ int) bool { return r.IntN(2) == 0 }, checker.Valid},
		"a long outage": {func(_ *rand.Rand, write, _ int) bool { return write > 10 }, checker.Valid},
		"all":           {func(*rand.Rand, int, int) bool { return true }, checker.Valid},
	} {
		for seed := range uint64(50) {
			r := rand.New(rand.NewPCG(seed, 1))
			var ops []histories.Op
			call := func(asked histories.Op, outcome histories.Type, result json.RawMessage) {
				asked.Type, asked.Key = histories.Invoke, histories.Encode("k0")
				done := asked
				done.Type, done.Value = outcome, result
				ops = append(ops, asked, done)
			}
			for write := range 200 {
				size, value := padding.SizeMin+r.IntN(1000), histories.Encode(write)
				call(withSizes("write", string(value), string(histories.Encode([]int{size}))), histories.OK, value)
				if c.fails(r, write, size) {
					call(histories.Op{F: "read"}, histories.Fail, nil)
				} else {
					call(histories.Op{F: "read"}, histories.OK, value)
				}
			}
			for i := range ops {
				ops[i].Index = i
			}
			h, err := histories.Of(ops...)
			if err != nil {
				t.Fatal(err)
			}
			if got := Readable().Check(t.Context(), h); got.Verdict != c.want {
				t.Errorf("%s, seed %d: %s (%s)", name, seed, got.Verdict, got.Why)
			}
		}
	}
}
