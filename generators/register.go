package generators

import (
	"encoding/json"
	"strconv"

	"github.com/torture-harness/torture/histories"
)

// Register is an endless workload on registers. Half of the operations read, and half
// of them write a value that was never written before: 1, 2, 3, …
//
// Op.Key is "k0", "k1" and so on. keys.N keys are in use at a time, and keys chooses
// among them. After opsPerKey operations a key is replaced by a new one. If opsPerKey
// is 0, keys are never replaced. After a fault, a key stays until a read of it has
// succeeded. Its operations beyond opsPerKey are reads.
func Register(keys KeyDist, opsPerKey int) Generator {
	return newRegister("Register", keys, opsPerKey)
}

// CAS is like Register, but a third of the operations are a compare-and-set: cas [old,
// new]. old is the latest value that an earlier operation tried to write to the key,
// so it is often the present one. The first change of a key is always a write.
func CAS(keys KeyDist, opsPerKey int) Generator { return newRegister("CAS", keys, opsPerKey) }

func newRegister(name string, keys KeyDist, opsPerKey int) Generator {
	keys.validate()
	return &register{name, keyPool{dist: keys, perKey: opsPerKey}, 1}
}

type register struct {
	name string // Register or CAS
	keyPool
	next int // the next value to write
}

func (g *register) Op(ctx Context) (*Op, Generator, histories.Time) {
	ctx = ctx.At(g.n)
	rnd := ctx.Rand()
	s := g.choose(ctx, rnd)
	op := Op{Key: keyName(g.key(s))}
	wrote := 0
	var unread []int
	kinds := 2
	if g.name == "CAS" {
		kinds = 3
	}
	switch kind, old := rnd.IntN(kinds), s.last; {
	case kind == 0 || g.full(s):
		op.F = "read"
		if g.unread(ctx, s) {
			unread = []int{g.key(s)}
		}
	case kind == 2 && old != 0:
		wrote = g.next
		op.F, op.Value = "cas", pair(old, wrote)
	default:
		wrote = g.next
		op.F, op.Value = "write", integer(int64(wrote))
	}
	filled := ctx.Fill(op)
	if filled == nil {
		return nil, g, 0
	}
	next := &register{g.name, g.afterOp(s, wrote).given(ctx, filled.Process, unread), g.next}
	if wrote != 0 {
		next.next++
	}
	return filled, next, 0
}

func (g *register) Update(ctx Context, ev Op) Generator {
	if pool, changed := g.afterEvent(ctx, ev); changed {
		return &register{g.name, pool, g.next}
	}
	return g
}

func (g *register) String() string { return describe(g.name, g.dist.N, g.perKey) }

// pair returns [a, b] as JSON.
func pair(a, b int) json.RawMessage {
	s := append(make([]byte, 0, 16), '[')
	s = strconv.AppendInt(s, int64(a), 10)
	s = append(s, ',')
	s = strconv.AppendInt(s, int64(b), 10)
	return append(s, ']')
}
