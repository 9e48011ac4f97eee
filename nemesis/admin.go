package nemesis

import (
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// Admin is an administrative operation of the system under test, such as a leadership
// transfer, a shard split or the removal of a node. Faults of the kinds Membership and
// Maintenance request it while the cluster serves clients.
//
// If a node refuses the request, another node gets it. The operation must therefore be
// idempotent: a node must accept the request even if another node has already carried it
// out. Every attempt is in the history.
type Admin struct {
	F   string `json:"f"`
	Doc string `json:"doc"`
	// Undo names the operation that reverses this one: join reverses leave, merge
	// reverses split. It is empty if no operation does.
	Undo string `json:"undo,omitempty"`
	// Leaves is set if the operation removes a node from the group, and Undo lets it
	// return. Membership faults use such an operation, Maintenance faults all others.
	Leaves bool `json:"leaves,omitempty"`
	// Role is the declared role of the nodes for which faults may request the operation.
	// If it is empty, they may request it for any node.
	Role string `json:"role,omitempty"`
	// Nodes, if not nil, are the only nodes for which faults may request the operation, and the
	// only ones that get a request to remove a node.
	Nodes []string `json:"nodes,omitempty"`
	// Quorum means that the nodes for which the operation may be requested decide by majority. One of
	// them leaves at a time, and only while a majority of at least two others is in service, even if
	// the budget allows more.
	Quorum bool `json:"quorum,omitempty"`
	// At and UndoAt restrict the nodes that get the operation and Undo. With "target" only the victim
	// does. With "leader" the leaders do, and the victim of a Maintenance fault is another node.
	At     string `json:"at,omitempty"`
	UndoAt string `json:"undo-at,omitempty"`
	// Value draws the operation's argument at random. The parameter node is the fault's
	// victim, and nodes has all nodes of the cluster. If Value is nil, or if Leaves is
	// set, the argument is the victim's name.
	Value func(r *rand.Rand, nodes []string, node string) any `json:"-"`
}

// Values of Admin.At.
const atTarget, atLeader = "target", "leader"

// Administrator is the process that invokes administrative operations in a history.
var Administrator = histories.Named("nemesis/admin")

// leaveOperation returns the operation by which a node leaves the group. It returns false
// if the cluster has no such operation.
func (c Cluster) leaveOperation() (Admin, bool) {
	i := slices.IndexFunc(c.Admin, func(a Admin) bool { return a.Leaves })
	if i < 0 {
		return Admin{}, false
	}
	return c.Admin[i], true
}

// eligible returns those of the given nodes for which a fault may request an
// administrative operation, such as a shard split. These are the nodes with the declared
// role a.Role, or all if a.Role is empty. They must also be among a.Nodes, unless that is nil.
func (c Cluster) eligible(a Admin, nodes []string) []string {
	if a.Nodes != nil {
		nodes = without(nodes, without(c.Nodes, a.Nodes))
	}
	if a.Role == "" {
		return nodes
	}
	return without(nodes, without(c.Nodes, c.declaredAs(a.Role)))
}

// keepsQuorum reports whether f leaves its group the quorum that Admin.Quorum demands. That concerns a
// removal, and two faults during one: a brief restart, which the budget does not limit, and a
// corruption, which outlasts its cure.
func (c clusterState) keepsQuorum(f Fault) bool {
	leave, _ := c.leaveOperation()
	if !leave.Quorum || f.Kind != Membership && f.Kind != Corrupt && !c.brief {
		return true
	}
	doomed := Fault{Kind: Kill, Targets: c.damaged} // a node with a corrupt file may end for good at any time
	all := append(slices.Clip(c.inForce), f, doomed)
	i := slices.IndexFunc(all, func(f Fault) bool { return f.Kind == Membership })
	if i < 0 {
		return true
	}
	group := c.eligible(leave, c.Nodes)
	stayers := without(group, all[i].Targets)
	oneMember := len(all[i].Targets) == 1 && len(stayers) == len(group)-1
	return oneMember && len(stayers) >= 2 && Unable(stayers, all...) <= minority(len(stayers))
}

// removable returns those of the given nodes that may leave their group once all faults are cured.
// A corruption outlasts its cure, and can rule out the removal of the intact members for good. A
// schedule repeats a draw until it succeeds, so a draw of such a member would block all removals.
func (c clusterState) removable(nodes []string) []string {
	leave, _ := c.leaveOperation()
	c.inForce = nil
	return slices.DeleteFunc(slices.Clone(c.eligible(leave, nodes)), func(n string) bool {
		return !c.keepsQuorum(Fault{Kind: Membership, Targets: []string{n}})
	})
}

// maintenance returns a possible Maintenance fault. It requests an administrative
// operation of c, drawn at random, for one node of pool. Operations by which a node
// leaves the group are left out. If no other operation exists, the result is empty.
func (c clusterState) maintenance(r *rand.Rand, pool []string) candidate {
	able := slices.DeleteFunc(slices.Clone(c.Admin), func(a Admin) bool {
		lacksFollower := a.At == atLeader && (len(c.Nodes) == 1 || len(without(pool, c.primaries())) == 0)
		return a.Leaves || lacksFollower
	})
	if len(able) == 0 {
		return candidate{}
	}
	a, seed := able[r.IntN(len(able))], r.Uint64()
	if a.At == atLeader {
		pool = without(pool, c.primaries())
	}
	return candidate{pool: c.eligible(a, pool), most: 1, least: 1, fault: func(victims []string) Fault {
		f := Fault{Kind: Maintenance, Targets: victims, Params: Params{F: a.F, Undo: a.Undo}}
		if len(victims) > 0 {
			value := any(victims[0])
			if a.Value != nil {
				value = a.Value(rand.New(rand.NewPCG(seed, 0)), c.Nodes, victims[0])
			}
			f.Params.Value = histories.Encode(value)
		}
		return f
	}}
}
