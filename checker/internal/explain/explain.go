// Package explain tells a checker how many anomalies of one kind it must explain. A checker whose proofs
// are costly explains only the earliest ones, and counts the others.
package explain

import "context"

const (
	// Listed is the number of anomalies of one kind that a result lists.
	Listed = 16
	// Most is the number of further anomalies of one kind that a permit or an excuse can see in full.
	Most = 10_000
)

type more struct{}

// More returns a context for a check whose anomalies a permit or an excuse must see.
func More(ctx context.Context) context.Context { return context.WithValue(ctx, more{}, true) }

// Max returns the number of anomalies of one kind that a check with this context must explain.
func Max(ctx context.Context) int {
	if ctx.Value(more{}) != nil {
		return Listed + Most
	}
	return Listed
}
