package partition

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// cluster has what the rules of progress during faults share. Nodes have the numbers of
// check.nodes, and those without records follow them.
type cluster struct {
	*check
	*progress.Timeline
	names   []string
	contact *timeline.Contact
	held    map[uint64][]ownership // cached results of ownershipsOf
}

// checkProgress judges requests and hand-overs while other nodes are down or cut off.
func (p *check) checkProgress() {
	if p.Progress == 0 || len(p.all) == 0 || len(p.ownerships) == 0 || !p.successive() {
		return
	}
	c := cluster{check: p, names: slices.Clone(p.nodes.Names), held: map[uint64][]ownership{}}
	for i := range p.h.Len() {
		if n := p.h.Node(i); n != "" && !slices.Contains(c.names, n) {
			c.names = append(c.names, n)
		}
	}
	c.contact = p.line.Contact(c.names, "membership") // nodes go on working after they have left the group
	if c.Timeline = progress.In(p.Findings, "requests and hand-overs during faults", p.h, c.contact, p.Progress); c.Timeline != nil {
		c.checkRequests()
		c.checkHandovers()
	}
}

// successive reports whether the maps have successive epochs, and show the positions of all
// shards. The index of a map in p.all then follows from its epoch.
func (p *check) successive() bool {
	for k, m := range p.all {
		if m.epoch < 0 || m.epoch != p.all[0].epoch+int64(k) || len(m.extent) < len(m.owner) || len(m.flaws) > 0 {
			return false
		}
	}
	return true
}

// index returns the index in c.all of the map with an epoch, or that of the nearest map.
func (c *cluster) index(epoch int64) int {
	return int(min(max(epoch-c.all[0].epoch, 0), int64(len(c.all)-1)))
}

// assigned returns the node to which the map with index k assigns a position.
func (c *cluster) assigned(k int, position uint64) int32 {
	return c.all[k].ownerOf(servedOp{ownerID: ownerID{node: math.MaxInt32}, at: position, located: true}) // no node has served it
}

// ownershipsOf returns the ownerships of a position, ascending.
func (c *cluster) ownershipsOf(position uint64) []ownership {
	all, known := c.held[position]
	if !known {
		for _, o := range c.ownerships {
			if o.known && o.has(position) {
				all = append(all, o)
			}
		}
		c.held[position] = all
	}
	return all
}

// holder returns the last ownership of the node that owned a position throughout a call. The
// result ok is false if no node did.
func (c *cluster) holder(position uint64, call histories.Span) (o ownership, ok bool) {
	all := c.ownershipsOf(position)
	k := sort.Search(len(all), func(k int) bool { return all[k].from > call.End }) - 1
	if k < 0 || all[k].to < call.End {
		return o, false
	}
	for o = all[k]; all[k].from > call.Begin; k-- {
		if k == 0 || all[k-1].node != o.node || all[k-1].to > all[k].from || c.h.Clock(all[k].from) > c.h.Clock(all[k-1].to).Add(instant) {
			return o, false
		}
	}
	return o, true
}

// reaches reports whether a router had to reach the owner o of a position throughout a call. The
// router asks the node that its map names, and then the node that this one names. That must lead
// to the owner with every map that they may have had.
func (c *cluster) reaches(router int, o ownership, position uint64, call histories.Span) bool {
	took := (c.h.Clock(call.End) - c.h.Clock(call.Begin)).Duration()
	if !c.undisturbed(router, call) || !c.Throughout(call.End, took+settling, router) || !c.Throughout(call.End, took, router, int(o.node)) {
		return false
	}
	started := c.line.Started(c.names[router], call.End) // a router forgets its map in a crash
	newest := sort.Search(len(c.all), func(k int) bool { return c.all[k].by > call.End }) - 1
	for k := newest; k >= 0; k-- {
		first := c.assigned(k, position)
		if first != o.node && !(c.redirects(first, o, position, newest, call) && c.Throughout(call.End, took, router, int(first))) {
			return false
		}
		if c.Together(max(c.all[k].by, started), call.Begin, router, c.keeper(c.all[k].by+1)) > c.Progress/4 {
			break // the router has no older map
		}
	}
	return newest >= 0
}

// undisturbed reports whether clients reached the router during a call, and for a while before.
func (c *cluster) undisturbed(router int, call histories.Span) bool {
	for k := c.contact.During(call.End); k >= 0; k-- {
		s := &c.contact.States[k]
		if s.Mute[router] {
			return false
		}
		if s.At.Add(settling) <= c.h.Clock(call.Begin) {
			break
		}
	}
	return true
}

// redirects reports whether a node names o as the owner of a position, with every map up to the
// index newest that it may have had during a call. A node that waits for the position names its
// former owner, and applies no further map.
func (c *cluster) redirects(node int32, o ownership, position uint64, newest int, call histories.Span) bool {
	if node == number.NotNode {
		return false
	}
	for _, own := range c.ownerships {
		if own.node == node && own.from < call.End && call.End < own.to {
			newest = min(newest, c.index(own.epoch))
		}
	}
	for k := c.index(c.knewBefore(node, call.Begin).epoch); k <= newest; k++ {
		switch named := c.assigned(k, position); {
		case named == node:
			return k > c.index(o.epoch) && c.assigned(k-1, position) == o.node
		case named != o.node:
			return false
		}
	}
	return true
}

// between returns the time between two ops.
func (c *cluster) between(from, to int) time.Duration {
	return (c.h.Clock(to) - c.h.Clock(from)).Duration()
}
