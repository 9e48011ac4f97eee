package run

import (
	"slices"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// moving are the kinds of faults that move keys between nodes, and the one that parts an old owner
// from a new one while routers reach both.
var moving = []nemesis.Kind{nemesis.Membership, nemesis.Maintenance, nemesis.Partition}

// withMoves returns the kinds of faults of a run with long outages. If each key of the target has
// one holder, it adds those of able that move keys. A hand-over waits only if it meets an outage.
func (d drawing) withMoves(drawn, able []string) []string {
	if !slices.ContainsFunc(d.target.Serves, func(s targets.Service) bool { return s.Holder != "" }) {
		return drawn
	}
	return slices.DeleteFunc(slices.Clone(able), func(k string) bool {
		return !slices.Contains(moving, nemesis.Kind(k)) && !slices.Contains(drawn, k)
	})
}
