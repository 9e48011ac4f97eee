package partition

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// ownerID states that a node owns a shard in an epoch, which is the version number of a
// shard map.
type ownerID struct {
	node, shard int32
	epoch       int64
}

// ownership is the time during which a node owned a shard, and the set of keys that the
// shard then had.
type ownership struct {
	ownerID
	extent
	from, to int // indices of the records own and release; to is math.MaxInt if it was not released
}

// region is a part of the data that has one owner at a time. It is a set of positions,
// where the position of a key is its hash or, if nodes own ranges of keys, the key
// itself:
//
//   - a cell: the positions between two neighbouring bounds, if shards are ranges. The bounds are
//     those of all ranges in the history
//   - a slot: the positions with the same remainder, if hashes are divided by the number of shards
//   - a shard, if its positions are unknown
type region struct {
	kind, number uint64 // kind is inCell, byName or, for a slot, the number of slots; number counts within the kind
}

const (
	inCell = 0
	byName = math.MaxUint64
)

// owners lists which node owned which shard, and when. It can be searched by region, a
// part of the data that has one owner at a time.
type owners struct {
	ownerships []ownership       // ascending by from
	byID       map[ownerID][]int // for each ownerID, the indices of its ownerships
	bounds     []uint64          // first positions of all cells, ascending
	slots      []uint64          // the numbers of slots in maps without ranges, ascending
	newest     map[region][]int  // for each region, the ownerships whose epoch exceeded that of all earlier ones
}

// newOwnership returns the ownership r, by which a node owns a shard from record i on.
// The keys of the shard are those in the shard map of the same epoch.
func (p *check) newOwnership(i int, r ownerID) ownership {
	c := ownership{ownerID: r, from: i, to: math.MaxInt}
	if m := p.of(r.epoch); m != nil {
		c.extent = m.extent[r.shard]
	}
	return c
}

// own processes record i, "own": a node starts serving a shard.
func (p *check) own(i int, r ownerID, bounds []byte) error {
	c := p.newOwnership(i, r)
	if !jsontext.Null(bounds) {
		var ok bool
		if c.extent, ok = parseRange(bounds); !ok {
			return records.Missing(p.h.At(i), "want range to be [from, to] with whole numbers, to excluded and null for no end")
		}
	}
	if p.byID == nil {
		p.byID = map[ownerID][]int{}
	}
	p.byID[r] = append(p.byID[r], len(p.ownerships))
	p.ownerships = append(p.ownerships, c)
	p.dropFinalKeys(c)
	return nil
}

// release processes record i, "release": a node stops serving a shard.
func (p *check) release(i int, r ownerID) {
	if had := p.byID[r]; len(had) > 0 {
		c := &p.ownerships[had[len(had)-1]]
		c.to = min(c.to, i)
		p.dropFinalKeys(*c)
	}
}

// overlaps reports whether the shards of c and o may have keys in common.
func (c ownership) overlaps(o ownership) bool {
	switch {
	case !c.known || !o.known:
		return c.shard == o.shard
	case c.modulus != o.modulus:
		return true
	case c.modulus > 0:
		return c.remainder == o.remainder
	}
	return c.first <= o.last && o.first <= c.last
}

// register prepares the search for the owners of a key, after all records of owners were
// read. The parameter all has the shard maps that nodes recorded.
func (o *owners) register(all []shardMap) {
	for _, c := range o.ownerships {
		if c.known && c.modulus == 0 {
			o.bounds = append(o.bounds, c.first, c.last+1) // may wrap around to 0
		}
	}
	for _, m := range all {
		if n := uint64(len(m.slots)); n > 0 {
			o.slots = append(o.slots, n)
		}
	}
	slices.Sort(o.bounds)
	slices.Sort(o.slots)
	o.bounds, o.slots = slices.Compact(append([]uint64{0}, o.bounds...)), slices.Compact(o.slots)
	o.newest = map[region][]int{}
	for k, c := range o.ownerships {
		o.regions(c, func(at region) bool {
			if n := o.newest[at]; len(n) == 0 || o.ownerships[n[len(n)-1]].epoch < c.epoch {
				o.newest[at] = append(n, k)
			}
			return true
		})
	}
}

