package generators

import (
	"encoding/json"
	"math/rand/v2"
	"strconv"

	"github.com/torture-harness/torture/histories"
)

// keyPool chooses the keys of a workload's operations. After perKey operations it
// replaces a key by a new one, since the cost of checking a key's history grows faster
// than its length. With N keys at a time, key 0 is replaced by key N, and that by key
// 2N.
//
// A key is not replaced before a read of it has succeeded since the last fault began or
// ended. Otherwise the failed operations of an outage would retire the keys whose writes
// it has lost. Until then a key with perKey operations is only read, so its history stays
// cheap to check.
type keyPool struct {
	dist   KeyDist
	perKey int             // operations on each key; 0: no limit
	slots  vector[slot]    // one for each key that is in use at a time
	reads  vector[reading] // for each thread, the operation that it was last given
	n      uint64          // number of choices so far
}

// slot is one of the places of a keyPool. Each place has one key at a time.
type slot struct {
	index      int // position in the pool
	generation int // number of keys that the present one has replaced
	ops        int // operations on the present key
	last       int // value last written to the present key; 0: none
	read       int // Context.faults when the latest successful read of the present key began
}

// A reading is an operation that reads keys which have not been read since the last fault.
type reading struct {
	keys   []int
	faults int // Context.faults when the operation began
}

// choose draws the key of the next operation.
func (o *keyPool) choose(ctx Context, r *rand.Rand) slot {
	index := o.dist.Pick(int(o.n), r)
	s := o.slots.at(index)
	if o.full(s) && !o.unread(ctx, s) {
		s = slot{generation: s.generation + 1}
	}
	s.index = index
	return s
}

func (o *keyPool) key(s slot) int { return s.index + o.dist.N*s.generation }

// full reports whether the key of s has had all its operations, and may only be read.
func (o *keyPool) full(s slot) bool { return o.perKey > 0 && s.ops >= o.perKey }

// unread reports whether the key of s must be read before it can be replaced.
func (o *keyPool) unread(ctx Context, s slot) bool { return o.perKey > 0 && s.read != ctx.faults }

// afterOp returns the pool after an operation on the key of s, which choose returned. The
// argument wrote is the value that the operation wrote, or 0.
func (o keyPool) afterOp(s slot, wrote int) keyPool {
	o.n++
	if s.ops++; wrote != 0 {
		s.last = wrote
	}
	if o.perKey > 0 || wrote != 0 {
		o.slots = o.slots.with(s.index, s)
	}
	return o
}

// given returns the pool after process p got an operation that reads these unread keys.
func (o keyPool) given(ctx Context, p histories.Process, keys []int) keyPool {
	if thread, ok := ctx.thread(p); ok && len(keys)+len(o.reads.at(thread).keys) > 0 {
		o.reads = o.reads.with(thread, reading{keys, ctx.faults})
	}
	return o
}

// afterEvent returns the pool after ev, and whether it has changed. It knows an operation by its
// thread, since an enclosing generator may rename the keys.
func (o keyPool) afterEvent(ctx Context, ev Op) (_ keyPool, changed bool) {
	thread, ok := ctx.thread(ev.Process)
	if !ok || ev.Type == histories.Invoke || len(o.reads.at(thread).keys) == 0 {
		return o, false
	}
	r := o.reads.at(thread)
	for _, key := range r.keys {
		if s := o.slots.at(key % o.dist.N); ev.Type == histories.OK && o.key(s) == key {
			s.read = max(s.read, r.faults)
			o.slots = o.slots.with(s.index, s)
		}
	}
	o.reads = o.reads.with(thread, reading{})
	return o, true
}

// keyName returns key k as JSON for Op.Key: "k0", "k1", …
func keyName(k int) json.RawMessage {
	b := make([]byte, 0, 8)
	b = append(b, `"k`...)
	b = strconv.AppendInt(b, int64(k), 10)
	return append(b, '"')
}
