package partition

import (
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// knowledge is the newest map that each node has shown to know. A node can forget its map,
// for example when it restarts. So its later statements are compared with this.
type knowledge struct {
	records, answers map[int32][]learned // by node, ascending by op and epoch
}

// learned states that a node knew the map of an epoch in an op.
type learned struct {
	op    int
	epoch int64
}

// learn adds to one of the lists of p.knowledge that a node knew the map of an epoch.
func learn(all map[int32][]learned, node int32, op int, epoch int64) map[int32][]learned {
	if all == nil {
		all = map[int32][]learned{}
	}
	if n := len(all[node]); n == 0 || all[node][n-1].epoch < epoch {
		all[node] = append(all[node], learned{op, epoch})
	}
	return all
}

// knewBefore returns the newest map that a node had shown to know before op i. If it had
// shown none, the epoch is -1.
func (k *knowledge) knewBefore(node int32, i int) learned {
	newest := learned{-1, -1}
	for _, all := range [][]learned{k.records[node], k.answers[node]} {
		if n := sort.Search(len(all), func(n int) bool { return all[n].op >= i }); n > 0 && all[n-1].epoch > newest.epoch {
			newest = all[n-1]
		}
	}
	return newest
}

// quiet is the time without a new map or owner after which all handovers must have ended.
const quiet = histories.Time(5 * time.Second)

// checkEnd reports nodes that have not applied the latest map by the end, and shards that
// nobody serves although their owner knows that map. The operation final asks each node for
// its shards in the final phase. The answer is the epoch of the node's map.
//
// As long as owners still change, a handover may only be late. So checkEnd judges nothing
// unless there has been no new map or owner for a while.
func (p *check) checkEnd() {
	m := p.latest()
	if m == nil {
		return
	}
	last, held := m.by, map[[2]int32]bool{} // the last change of owners, and the shards that each node has
	for _, c := range p.ownerships {
		if last = max(last, c.from); c.to < p.h.Len() {
			last = max(last, c.to)
		} else {
			held[[2]int32{c.node, c.shard}] = true
		}
	}
	asked, oldest := map[int32]learned{}, m.epoch // the answer of each node, and the lowest epoch
	for c := range p.h.Spans() {
		if c.Outcome != histories.OK || p.h.F(c.Begin) != "final" || !p.h.Final(c.Begin) {
			continue
		}
		epoch, ok := records.Optional(p.Findings, c.End, "epoch", p.h.Value(c.End))
		if c.Begin < last || p.h.Clock(c.Begin)-p.h.Clock(last) < quiet {
			return
		}
		if n := p.nodes.Of(histories.Named(p.h.Node(c.Begin))); ok && slices.Contains(m.nodes, n) {
			asked[n], oldest = learned{c.End, epoch}, min(oldest, epoch)
		}
	}
	for _, n := range m.nodes {
		if a, answered := asked[n]; answered && a.epoch == oldest && oldest < m.epoch {
			p.With(fact.AtEnd.Holds()).
				Addf("handover-stuck", []int{m.by, last, a.op}, "op %d: %s has only the map of epoch %d at the end. The latest is that of epoch %d (op %d), and no shard has moved since op %d",
					a.op, p.nodes.Names[n], a.epoch, m.epoch, m.by, last)
		}
	}
	if oldest < m.epoch {
		return
	}
	for shard := range p.shards.Texts {
		owner, assigned := m.owner[int32(shard)]
		if a, answered := asked[owner]; assigned && answered && !held[[2]int32{owner, int32(shard)}] {
			p.With(fact.Shards.Are(p.shards.Name(int32(shard)))).With(fact.AtEnd.Holds()).
				Addf("shard-without-owner", []int{m.by, a.op}, "op %d: no node serves shard %s at the end. The latest map (op %d) assigns it to %s, which knows that map",
					a.op, p.shards.Name(int32(shard)), m.by, p.nodes.Names[owner])
		}
	}
}
