package generators

import (
	"encoding/json"
	"strconv"

	"github.com/torture-harness/torture/histories"
)

// microOpsMax is the maximum number of micro-operations in a transaction of Appends.
const microOpsMax = 4

// Appends is the endless list-append workload of Elle. Each operation is a txn of 1 to
// 4 micro-operations. Half of these append an element, ["append",k,v], and half read a
// list, ["r",k,null]. No element is appended twice: they are 1, 2, 3, …
//
// Keys are numbers. keys.N keys are in use at a time, and keys chooses among them.
// After opsPerKey micro-operations a key is replaced by a new one. If opsPerKey is 0,
// keys are never replaced. After a fault, a key stays until a read of it has succeeded.
// Its micro-operations beyond opsPerKey are reads.
func Appends(keys KeyDist, opsPerKey int) Generator {
	keys.validate()
	return &appends{keyPool{dist: keys, perKey: opsPerKey}, 0, 1}
}

type appends struct {
	keyPool
	txns uint64 // number of transactions so far
	next int    // the next element to append
}

func (g *appends) Op(ctx Context) (*Op, Generator, histories.Time) {
	ctx = ctx.At(g.txns)
	op := ctx.Fill(Op{F: "txn"})
	if op == nil {
		return nil, g, 0
	}
	rnd := ctx.Rand()
	next := &appends{g.keyPool, g.txns + 1, g.next}
	txn := append(make(json.RawMessage, 0, 64), '[')
	var unread []int
	for i := range 1 + rnd.IntN(microOpsMax) {
		if i > 0 {
			txn = append(txn, ',')
		}
		s := next.choose(ctx, rnd)
		element := 0
		if rnd.IntN(2) == 0 && !g.full(s) {
			element = next.next
			next.next++
		} else if g.unread(ctx, s) {
			unread = append(unread, g.key(s))
		}
		txn = appendMicroOp(txn, g.key(s), element)
		next.keyPool = next.afterOp(s, element)
	}
	next.keyPool = next.given(ctx, op.Process, unread)
	op.Value = append(txn, ']')
	return op, next, 0
}

// appendMicroOp adds a micro-operation to txn, the beginning of a transaction as JSON.
// It appends element to the list of key. If element is 0, it reads that list.
func appendMicroOp(txn []byte, key, element int) []byte {
	if element == 0 {
		txn = append(txn, `["r",`...)
		txn = strconv.AppendInt(txn, int64(key), 10)
		return append(txn, `,null]`...)
	}
	txn = append(txn, `["append",`...)
	txn = strconv.AppendInt(txn, int64(key), 10)
	txn = append(txn, ',')
	txn = strconv.AppendInt(txn, int64(element), 10)
	return append(txn, ']')
}

func (g *appends) Update(ctx Context, ev Op) Generator {
	if pool, changed := g.afterEvent(ctx, ev); changed {
		return &appends{pool, g.txns, g.next}
	}
	return g
}

func (g *appends) String() string { return describe("Appends", g.dist.N, g.perKey) }
