package commit

import (
	"encoding/json"
	"slices"
	"sort"
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A placement is a map that assigns ranges of keys to participants.
type placement struct {
	op     int            // the record map
	keeper int            // the node that recorded it
	owners map[string]int // by the key of an object: its participant, or -1
	since  map[int]int    // by participant: the last record own of its shards, if it has them all
}

// placementsOf returns the maps in h, in order, as far as they concern the given keys. It skips
// malformed records, which the checker partitioning reports.
func placementsOf(h histories.History, nodes []string, keys map[string]int) (all []placement) {
	type shard struct {
		Shard string
		Epoch uint64
	}
	in, owned := recordreader.New(h, record.ShardOwn{}, record.ShardMap{}), map[shard]int{}
	for i := range h.Len() {
		v, err := in.Read(i)
		if own, ok := v.(*record.ShardOwn); ok && (err == nil || in.Text("epoch") == nil) { // maps may lack epochs, too
			owned[shard{own.Shard, own.Epoch}] = i
		}
	}
records:
	for i := range h.Len() {
		v, err := in.Read(i)
		m, ok := v.(*record.ShardMap)
		if !ok || err != nil {
			continue
		}
		p := placement{op: i, keeper: slices.Index(nodes, h.Process(i).String()), owners: map[string]int{}, since: map[int]int{}}
		for name, bounds := range m.Ranges { // the order makes no difference
			var r [2]*uint64
			if json.Unmarshal(bounds, &r) != nil {
				continue records
			}
			owner := slices.Index(nodes, string(m.Assign[name]))
			at, ok := owned[shard{name, m.Epoch}]
			if !ok {
				at = h.Len()
			}
			p.since[owner] = max(p.since[owner], at)
			for key := range keys {
				if n, err := strconv.ParseUint(key, 10, 64); err == nil && r[0] != nil && *r[0] <= n && (r[1] == nil || n < *r[1]) {
					p.owners[key] = owner
				}
			}
		}
		all = append(all, p)
	}
	return all
}

// placed returns the participants that a transaction needs after objects have moved. The result
// known is false unless they own their shards of the newest map, and the node that is asked has
// had the time to learn that map.
func placed(h histories.History, state *timeline.Contact, all []placement, call histories.Span, asked int) (needed []int, known bool) {
	k := sort.Search(len(all), func(k int) bool { return all[k].op > call.End }) - 1
	if k < 0 || all[k].keeper < 0 {
		return nil, false
	}
	p := all[k]
	needed, known = participants(p.owners, h.Value(call.Begin))
	recent := func(n int) bool {
		return p.since[n] > call.Begin || h.Clock(call.Begin) < h.Clock(max(p.op, p.since[n])).Add(settling)
	}
	return needed, known && !slices.ContainsFunc(needed, recent) && state.Steady(call, settling, asked, p.keeper)
}
