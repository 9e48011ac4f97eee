// Package tally counts operations by outcome, and computes quantiles of their latency.
package tally

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Sum counts operations by outcome, and holds the latencies of those that succeeded. The
// zero Sum is empty.
type Sum struct {
	OK, Fail, Info int

	took   []time.Duration // latencies of the operations that succeeded
	sorted bool
}

// Add counts one operation with its outcome and its latency. A negative latency counts as
// 0.
func (s *Sum) Add(outcome histories.Type, took time.Duration) {
	switch outcome {
	case histories.OK:
		s.OK++
		s.took, s.sorted = append(s.took, max(took, 0)), false
	case histories.Fail:
		s.Fail++
	default:
		s.Info++
	}
}

// All returns the number of operations.
func (s *Sum) All() int { return s.OK + s.Fail + s.Info }

// Took returns the quantile q of the latencies of operations that succeeded, such as the
// median for 0.5. It returns 0 if none did.
func (s *Sum) Took(q float64) time.Duration {
	if len(s.took) == 0 {
		return 0
	}
	if !s.sorted {
		slices.Sort(s.took)
		s.sorted = true
	}
	return Quantile(s.took, q)
}

// Quantile returns the smallest element x such that at least the share q of all elements
// is at most x. For q = 0.5, this is the median. The result is never an interpolation.
// sorted must not be empty and must be in ascending order.
func Quantile[T cmp.Ordered](sorted []T, q float64) T {
	rank := int(math.Ceil(q*float64(len(sorted)) - 1e-9)) // 0.07 × 100 is a little more than 7
	return sorted[min(max(rank, 1), len(sorted))-1]
}

// By counts operations in groups. It has one Sum for each group, such as all operations
// called "read".
type By map[string]*Sum

// Of returns the Sum for the group called name. If there is none, Of adds an empty one.
func (b By) Of(name string) *Sum {
	if b[name] == nil {
		b[name] = &Sum{}
	}
	return b[name]
}
