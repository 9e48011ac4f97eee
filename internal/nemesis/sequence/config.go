package sequence

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A Config describes the faults of one run.
type Config struct {
	Name string
	// Plan has the kinds of faults, the budget and the times. It must have a Pace.
	nemesis.Plan
	System system.System
	Points bool    // the nodes have torture's disks, so crashes can fall at crash points
	Rate   float64 // operations per second
}

// Triggers returns the events that the world must record for the sequence.
func (c Config) Triggers() []nemesis.Trigger {
	catchUps := c.lines(logevent.CatchUp)
	switch s, known := lookup(c.Name); {
	case !known: // the run has no sequence
		return nil
	case c.Name == firstStart:
		return append(catchUps, *during(crashpoint.FirstStart, 0))
	case s.lags:
		return append(catchUps, c.lines(logevent.Snapshot)...)
	case s.hasty && c.probed():
		return append(catchUps, nemesis.Trigger{On: nemesis.OnLeader})
	}
	return catchUps
}

// lines returns a trigger for each pattern by which nodes declare the event.
func (c Config) lines(event string) (all []nemesis.Trigger) {
	for _, n := range c.System.Nodes {
		if pattern := n.Events[event]; pattern != "" {
			all = including(all, nemesis.Trigger{On: nemesis.OnLog, Pattern: pattern})
		}
	}
	return all
}

func hasProbe(n system.Node) bool { return n.Leader != nil }

// probed reports whether the system has a probe for the leader.
func (c Config) probed() bool { return slices.ContainsFunc(c.System.Nodes, hasProbe) }

// lacksData reports whether the node has no data directory, which a fault of its disk would need.
func (c Config) lacksData(node string) bool {
	return len(c.System.Nodes[slices.Index(c.Nodes, node)].Data) == 0
}

// findReplicas returns the nodes that can have the roles of leader and follower. It leaves out proxies and
// coordinators, as far as the declaration shows them and enough nodes remain.
func (c Config) findReplicas() (names []string) {
	s, _ := lookup(c.Name)
	nodes := c.System.Nodes
	for _, sign := range []func(system.Node) bool{
		hasProbe,
		func(n system.Node) bool { return len(n.Data) > 0 },
		func(n system.Node) bool { return !n.Internal },
	} {
		if some := where(nodes, sign); len(some) >= max(1, s.nodes) {
			nodes = some
		}
	}
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return names
}

// commandsOf returns the commands of the fault maintenance. One that runs at the leader needs
// another node as its target.
func commandsOf(c nemesis.Cluster) []nemesis.Admin {
	return where(c.Admin, func(a nemesis.Admin) bool { return !a.Leaves && (!atLeader(a) || len(c.Nodes) > 1) })
}

// atLeader reports whether a runs at the leader, as a transfer of leadership does.
func atLeader(a nemesis.Admin) bool { return a.At == system.AtLeader }

func atTarget(a nemesis.Admin) bool { return !atLeader(a) }

// accepts reports whether the node may be the target of a.
func (c Config) accepts(a nemesis.Admin, node string) bool {
	hasRole := a.Role == "" || c.Roles[slices.Index(c.Nodes, node)] == a.Role
	return hasRole && (a.Nodes == nil || slices.Contains(a.Nodes, node))
}
