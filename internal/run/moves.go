package run

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/targets"
)

// moving reports whether faults of the kind move keys between nodes, or part an old owner
// from a new one while routers reach both.
func moving(kind string) bool { return faultkind.Of(kind).Admin || faultkind.Cuts(kind) }

// withMoves returns the kinds of faults of a run with long outages. If each key of the target has
// one holder, it adds those of able that move keys. A hand-over waits only if it meets an outage.
func (d drawing) withMoves(drawn, able []string) []string {
	if !slices.ContainsFunc(d.target.Serves, func(s targets.Service) bool { return s.Holder != "" }) {
		return drawn
	}
	return slices.DeleteFunc(slices.Clone(able), func(k string) bool {
		return !moving(k) && !slices.Contains(drawn, k)
	})
}
