package partition

import (
	"math"
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
)

// takeovers reports nodes that started to own a whole shard before its former owner released
// it. Each new owner must wait for that. If it takes only a part of the shard, the history
// does not show when the former owner gave up that part.
//
// The ownership of a node that crashed counts as released, for systems that replace such
// nodes.
func (p *check) takeovers() {
	open := map[region][]int{} // for each region, the ownerships that begin there and are released later
	for k, c := range p.ownerships {
		early := -1 // an ownership that c should have waited for
		p.regions(c, func(at region) bool {
			if len(open[at]) == 0 {
				return true
			}
			open[at] = slices.DeleteFunc(open[at], func(o int) bool { return p.ownerships[o].to < c.from })
			for _, k := range open[at] {
				if o := p.ownerships[k]; early < 0 && o.node != c.node && o.epoch != c.epoch && o.last <= c.last && !p.crashed(o.node, o.from, c.from) {
					early = k
				}
			}
			return true
		})
		if c.to < math.MaxInt {
			p.regions(c, func(at region) bool {
				open[at] = append(open[at], k)
				return false
			})
		}
		if early < 0 {
			continue
		}
		o := p.ownerships[early]
		p.Addf("two-owners", []int{o.from, c.from, o.to}, "op %d: %s owns shard %s in epoch %d, but %s owned shard %s since op %d, and released it only in op %d",
			c.from, p.nodes.Names[c.node], p.shards.Name(c.shard), c.epoch, p.nodes.Names[o.node], p.shards.Name(o.shard), o.from, o.to)
	}
}

// crashed reports whether a node crashed between two ops.
func (p *check) crashed(node int32, from, to int) bool {
	return node != number.NotNode && p.line.Lives.Next(p.nodes.Names[node], from) < to
}
