package chain

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/leases"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// lease reads record i, by which node n tells of its lease. It reports a lease that the
// node has although a chain without it has begun.
func (c *check) lease(i int, n int32, epoch uint64, left string) error {
	by, err := c.leases.Read(i, n, epoch, left)
	if err != nil || by < 0 || !leases.Comparable(c.h) {
		return err
	}
	c.Addf("overlapping-leases", []int{by, i}, "op %d: %s has a lease in epoch %d, but a later chain without it began in op %d", i, c.nodes.Names[n], epoch, by)
	return nil
}

// endLeases reports nodes that still have a lease when a chain without them begins.
func (c *check) endLeases(e chainEpoch) {
	for n, who := range c.nodes.Names {
		if slices.Contains(e.members, int32(n)) {
			continue
		}
		left, lease := c.leases.Replace(e.record, int32(n), e.epoch)
		if left > 0 && leases.Comparable(c.h) {
			c.With(fact.LeaseLeft.Is(left)).
				Addf("overlapping-leases", []int{lease, e.record}, "op %d: the chain of epoch %d begins without %s, whose lease (op %d) was valid for another %v", e.record, e.epoch, who, lease, left)
		}
	}
}

// waited reports a configuration node n that removes a node too soon after its own restart. The
// argument next is the index of the new chain in c.chains.
func (c *check) waited(n int32, next int) {
	e := c.chains[next]
	restart, after, forgotten := c.leases.Forgotten(e.record, n, c.Lease)
	if !forgotten || next == 0 {
		return
	}
	before := c.chains[next-1]
	if k := slices.IndexFunc(before.members, func(m int32) bool { return !slices.Contains(e.members, m) }); k >= 0 {
		removed := c.nodes.Names[before.members[k]]
		c.With(fact.Nodes.Are(removed)).
			Addf("lease-forgotten", []int{before.record, restart, e.record}, "op %d: %s removed %s from the chain only %v after its own restart (op %d). It cannot know whether it had just granted a lease, which lasts %v",
				e.record, c.nodes.Names[n], removed, after, restart, c.Lease)
	}
}
