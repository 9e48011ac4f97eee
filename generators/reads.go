package generators

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Reads runs the operations of g, but with a given share of reads from 0 to 1. It
// draws for each operation whether that should be a read (see ReadOnly), and skips
// operations of g until one fits. If none fits, it takes the next one.
func Reads(share float64, g Generator) Generator {
	if !(0 <= share && share <= 1) {
		panic(fmt.Sprintf("generators: Reads: a share of %v: want 0 to 1", share))
	}
	if g == nil {
		return nil
	}
	return &reads{share, 0, g}
}

type reads struct {
	share float64
	n     uint64 // operations so far
	g     Generator
}

func (r *reads) with(n uint64, g Generator) Generator {
	switch {
	case g == nil:
		return nil
	case n == r.n && Same(g, r.g):
		return r
	}
	return &reads{r.share, n, g}
}

func (r *reads) Op(ctx Context) (*Op, Generator, histories.Time) {
	read := ctx.At(ownRandom).At(r.n).Rand().Float64() < r.share
	op, rest, at := seek(ctx.At(0), r.g, read)
	if op == nil {
		return nil, r.with(r.n, rest), at
	}
	return op, r.with(r.n+1, rest), 0
}

func (r *reads) Update(ctx Context, ev Op) Generator {
	return r.with(r.n, r.g.Update(ctx.At(0), ev))
}

func (r *reads) String() string { return describe("Reads", r.share, r.g) }

// skippedMax is the number of operations that are skipped in search of a read or of a
// write. It is limited because a workload may have only one of them.
const skippedMax = 200

// seek returns the next operation of g that changes nothing, or if read is false, the
// next one that may change something. If it finds none soon, it returns the next
// operation of any sort.
func seek(ctx Context, g Generator, read bool) (*Op, Generator, histories.Time) {
	op, rest, at := g.Op(ctx)
	found, after := op, rest
	for n := 0; n < skippedMax && found != nil; n++ {
		if ReadOnly(*found) == read {
			return found, after, 0
		}
		found, after, _ = Ask(after, ctx)
	}
	return op, rest, at
}

// ReadOnly reports whether op changes nothing: it is a read, a scan, a watch, a poll, or a
// transaction of reads alone.
func ReadOnly(op Op) bool { return kinds.ReadOnly(op.F, op.Value) }
