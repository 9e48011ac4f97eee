// Package largevalues has the load and the checker of the variant large-values. Package padding gives the values their sizes.
package largevalues

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/system/padding"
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
	// The sizes have a Lomax distribution. Cut off at padding.SizeMax, its mean is about eight times its median.
	median := Mean(rate, limit) / 8
	return gen.Map(func(op gen.Op) gen.Op {
		var sizes []int
		padding.MapValues(op, func(value []byte) []byte {
			u := rand.New(padding.Source(seed, slices.Concat(op.Key, value))).Float64()
			size := int(min(padding.SizeMax, median*u/(1-u)))
			if size < padding.SizeMin {
				size = 0
			}
			sizes = append(sizes, size)
			return value
		})
		ext := map[string]json.RawMessage{}
		maps.Copy(ext, op.Ext)
		delete(ext, variant.SizesField)
		if len(sizes) > 0 && slices.Max(sizes) > 0 {
			ext[variant.SizesField] = histories.Encode(sizes)
		}
		op.Ext = nil
		if len(ext) > 0 {
			op.Ext = ext
		}
		return op
	}, g)
}
