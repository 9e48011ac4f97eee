package padding

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/variant"
)

// The limits of the expected padding, if each operation has one value. torture's disks live in memory,
// and a poll or a watch may return all values in one line.
const bytesPerSecond, bytesPerRun = 256 << 10, 5 << 20

// rateMax replaces a higher rate, which stands for "no limit" and is not reached.
const rateMax = 5000

// Mean returns about the greatest mean size of a value, in a run with this rate and time limit.
func Mean(rate float64, limit time.Duration) float64 {
	return min(bytesPerSecond, bytesPerRun/limit.Seconds()) / min(rate, rateMax)
}

// Sized returns g with a size for each value, for a run with this seed, rate and time limit. Most
// values stay small, and a few span many pages. A value has the same size whenever it occurs with a
// key, so that a compare-and-set finds it. Earlier sizes of an operation are replaced.
func Sized(g gen.Generator, seed uint64, rate float64, limit time.Duration) gen.Generator {
	// The sizes have a Lomax distribution. Cut off at sizeMax, its mean is about eight times its median.
	median := Mean(rate, limit) / 8
	return gen.Map(func(op gen.Op) gen.Op {
		var sizes []int
		mapValues(op, func(value []byte) []byte {
			u := rand.New(source(seed, slices.Concat(op.Key, value))).Float64()
			size := int(min(sizeMax, median*u/(1-u)))
			if size < sizeMin {
				size = 0
			}
			sizes = append(sizes, size)
			return value
		})
		ext := map[string]json.RawMessage{}
		maps.Copy(ext, op.Ext)
		delete(ext, variant.SizesField)
		if slices.ContainsFunc(sizes, possible) {
			ext[variant.SizesField] = histories.Encode(sizes)
		}
		op.Ext = nil
		if len(ext) > 0 {
			op.Ext = ext
		}
		return op
	}, g)
}
