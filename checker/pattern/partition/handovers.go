package partition

import (
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

const (
	// backOff is the sum of the next four pauses of a node that doubles them, as a multiple of the
	// time for which it has waited so far.
	backOff = 15
	// patientTimes is the limit of a hand-over that has had to wait, as a multiple of Options.Progress.
	patientTimes = 4
	// margin is the time by which an outage must extend beyond a record of a node to count for that record. Messages
	// may be in flight when a partition begins, and the order of records and of a nemesis's ops is only approximate.
	margin = 500 * time.Millisecond
)

// A handover is the change from one map to the next.
type handover struct {
	givers    map[int32][]int // by shard of the new map: the other nodes that may have had some of it
	receivers map[int32][]int // by node: the other nodes that may get something from it
	involved  []int           // all givers and receivers
	end       int             // the last record own of a shard with givers; the last op if one is missing
}

// handoverTo returns the hand-over to the map with index k.
func (c *cluster) handoverTo(k int) handover {
	old, m := &c.all[k-1], &c.all[k]
	v := handover{givers: map[int32][]int{}, receivers: map[int32][]int{}, end: m.by}
	for shard, to := range m.owner { // the order makes no difference
		for was, from := range old.owner {
			if from != to && (ownership{extent: m.extent[shard]}).overlaps(ownership{extent: old.extent[was]}) {
				v.givers[shard], v.receivers[from] = union(v.givers[shard], int(from)), union(v.receivers[from], int(to))
				v.involved, v.end = union(v.involved, int(from), int(to)), max(v.end, c.owned(m, shard))
			}
		}
	}
	return v
}

// owned returns the record by which the owner in m began to serve a shard, or else the last op.
func (c *cluster) owned(m *shardMap, shard int32) int {
	if all := c.byID[ownerID{m.owner[shard], shard, m.epoch}]; len(all) > 0 {
		return c.ownerships[all[0]].from
	}
	return c.h.Len() - 1
}

// union returns the sorted set with further nodes.
func union(set []int, nodes ...int) []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(set, nodes))))
}

// checkHandovers reports shards that do not reach their owners in a new map, although the nodes
// that this takes are in contact. These are the keeper of the map, the old and new owners, and all
// that get keys from them. The nodes of an earlier hand-over are needed, too, until they have had
// the time to confirm it.
func (c *cluster) checkHandovers() {
	type unconfirmed struct {
		handover
		took time.Duration
	}
	var open []unconfirmed
	start := 0 // all earlier hand-overs have ended
	for k := 1; k < len(c.all); k++ {
		m, v := &c.all[k], c.handoverTo(k)
		c.checkReleases(k)
		open = slices.DeleteFunc(open, func(u unconfirmed) bool { return c.lasted(u.end, m.by, c.limit(u.took), u.involved) })
		start = max(start, m.by)
		earlier, waited := []int{c.keeper(m.by + 1)}, c.between(m.by, start)
		for _, u := range open {
			earlier, waited = union(earlier, u.involved...), max(waited, u.took)
		}
		for _, shard := range slices.Sorted(maps.Keys(m.owner)) {
			owner, until := m.owner[shard], c.owned(m, shard)
			if until < start || c.between(start, until) < c.Progress {
				continue
			}
			needed := union(earlier, int(owner))
			for _, n := range union(v.givers[shard], int(owner)) {
				needed = union(union(needed, n), v.receivers[int32(n)]...)
			}
			limit := c.limit(waited)
			if due := c.after(start, limit); due >= until || !c.Throughout(due, c.between(m.by, due)+time.Second, needed...) {
				if limit = patientTimes * c.Progress; !c.lasted(start, until, limit, needed) {
					continue
				}
			}
			c.With(fact.Shards.Are(c.shards.Name(shard))).With(fact.Nodes.Are(c.names[owner])).
				Addf("stalled", []int{m.by}, "op %d: the map of epoch %d assigns shard %s to %s, which did not serve it after %v of contact between all nodes that the hand-over needs",
					m.by, m.epoch, c.shards.Name(shard), c.names[owner], limit.Round(time.Millisecond))
			return // later hand-overs wait for this one
		}
		if len(v.involved) > 0 {
			open, start = append(open, unconfirmed{v, c.between(m.by, v.end)}), max(start, v.end)
		}
	}
}

// limit returns the time for a hand-over whose nodes have repeated messages for the time waited.
func (c *cluster) limit(waited time.Duration) time.Duration {
	return min(c.Progress+backOff*waited, patientTimes*c.Progress)
}

// after returns the first op that is the time d later than op i, or else the number of ops.
func (c *cluster) after(i int, d time.Duration) int {
	for due := c.h.Clock(i).Add(d); i < c.h.Len() && c.h.Clock(i) < due; {
		i++
	}
	return i
}

// lasted reports whether the nodes were in contact for the time d without a break, between two ops.
func (c *cluster) lasted(from, to int, d time.Duration, nodes []int) bool {
	for i := c.after(from, d); i < to; i = c.after(i, margin) {
		if c.Throughout(i, d, nodes...) {
			return true
		}
	}
	return false
}

// checkReleases reports an owner that gave up a shard for the map with index k, although a new
// owner cannot have said that it is ready. No node then serves the keys.
func (c *cluster) checkReleases(k int) {
	m := &c.all[k]
	for _, o := range c.ownerships {
		if o.epoch != m.epoch-1 || o.to >= c.h.Len() || o.to < m.by {
			continue
		}
		for _, shard := range slices.Sorted(maps.Keys(m.owner)) {
			to := m.owner[shard]
			if to != o.node && o.overlaps(ownership{extent: m.extent[shard]}) && (c.down(to, m.by, o.to) || c.cut(o.node, to, m.by, o.to)) {
				c.With(fact.Nodes.Are(c.names[o.node], c.names[to])).
					Addf("unavailable", []int{m.by, o.to}, "op %d: %s stopped serving shard %s, although %s, which gets keys of it, had been down or cut off since before the map of op %d",
						o.to, c.names[o.node], c.shards.Name(o.shard), c.names[to], m.by)
				return
			}
		}
	}
}

// down reports whether a node had crashed before op from, and did not restart until a while after op to.
func (c *cluster) down(node int32, from, to int) bool {
	crash, crashed := c.line.CrashAt(c.names[node], from-1)
	return crashed && (crash.To == histories.Never || c.between(to, crash.To) > margin)
}

// cut reports whether one of two nodes certainly did not hear the other between two ops, and around them.
func (c *cluster) cut(a, b int32, from, to int) bool {
	covers := func(p timeline.Period[int]) bool {
		return p.Contains(from) && c.between(p.From, from) >= margin && p.Contains(c.after(to, margin))
	}
	return slices.ContainsFunc(c.contact.CertainlyCut(int(a), int(b)), covers) ||
		slices.ContainsFunc(c.contact.CertainlyCut(int(b), int(a)), covers)
}
