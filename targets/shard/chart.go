package shard

import (
	"slices"
	"strconv"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// chart is a map of the shards: it assigns each shard to an owner. Each new map has the
// next epoch.
type chart struct {
	Epoch uint64
	Nodes []node.ID // current owners, in the order in which they joined
	kit.Shards
}

// scheme is the method that divides keys among owners.
type scheme struct {
	kind  string // range, hash or ring
	count int    // hash: number of shards, or 0 for one for each owner; ring: points of each owner
	bug   string
}

// New returns a function that creates nodes. The argument kind is the method of
// partitioning: "range", "hash" or "ring". The argument role is "configuration", "router"
// or "owner".
func New(kind, role string) func(node.Options) node.Node {
	return func(o node.Options) node.Node {
		s := scheme{kind: kind, bug: o.Bug}
		if flag := map[string]string{"hash": "partitions", "ring": "vnodes"}[kind]; flag != "" {
			s.count = o.Int(flag)
		}
		return map[string]node.Node{"configuration": &configuration{scheme: s}, "router": &router{scheme: s}, "owner": &owner{scheme: s}}[role]
	}
}

// position returns the number that determines the shard of a key. With ranges, this is
// the key itself. Otherwise it is the hash of the key's JSON text.
func (s scheme) position(key string) uint64 {
	if s.kind != "range" {
		return kit.Hash(key)
	}
	n, _ := strconv.ParseUint(key, 10, 64) // routers reject other keys
	return n
}

// initial returns the first map from shards to owners, which has epoch 1.
func (s scheme) initial(nodes []node.ID) chart { return chart{1, nodes, s.divide(nodes)} }

// divide returns new shards for the given owners.
func (s scheme) divide(nodes []node.ID) kit.Shards {
	switch {
	case s.kind == "range":
		return kit.Ranges(nodes, 1e6, 2e6)
	case s.kind == "ring":
		return kit.Ring(nodes, s.count)
	case s.count > 0:
		return kit.Modulo(nodes, s.count)
	}
	return kit.Modulo(nodes, len(nodes))
}

// rebalance returns the new shards after the given node has joined or left. The list
// c.Nodes already has the new owners, and c.Shards still the old shards.
func (s scheme) rebalance(c chart, one node.ID) kit.Shards {
	if s.kind == "range" || s.kind == "hash" && s.count > 0 {
		return c.Follow(c.Nodes, one)
	}
	return s.divide(c.Nodes)
}

// received returns c, a map from shards to owners, as the given node uses it. That is c
// itself, except with the planted bug ring-unsorted. With this bug, nodes disagree about
// the owner of a shard, as if each had its own order of the owners.
func (s scheme) received(self node.ID, c chart) chart {
	if s.bug == "ring-unsorted" {
		c.List = slices.Clone(c.List)
		for i := range c.List {
			k := slices.Index(c.Nodes, c.List[i].Owner) + max(0, slices.Index(c.Nodes, self))
			c.List[i].Owner = c.Nodes[k%len(c.Nodes)]
		}
	}
	return c
}