// cell returns the number of the cell that includes a key, given by its hash or by
// itself. The bounds of all shards' ranges divide the data into cells, which are numbered
// from 0.
func (o *owners) cell(at uint64) uint64 {
	k, exact := slices.BinarySearch(o.bounds, at)
	if !exact {
		k--
	}
	return uint64(k)
}

// regions iterates over the regions that the shard of c covers. A region is a part of the
// data that has one owner at a time.
func (o *owners) regions(c ownership, yield func(region) bool) {
	switch {
	case !c.known:
		yield(region{byName, uint64(c.shard)})
	case c.modulus > 0:
		yield(region{c.modulus, c.remainder})
	default:
		for k := o.cell(c.first); k < uint64(len(o.bounds)) && o.bounds[k] <= c.last; k++ {
			if !yield(region{inCell, k}) {
				return
			}
		}
	}
}

// exclusive reports data that two nodes owned in the same epoch, which is the version
// number of a shard map.
func (p *check) exclusive() {
	type when struct {
		region
		epoch int64
	}
	first := map[when]int{}
	for k, c := range p.ownerships {
		p.regions(c, func(at region) bool {
			f, taken := first[when{at, c.epoch}]
			if !taken {
				first[when{at, c.epoch}] = k
				return true
			}
			o := p.ownerships[f]
			if o.node == c.node {
				return true
			}
			p.Addf("two-owners", []int{o.from, c.from}, "op %d: %s owns shard %s in epoch %d, and %s owns shard %s in the same epoch (op %d). They have positions in common",
				c.from, p.nodes.Names[c.node], p.shards.Name(c.shard), c.epoch, p.nodes.Names[o.node], p.shards.Name(o.shard), o.from)
			return false
		})
	}
}

// servedOp is an operation that a node did for a client. If the answer to the client
// shows it, the fields since and op are the indices of the request and the answer. If a
// record of the node shows it, both are the index of the record.
type servedOp struct {
	ownerID
	since, op int
	located   bool // whether the position at is known
	at        uint64
}

// where describes the data that operation s used, as in "position 7 of shard s1" or
// "shard s1".
func (s servedOp) where(p *check) string {
	if s.located {
		return fmt.Sprintf("position %d of shard %s", s.at, p.shards.Name(s.shard))
	}
	return "shard " + p.shards.Name(s.shard)
}

