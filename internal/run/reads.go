package run

import (
	"fmt"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// The budget for the results of reads, in bytes. The first amount covers all reads of most runs
// of the default length.
const (
	readBytesAtFirst = 4 << 20
	readBytesPerOp   = 512
)

// rationReads returns g without the reads that exceed a budget for their results. Each operation
// of g adds to the budget. Reads of a growing collection therefore become rarer, but never cease,
// and the history grows linearly.
func rationReads(g gen.Generator) gen.Generator { return (&rationed{}).with(g, readBytesAtFirst) }

type rationed struct {
	g    gen.Generator
	left int64 // bytes; negative after a result that exceeded the budget
}

func (r *rationed) with(g gen.Generator, left int64) gen.Generator {
	switch {
	case g == nil:
		return nil
	case left == r.left && gen.Same(g, r.g):
		return r
	}
	return &rationed{g, left}
}

func (r *rationed) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	for g, left := r.g, r.left; ; {
		op, rest, at := gen.Ask(g, ctx)
		if op == nil {
			return nil, r.with(rest, left), at
		}
		if g, left = rest, left+readBytesPerOp; left > 0 || !kinds.Reads(op.F) {
			return op, r.with(rest, left), 0
		}
	}
}

func (r *rationed) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	left := r.left
	if ev.Type == histories.OK && kinds.Reads(ev.F) {
		left -= int64(len(ev.Value))
	}
	return r.with(r.g.Update(ctx, ev), left)
}

func (r *rationed) String() string { return fmt.Sprintf("RationReads(%s)", gen.Describe(r.g)) }
