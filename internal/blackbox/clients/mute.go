package clients

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/system"
)

// A candidate is a node that is meant to serve clients, with its reaction to Config.First.
type candidate struct {
	system.Node
	last   histories.Op // the latest completion
	failed bool         // some attempt had the outcome fail
}

func (c *candidate) answered() bool {
	return c.last.Type == histories.OK || c.last.Type == histories.Fail && c.last.Error == string(system.NotLeader)
}

// hasAnsweringReplica reports whether a node of the same service has answered.
func (c *candidate) hasAnsweringReplica(all []*candidate) bool {
	return slices.ContainsFunc(all, func(o *candidate) bool { return o.answered() && o.Role == c.Role })
}

// seemsMember reports whether c resembles a node that has answered. It is a replica of that node, or
// it has its image and refuses operations in a way that the client understands.
func (c *candidate) seemsMember(all []*candidate) bool {
	sameImage := slices.ContainsFunc(all, func(o *candidate) bool { return o.answered() && o.Image.ID == c.Image.ID })
	return c.hasAnsweringReplica(all) || sameImage && c.failed
}

// awaitOthers waits until each serving node has answered Config.First, as the node first has. A
// member that stays mute may be slow or defective, so the run goes on and judges it. Any other mute
// node ends the run, which would otherwise blame the system for a web page beside it.
func (g *Group) awaitOthers(ctx context.Context, first string) error {
	var all []*candidate
	for _, n := range g.cfg.System.Nodes {
		if c := (&candidate{Node: n}); !n.Internal {
			if all = append(all, c); n.Name == first {
				c.last.Type = histories.OK
			}
		}
	}
	for begun := time.Now(); ; {
		mute := slices.DeleteFunc(slices.Clone(all), (*candidate).answered)
		_ = each(mute, func(c *candidate) error {
			op := g.cfg.First
			op.Type, op.Node, op.Process = histories.Invoke, c.Name, histories.Process(slices.Index(all, c))
			c.last = g.Invoke(ctx, op)
			c.failed = c.failed || c.last.Type == histories.Fail
			g.retire(op.Process) // a client need not reconnect
			return nil
		})
		if mute = slices.DeleteFunc(mute, (*candidate).answered); len(mute) == 0 {
			return g.cfg.Failure()
		}
		if err := g.rest(ctx); err != nil {
			return err
		}
		strangers := slices.DeleteFunc(slices.Clone(mute), func(c *candidate) bool { return c.seemsMember(all) })
		limit := g.patience.member
		for _, c := range strangers {
			limit = max(limit, g.patience.stranger, c.BootTime())
		}
		switch {
		case time.Since(begun) < limit:
		case len(strangers) > 0:
			return g.fail(g.strangersError(strangers, first, limit))
		default:
			g.nameMute(mute, all, limit)
			return nil
		}
	}
}

// strangersError returns the error about nodes that seem to be no members of the cluster.
func (g *Group) strangersError(strangers []*candidate, first string, limit time.Duration) error {
	var names []string
	var answers []error
	for _, c := range strangers {
		names = append(names, fmt.Sprintf("%s (%s)", c.Name, c.Role))
		answers = append(answers, fmt.Errorf("%w%s", g.describe(c.last), runlog.Quote(g.cfg.Dir, c.Name, store.NodeLogName)))
	}
	return fmt.Errorf("%s answered no %s within %v, although %s did and no fault is in force. %s. "+
		"If it is a member, it has not joined the cluster, or needs a longer boot time. The last answers:\n%w",
		strings.Join(names, ", "), g.cfg.First.F, limit, first, adviseTreat(strangers...), errors.Join(answers...))
}

// nameMute tells the user about the members that have not answered.
func (g *Group) nameMute(mute, all []*candidate, limit time.Duration) {
	for _, c := range mute {
		text := fmt.Sprintf("%s (%s) answered no %s within %v (%s: %s). The run begins, and the node must answer ok or not-leader at its end",
			c.Name, c.Role, g.cfg.First.F, limit, c.last.Type, c.last.Error)
		if !c.hasAnsweringReplica(all) {
			text += ". " + adviseTreat(c)
		}
		g.cfg.Say(text)
	}
}

// adviseTreat returns a sentence with the flag that keeps clients away from the services of these nodes.
func adviseTreat(nodes ...*candidate) string {
	var settings []string
	for _, c := range nodes {
		settings = append(settings, c.Role+"=bystander")
	}
	return fmt.Sprintf("If such a service is no part of the cluster, pass --treat %s. If it is a part that serves no clients, write internal for bystander",
		strings.Join(slices.Compact(settings), ","))
}
