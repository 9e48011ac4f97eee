package clients

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/replica"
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

// awaitReplicas waits until the other servers replicate the primary at which a built-in client has set the run up. A replica
// may count as ready before it does. An early failover would then lose all data or find no successor, which says nothing about the system at work.
// It returns an error if a server still lacks the table and would take writes, since all of these would count as lost.
// Of servers that torture has not started, each must replicate, since one that does not may belong to another system.
func (g *Group) awaitReplicas(ctx context.Context, primary string) error {
	if g.cfg.System.Database == "" {
		return nil
	}
	return each(g.cfg.System.Nodes, func(n system.Node) error {
		if isServer := !n.Internal || n.Leader != nil; !isServer {
			return nil
		}
		seen := g.awaitReplication(ctx, n)
		if seen.Detached == "" || seen.Delay != "" || cmp.Or(g.cfg.Failure(), ctx.Err()) != nil {
			return nil
		}
		lack := fmt.Sprintf("%s still %s %v after the set-up at %s", n.Name, seen.Detached, g.patience.replica, primary)
		if seen.Role == replica.Primary && !n.Internal && !n.ReadOnly {
			return fmt.Errorf("%s, and takes writes itself. The two are separate databases: let one replicate the other, or test only one", lack)
		}
		if n.Address != "" && !n.Internal {
			return fmt.Errorf("%s, so it does not seem to replicate that node. Leave it out of --at, or let it catch up", lack)
		}
		g.cfg.Say(lack + ", so it does not seem to replicate that node. The run begins anyway")
		return nil
	})
}

// awaitReplication asks a node until it replicates, or is configured to lag. It returns the last answer. Only
// a node that torture has started gets time for its first one; the first operation at any other meets the same error.
func (g *Group) awaitReplication(ctx context.Context, n system.Node) (last replica.Server) {
	c, err := g.dial(ctx, n.Name)
	if err != nil {
		return last
	}
	defer c.Close()
	describer, ok := c.(database.Describer)
	limited, cancel := context.WithTimeout(ctx, g.patience.replica)
	defer cancel()
	for ok {
		seen, err := describer.Describe(limited, "", false)
		if err == nil {
			last = seen.Server
		}
		settled := err == nil && (last.Detached == "" || last.Delay != "")
		unreachable := err != nil && n.Address != "" && last.Role == ""
		if settled || unreachable || g.rest(limited) != nil {
			break
		}
	}
	return last
}
