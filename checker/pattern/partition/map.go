package partition

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// extent is the set of positions that belong to a shard. The position of a key is its
// hash or, if nodes own ranges of keys, the key itself. The set is a range, or all
// positions with the same remainder, such as the even ones.
type extent struct {
	known              bool   // whether the positions are known
	first, last        uint64 // if modulus is 0: the range's first and last position
	modulus, remainder uint64 // if modulus is not 0: all positions that leave remainder when divided by it
}

// has reports whether a shard with the extent e includes a position: a key's hash, or the
// key itself. If it is unknown which positions the shard has, the result is true.
func (e extent) has(at uint64) bool {
	return !e.known || e.modulus > 0 && at%e.modulus == e.remainder || e.modulus == 0 && e.first <= at && at <= e.last
}

func (e extent) String() string {
	if e.modulus > 0 {
		return fmt.Sprintf("%d modulo %d", e.remainder, e.modulus)
	}
	return fmt.Sprintf("%d to %d", e.first, e.last)
}

// shardMap is a shard map that a node recorded: which node owns each shard, and which
// keys the shard has. The keys are given by their hashes or, if nodes own ranges of keys,
// by the keys themselves.
type shardMap struct {
	by     int             // index of the map's record
	epoch  int64           // -1 if the record names none
	nodes  []int32         // members of the cluster
	owner  map[int32]int32 // for each shard, the node that owns it
	extent map[int32]extent
	order  []int32           // shards with a range, in ascending order of their ranges
	flaws  []checker.Anomaly // holes and overlaps between the ranges
	slots  []int32           // the owner of each remainder, if shards are remainders
}

// shardMaps are the shard maps that nodes recorded, in the order of the history. A shard
// map assigns keys to shards, and shards to nodes.
type shardMaps struct {
	nodes   number.Nodes
	shards  number.Dictionary
	all     []shardMap
	byEpoch map[int64]int // for each epoch, the index of its first map
}

// read adds the shard map in op i, by which a node recorded the owner of each shard.
func (s *shardMaps) read(h histories.History, i int) error {
	in := recordreader.New(h, record.ShardMap{})
	r, err := in.Read(i)
	if err != nil {
		return err
	}
	v := r.(*record.ShardMap)
	m := shardMap{by: i, epoch: -1, owner: map[int32]int32{}, extent: map[int32]extent{}}
	if in.Has("epoch") {
		m.epoch = int64(v.Epoch)
	}
	for _, name := range slices.Sorted(maps.Keys(v.Assign)) {
		n, shard := s.nodes.OfName(string(v.Assign[name])), s.shards.Of([]byte(name))
		if n == number.NotNode {
			return records.Missing(h.At(i), "want nodes as owners in assign")
		}
		m.owner[shard] = n
		if v.Nodes == nil && !slices.Contains(m.nodes, n) {
			m.nodes = append(m.nodes, n)
		}
		if raw, ok := v.Ranges[name]; ok {
			e, ok := parseRange(raw)
			if !ok {
				return records.Missing(h.At(i), "want ranges to be [from, to] with whole numbers, to excluded and null for no end")
			}
			m.extent[shard] = e
			m.order = append(m.order, shard)
		}
	}
	if v.Ranges == nil {
		s.assignSlots(&m)
	}
	for _, who := range v.Nodes {
		n := s.nodes.OfName(string(who))
		if n == number.NotNode {
			return records.Missing(h.At(i), "want a list of nodes")
		}
		m.nodes = append(m.nodes, n)
	}
	slices.SortFunc(m.order, func(a, b int32) int { return cmp.Compare(m.extent[a].first, m.extent[b].first) })
	m.flaws = s.flaws(&m)
	s.all = append(s.all, m)
	if _, known := s.byEpoch[m.epoch]; !known && m.epoch >= 0 {
		if s.byEpoch == nil {
			s.byEpoch = map[int64]int{}
		}
		s.byEpoch[m.epoch] = len(s.all) - 1
	}
	return nil
}

// assignSlots sets which keys each shard has, for a shard map that lists no ranges. If
// the P shards are named 0 to P-1, a key is in the shard named like its hash modulo P.
// With other names, the keys of each shard stay unknown.
func (s *shardMaps) assignSlots(m *shardMap) {
	slots := make([]int32, len(m.owner))
	for k := range slots {
		owner, ok := m.owner[s.shards.Of(strconv.AppendInt(nil, int64(k), 10))]
		if !ok {
			return
		}
		slots[k] = owner
	}
	m.slots = slots
	for k := range slots {
		m.extent[s.shards.Of(strconv.AppendInt(nil, int64(k), 10))] = extent{known: true, modulus: uint64(len(slots)), remainder: uint64(k)}
	}
}

