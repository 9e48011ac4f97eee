package maelstrom

import (
	"math/rand/v2"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/targets"
)

// A keyPool has the keys that are in use, one in each slot. As in Maelstrom, a new key replaces the old one after
// a number of writes, and the values of each key are 1, 2, 3, …
type keyPool struct {
	dist   gen.KeyDist
	perKey int
	writes []int // by slot, over all its keys; never modified
}

func newKeyPool(p targets.Params) keyPool {
	n := p.Options.Int(keyCountFlag)
	dist := p.KeyDist(gen.Exponential(n, max(1, float64(n)/4)))
	return keyPool{dist, p.Options.Int(writesPerKeyFlag), make([]int, dist.N)}
}

// pick draws the slot of the nth choice.
func (k keyPool) pick(n int, r *rand.Rand) int { return k.dist.Pick(n, r) }

func (k keyPool) key(slot int) int { return slot + k.dist.N*(k.writes[slot]/k.perKey) }

// write returns the step with the name f that writes the next value of a slot, and the pool after it.
func (k keyPool) write(f string, slot int) (step []any, after keyPool) {
	step = []any{f, k.key(slot), k.writes[slot]%k.perKey + 1}
	k.writes = slices.Clone(k.writes)
	k.writes[slot]++
	return step, k
}

// txnOps is the endless generator of transactions. Half of their steps read.
type txnOps struct {
	keys     keyPool
	write    string // name of the other steps
	stepsMax int
	steps    int // so far
}

func (g *txnOps) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(uint64(g.steps))
	op := ctx.Fill(gen.Op{F: "txn"})
	if op == nil {
		return nil, g, 0
	}
	next, r := *g, ctx.At(0).Rand()
	steps := make([][]any, 1+r.IntN(g.stepsMax))
	for i := range steps {
		slot := next.keys.pick(next.steps, r)
		if next.steps++; r.IntN(2) == 0 {
			steps[i] = []any{"r", next.keys.key(slot), nil}
		} else {
			steps[i], next.keys = next.keys.write(g.write, slot)
		}
	}
	op.Value = histories.Encode(steps)
	return op, &next, 0
}

func (g *txnOps) Update(gen.Context, gen.Op) gen.Generator { return g }
