package nemesis

import (
	"fmt"
	"regexp"
	"slices"
	"time"
)

// Cluster describes the nodes that faults can strike, with the roles that aims and
// budgets can name.
type Cluster struct {
	Nodes   []string
	Roles   []string // declared role of each node, in the order of Nodes; nil: nodes have no roles
	Plays   []string // further roles, which nodes can take on during a run, such as leader
	Primary string   // the role of a node that leads; "": no node leads
	Admin   []Admin  // administrative operations that nodes offer
	// Aliases maps further names of declared roles to these roles. An example is the name of a
	// service as its compose file spells it.
	Aliases map[string]string
	// Quorums are the groups of nodes that decide by a majority of their own, each in the order of Nodes.
	Quorums [][]string
	// BriefRestart is the longest restart that any nodes tolerate at any time, even all at
	// once. Restarts up to this length do not count against the budget. 0: there are none.
	BriefRestart time.Duration
	// Replicas are the groups of nodes that hold copies of the same data. Corruptions strike a
	// minority of each group, and faults of disks any of these nodes. Neither strikes another node. nil: all nodes are one group.
	Replicas [][]string
	// JumpsOnly means that the nodes' clocks can neither strobe nor drift, as in real systems.
	JumpsOnly bool
	// Upgrades has the names of the nodes and the jobs that have a next version. Nodes are upgraded in this order,
	// except that a leader comes last.
	Upgrades []string
}

// declaredRoles returns the declared roles in the order of the nodes, each once.
func (c Cluster) declaredRoles() []string { return slices.Compact(slices.Clone(c.Roles)) }

// allRoles returns the declared roles, followed by those that nodes can take on during
// a run.
func (c Cluster) allRoles() []string { return append(c.declaredRoles(), c.Plays...) }

// declaredAs returns the nodes that are declared to have a role.
func (c Cluster) declaredAs(role string) (nodes []string) {
	for i, r := range c.Roles {
		if r == role {
			nodes = append(nodes, c.Nodes[i])
		}
	}
	return nodes
}

var nodeName = regexp.MustCompile(`^n[0-9]+$`)

// CheckRole returns an error if a role must not have that name. Aims and budgets would
// take it for a keyword, such as "all", or for a node, such as "n1".
func CheckRole(name string) error {
	switch {
	case slices.Contains(nodeWords, name), slices.Contains(shapeWords, name), slices.Contains(budgetWords, name), name == othersWord:
		return fmt.Errorf("role %q: this word already has a meaning in --aim or --budget. Choose another name", name)
	case nodeName.MatchString(name):
		return fmt.Errorf("role %q: such names are reserved for nodes. Choose another name", name)
	}
	return nil
}