// parseRange parses the range [from, to) of a shard, in JSON. Its bounds are hashes or,
// if nodes own ranges of keys, whole numbers as keys. If the second bound is null, the
// range has no end. ok is false if the range is malformed or empty.
func parseRange(raw []byte) (e extent, ok bool) {
	part, n := jsontext.Parts(raw)
	e = extent{known: true, last: math.MaxUint64}
	if e.first, ok = parsePosition(part[0]); !ok || n != 2 {
		return e, false
	}
	if !jsontext.Null(part[1]) {
		if e.last, ok = parsePosition(part[1]); !ok || e.last <= e.first {
			return e, false
		}
		e.last--
	}
	return e, true
}

// parsePosition parses the position of a key: its hash or, if nodes own ranges of keys,
// the key itself. It accepts a whole number of 64 bits without sign, or a string that
// contains one.
func parsePosition(raw []byte) (uint64, bool) {
	if n, ok := jsontext.Integer(raw); ok {
		return uint64(n), n >= 0
	}
	n, err := strconv.ParseUint(display.Name(jsontext.Text(raw)), 10, 64)
	return n, err == nil
}

// of returns the shard map of an epoch, which is the version number of the map. If nodes
// recorded several with that epoch, it returns the first; if none, nil.
func (s *shardMaps) of(epoch int64) *shardMap {
	if k, known := s.byEpoch[epoch]; known {
		return &s.all[k]
	}
	return nil
}

// latest returns the shard map with the greatest epoch, which is its version number. It
// returns nil if no node recorded a map.
func (s *shardMaps) latest() (m *shardMap) {
	for k := range s.all {
		if m == nil || s.all[k].epoch >= m.epoch {
			m = &s.all[k]
		}
	}
	return m
}

// ownerOf returns the node that owns the key of operation s according to the shard map m.
// If only the shard of s is known, it returns the owner of the shard. If several nodes
// own the key and s.node is one of them, it returns s.node. If there is no owner, it
// returns number.NotNode.
func (m *shardMap) ownerOf(s servedOp) int32 {
	owner := int32(number.NotNode)
	switch {
	case s.located && m.slots != nil:
		return m.slots[s.at%uint64(len(m.slots))]
	case !s.located || len(m.order) == 0:
		if n, ok := m.owner[s.shard]; ok {
			owner = n
		}
		return owner
	}
	k := sort.Search(len(m.order), func(k int) bool { return m.extent[m.order[k]].first > s.at })
	for k--; k >= 0 && owner != s.node; k-- {
		if shard := m.order[k]; m.extent[shard].has(s.at) {
			owner = m.owner[shard]
		}
		if len(m.flaws) == 0 {
			break // no other has it
		}
	}
	return owner
}

// flaws returns an anomaly for each hole and each overlap between the ranges that m
// assigns to shards.
func (s *shardMaps) flaws(m *shardMap) (all []checker.Anomaly) {
	add := func(kind string, facts fact.Builder, flaw string) {
		all = append(all, checker.Anomaly{Kind: kind, Ops: []int{m.by}, Why: fmt.Sprintf("op %d: the map assigns %s", m.by, flaw), Facts: facts.Map})
	}
	hole := func(first, last uint64, positions string) {
		var facts fact.Builder
		facts.Add(fact.Hole.Is([2]uint64{first, last}))
		add("map-hole", facts, "no shard to positions "+positions)
	}
	free, full := uint64(0), len(m.order) == 0 // the first position without an owner so far
	var before int32                           // the shard that ends before free
	for _, shard := range m.order {
		e := m.extent[shard]
		if full || e.first < free {
			var facts fact.Builder
			facts.Add(fact.Overlap.Is(e.first))
			facts.Add(fact.Shards.Are(s.shards.Name(before), s.shards.Name(shard)))
			add("map-overlap", facts, fmt.Sprintf("position %d to both %s and %s", e.first, s.shards.Name(before), s.shards.Name(shard)))
		} else if e.first > free {
			hole(free, e.first-1, fmt.Sprintf("%d to %d", free, e.first-1))
		}
		if !full && e.last >= free {
			before, free, full = shard, e.last+1, e.last == math.MaxUint64
		}
	}
	if !full {
		hole(free, math.MaxUint64, fmt.Sprintf("from %d on", free))
	}
	return all
}

// equal reports whether two shard maps have the same shards, with the same keys and the
// same owners.
func (m *shardMap) equal(o *shardMap) bool {
	return maps.Equal(m.owner, o.owner) && maps.Equal(m.extent, o.extent)
}