// serve reports operation s if its node was not allowed to do it. The parameter at is the
// hash of the key or, if nodes own ranges of keys, the key. The parameter known is the
// epoch of the newest shard map that the node knew. Both are JSON, and can be null.
func (p *check) serve(s servedOp, at, known []byte) error {
	if !jsontext.Null(at) {
		if s.at, s.located = parsePosition(at); !s.located {
			return fmt.Errorf("op %d: position %s: want a whole number", s.op, at)
		}
	}
	p.countServed(s.node)
	who := p.nodes.Names[s.node]
	if c, ok := p.ownershipOf(s); !ok {
		p.With(fact.Nodes.Are(who)).
			Addf("serve-without-ownership", []int{s.op}, "op %d: %s served %s in epoch %d, but did not own it then", s.op, who, s.where(p), s.epoch)
	} else if c.known && c.modulus == 0 && !s.located {
		return fmt.Errorf("op %d: %s served %s, which is a range: want the position in the field at", s.op, who, s.where(p))
	} else if s.located && !c.has(s.at) {
		p.With(fact.Nodes.Are(who)).
			Addf("serve-without-ownership", []int{c.from, s.op}, "op %d: %s served position %d as part of shard %s, which has positions %v (op %d)", s.op, who, s.at, p.shards.Name(s.shard), c.extent, c.from)
	} else if m := p.of(s.epoch); m != nil && m.ownerOf(s) != s.node {
		p.With(fact.Nodes.Are(who, p.ownerName(m, s))).
			Addf("serve-without-ownership", []int{m.by, s.op}, "op %d: %s served %s. The map of epoch %d (op %d) assigns it to %s", s.op, who, s.where(p), s.epoch, m.by, cmp.Or(p.ownerName(m, s), "nobody"))
	} else if c.to < s.since {
		p.With(fact.Nodes.Are(who)).
			Addf("serve-after-handover", []int{c.to, s.op}, "op %d: %s served %s, but had released it in op %d", s.op, who, s.where(p), c.to)
	} else if n, ok := p.successor(s, c); ok {
		p.With(fact.Nodes.Are(who)).
			Addf("serve-after-handover", []int{n.from, s.op}, "op %d: %s served %s in epoch %d. By then, %s owned it in epoch %d (op %d)",
				s.op, who, s.where(p), s.epoch, p.nodes.Names[n.node], n.epoch, n.from)
	}
	newest, why := learned{s.op, -1}, "It knew"
	if !jsontext.Null(known) {
		var ok bool
		if newest.epoch, ok = jsontext.Integer(known); !ok {
			return fmt.Errorf("op %d: map %s: want the epoch of a map", s.op, known)
		}
	}
	if before := p.knewBefore(s.node, s.since); before.epoch > max(s.epoch, newest.epoch) {
		newest, why = before, fmt.Sprintf("In op %d, it had known", before.op)
	}
	p.answers = learn(p.answers, s.node, s.op, max(s.epoch, newest.epoch))
	if m := p.of(newest.epoch); m != nil && m.ownerOf(s) != s.node {
		p.With(fact.Nodes.Are(who, p.ownerName(m, s))).
			Addf("stale-map-accepted", records.Compact([]int{m.by, newest.op, s.op}), "op %d: %s served %s. %s the map of epoch %d (op %d), which assigns that to %s",
				s.op, who, s.where(p), why, newest.epoch, m.by, cmp.Or(p.ownerName(m, s), "nobody"))
	}
	return nil
}

// ownerName returns the name of the node that owns the key of operation s according to
// the shard map m. If there is none, it returns "".
func (p *check) ownerName(m *shardMap, s servedOp) string {
	if n := m.ownerOf(s); n != number.NotNode {
		return p.nodes.Names[n]
	}
	return ""
}

// ownershipOf returns the ownership by which the node of operation s was entitled to
// serve it. That is the last one before s with the same node, shard and epoch. ok is
// false if there is none.
func (p *check) ownershipOf(s servedOp) (c ownership, ok bool) {
	for _, k := range p.byID[s.ownerID] {
		if p.ownerships[k].from < s.op {
			c, ok = p.ownerships[k], true
		}
	}
	return c, ok
}

// successor returns the ownership that had replaced c before a client requested operation
// s. c is the ownership by which the node served s. The result covers the key of s in a
// later epoch. If there are several, it is the newest; if none, ok is false.
func (p *check) successor(s servedOp, c ownership) (next ownership, ok bool) {
	look := func(at region) {
		all := p.newest[at]
		k := sort.Search(len(all), func(k int) bool { return p.ownerships[all[k]].from >= s.since })
		if k > 0 && p.ownerships[all[k-1]].epoch > max(s.epoch, next.epoch) {
			next, ok = p.ownerships[all[k-1]], true
		}
	}
	switch {
	case !c.known:
		look(region{byName, uint64(s.shard)})
	case !s.located:
		look(region{c.modulus, c.remainder})
	default:
		look(region{inCell, p.cell(s.at)})
		for _, of := range p.slots {
			look(region{of, s.at % of})
		}
	}
	return next, ok
}
