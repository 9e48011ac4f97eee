package targets

import (
	"encoding/json"
	"fmt"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

var deleteRegisterRequest = system.Request{
	F: "delete", Doc: "removes the register, as if it was never written; it also succeeds if there is none", Key: json.RawMessage(`"k0"`),
}

// createRegisterRequest belongs to the variants that add keys to the workload register. A run with this
// request tests whether its client serves new keys.
var createRegisterRequest = system.Request{
	F: "write", Doc: "creates the register if there is none", Key: json.RawMessage(`"k123"`), Value: json.RawMessage(`7`),
}

// largeValue stands for a padded value in the examples of requests.
const largeValue = `"7:4096:kq3v…"`

// largeValues returns the requests of the variant large-values, given the request that stores a
// value, and an example of its argument. The run pads the values, so a workload needs no code for it.
func largeValues(write system.Request, argument string) []system.Request {
	write.Doc, write.Value = "may store a long string, which later requests return unchanged", json.RawMessage(argument)
	return []system.Request{write}
}

const (
	// deleteEvery is the number of writes of which one becomes a delete. It has no factor in common with few.
	deleteEvery = 4
	// perKeyWithDeletes limits the operations on a register. All deletes write the same value, so the
	// checker needs a search.
	perKeyWithDeletes = 100
	// manyKeys is the number of registers in the variant many-keys.
	manyKeys = 200
)

// registerOps returns the operations of the workload register or cas under the variants in p. plain is
// gen.Register or gen.CAS.
func registerOps(p Params, plain func(gen.KeyDist, int) gen.Generator, perKey int) gen.Generator {
	keys := p.KeyDist(gen.Uniform(p.objects()))
	if p.has(variant.ManyKeys) {
		keys = gen.Uniform(manyKeys)
	}
	switch {
	case p.has(variant.WriteOnce):
		return &writeOnce{firstKey: p.FirstKey, deletes: p.has(variant.Deletes)}
	case !p.has(variant.Deletes):
		return plain(keys, perKey)
	case perKey == 0:
		perKey = perKeyWithDeletes
	}
	return gen.Map(func(op gen.Op) gen.Op {
		if n, _ := jsontext.Integer(op.Value); op.F == "write" && n%deleteEvery == 0 {
			op.F, op.Value = "delete", nil
		}
		return op
	}, plain(keys, perKey))
}

// keyFromZero returns the name of a key before fromFirstKey shifts it.
func keyFromZero(i int) json.RawMessage { return fmt.Appendf(nil, `"k%d"`, i) }

// writeOnce generates the variant write-once. Each write takes a new key. Most reads go to the keys
// that were changed last, and the others to any key. A deleted key is never written again.
type writeOnce struct {
	firstKey int // is added to the keys in events
	deletes  bool
	n        uint64 // operations so far
	written  int    // number of invoked writes; an enclosing generator may skip others
	latest   [4]int // keys of the latest acknowledged changes
}

func (g *writeOnce) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(g.n)
	r := ctx.At(0).Rand()
	var op gen.Op
	switch tenth := r.IntN(10); {
	case tenth < 3:
		op = gen.Op{F: "read", Key: keyFromZero(g.latest[r.IntN(len(g.latest))])}
	case tenth < 4: // the write may still be in flight
		op = gen.Op{F: "read", Key: keyFromZero(max(0, g.written-1))}
	case tenth < 5:
		op = gen.Op{F: "read", Key: keyFromZero(r.IntN(g.written + 1))}
	case tenth < 6 && g.deletes && g.written > 0:
		op = gen.Op{F: "delete", Key: keyFromZero(r.IntN(g.written))}
	default:
		op = gen.Op{F: "write", Key: keyFromZero(g.written), Value: histories.Encode(g.written + 1)}
	}
	filled := ctx.Fill(op)
	if filled == nil {
		return nil, g, 0
	}
	next := *g
	next.n++
	return filled, &next, 0
}

func (g *writeOnce) Update(_ gen.Context, ev gen.Op) gen.Generator {
	next := *g
	switch {
	case ev.Type == histories.Invoke && ev.F == "write":
		next.written++
	case ev.Type == histories.OK && (ev.F == "write" || ev.F == "delete"):
		key := 0
		fmt.Sscanf(string(ev.Key), `"k%d"`, &key)
		copy(next.latest[1:], g.latest[:])
		next.latest[0] = key - g.firstKey
	default:
		return g
	}
	return &next
}

// withSeveralSets returns the workload w of one set with the variant several-sets. No element is added to two sets.
func (w Workload) withSeveralSets() Workload {
	var keyed []system.Request
	for _, r := range w.Requests {
		r.Key, r.Doc = keyFromZero(0), "acts on the set that the key names; each set begins empty"
		keyed = append(keyed, r)
	}
	w.Variants = map[string][]system.Request{variant.SeveralSets: keyed}
	ops, final := w.Ops, w.Final
	w.Ops = func(p Params) gen.Generator {
		if !p.has(variant.SeveralSets) {
			return ops(p)
		}
		var sets []gen.Generator
		for k := range p.objects() {
			sets = append(sets, gen.Map(func(op gen.Op) gen.Op {
				op.Key = keyFromZero(k)
				if n, adds := jsontext.Integer(op.Value); adds {
					op.Value = histories.Encode(int(n)*p.objects() + k)
				}
				return op
			}, ops(p)))
		}
		return gen.Mix(sets...)
	}
	w.Final = func(p Params, node string) (reads []FinalOp) {
		if !p.has(variant.SeveralSets) {
			return final(p, node)
		}
		for k := range p.objects() {
			reads = append(reads, FinalOp{Op: gen.Op{F: "read", Key: keyFromZero(k)}})
		}
		return reads
	}
	return w
}
