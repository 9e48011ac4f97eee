package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/worlds/database"
	"github.com/torture-harness/torture/system"
)

// This file has the steps of a start that only built-in clients need.

// report adds the server's promise to the names that the client supports, and tells the user of the server once.
func (g *Group) report(s database.Survey) {
	g.supports = slices.Concat(g.supports, s.Declared())
	if g.cfg.System.Database == "" || g.surveyed { // a shipped system describes itself
		return
	}
	g.surveyed = true
	for _, note := range s.Notes {
		g.cfg.Say(note)
	}
}

// awaitReplicas waits until the other servers have what a built-in client has set up at the primary. A replica may count as ready
// before it replicates. An early failover would then lose the whole table, which says nothing about the system at work.
// It returns an error if a server still lacks the table and would take writes, since all of these would count as lost.
// Of servers that torture has not started, each must get the table, since one that does not may belong to another system.
func (g *Group) awaitReplicas(ctx context.Context, primary string) error {
	if g.cfg.System.Database == "" {
		return nil
	}
	return each(g.cfg.System.Nodes, func(n system.Node) error {
		if isServer := !n.Internal || n.Leader != nil; !isServer || n.Name == primary {
			return nil
		}
		c, err := g.dial(ctx, n.Name)
		if err != nil {
			return nil // the first operation meets that error too
		}
		defer c.Close()
		if follower, ok := c.(database.Follower); !ok || !g.lacksSetup(ctx, follower) {
			return nil
		}
		lack := fmt.Sprintf("%s still lacks the table that was created at %s %v ago", n.Name, primary, g.patience.replica)
		limited, cancel := context.WithTimeout(ctx, g.cfg.Timeout)
		defer cancel()
		if leads, _ := c.Do(limited, histories.Op{F: database.Leads}); leads == true && !n.Internal && !n.ReadOnly {
			return fmt.Errorf("%s, and takes writes itself. The two are separate databases: let one replicate the other, or test only one", lack)
		}
		if n.Address != "" && !n.Internal {
			return fmt.Errorf("%s, so it does not seem to replicate that node. Leave it out of --at, or let it catch up", lack)
		}
		g.cfg.Say(lack + ", so it does not seem to replicate that node. The run begins anyway")
		return nil
	})
}

// lacksSetup asks a node until it has the set-up. It reports whether the node has said to the end of the patience that it lacks it.
func (g *Group) lacksSetup(ctx context.Context, node database.Follower) (lacks bool) {
	limited, cancel := context.WithTimeout(ctx, g.patience.replica)
	defer cancel()
	for {
		err := node.HasSetup(limited)
		if err == nil {
			return false
		}
		if limited.Err() == nil {
			lacks = errors.Is(err, system.Gone)
		}
		if g.rest(limited) != nil {
			return lacks && cmp.Or(g.cfg.Failure(), ctx.Err()) == nil
		}
	}
}
