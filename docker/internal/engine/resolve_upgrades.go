package engine

import (
	"context"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/internal/data/upgrade"
	"github.com/torture-harness/torture/system"
)

// resolveUpgrades gets the next images of the nodes and jobs of s, and stores their IDs in the elements of s. The present
// images must have been adopted. A next image with a further volume is an error, since the old version has stored no data there.
func resolveUpgrades(ctx context.Context, s system.System, say func(string)) error {
	var old, next []*system.Node
	for _, group := range [][]system.Node{s.Nodes, s.Jobs} {
		for i, n := range group {
			if n.Upgrade != nil && n.Upgrade.Image != (system.Image{}) {
				old, next = append(old, &group[i]), append(next, new(upgrade.Next(n)))
			}
		}
	}
	if next == nil {
		return nil
	}
	missing := func(n system.Node, err error) error { return fmt.Errorf("the upgrade of %s: %w", title(s, n), err) }
	if err := adoptImages(ctx, next, say, missing); err != nil {
		return Condense(err)
	}
	for i, n := range old {
		if added := next[i].Data[len(n.Data):]; len(added) > 0 {
			return fmt.Errorf("the upgrade of %s: %s has a volume at %s, but %s has none. Declare a volume there, so that both versions have it",
				title(s, *n), upgrade.Version(*next[i]), strings.Join(added, ", "), upgrade.Version(*n))
		}
		n.Upgrade = new(*n.Upgrade) // the caller's declaration must not change
		n.Upgrade.Image = next[i].Image
	}
	return nil
}
