package nemesis

import (
	"fmt"
	"path"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

// A corruption outlasts its cure, which only restarts the node. No system promises to survive the
// loss of a majority of its copies, so all corruptions of a run strike the same minority.

// corruptShapes take turns in this order.
var corruptShapes = []string{corruption.Flip, corruption.Truncate, corruption.Older, corruption.Misplace}

const (
	// blockMax limits Params.Length.
	blockMax = 1 << 20
	// corruptBrevity is the factor by which corruptions are shorter than other faults. Their test
	// begins with the restart, and a victim that has missed little can become the leader.
	corruptBrevity = 4
)

var corruptTraits = traits{
	params:   []string{"bit", "byte", "file", "length", "shape", "source"},
	aims:     []string{"one", "primaries"},
	validate: Params.checkCorrupt,
	vary:     func(p Params, d draws) Params { p.Shape = corruptShape(d); return p },
	brevity:  corruptBrevity,
}

func (p Params) checkCorrupt() (all []string) {
	wrong := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	if !slices.Contains(corruptShapes, p.Shape) {
		return []string{fmt.Sprintf("corrupt needs params.shape flip, truncate, older or misplace, not %q", p.Shape)}
	}
	if _, err := path.Match(p.File, ""); err != nil {
		wrong("params.file %q is no pattern: want one such as *.wal or msgs/1.blk", p.File)
	}
	if p.Byte != nil && *p.Byte < 0 {
		wrong("params.byte is %d: want an offset of 0 or more", *p.Byte)
	}
	switch {
	case p.Bit == nil:
	case p.Shape != corruption.Flip:
		wrong("params.bit is only for the shape flip, not for %s", p.Shape)
	case *p.Bit < 0 || *p.Bit > 7:
		wrong("params.bit is %d: want 0 to 7", *p.Bit)
	}
	switch {
	case p.Source == nil:
	case p.Shape != corruption.Misplace:
		wrong("params.source is only for the shape misplace, not for %s", p.Shape)
	case *p.Source < 0:
		wrong("params.source is %d: want an offset of 0 or more", *p.Source)
	}
	switch {
	case p.Length == 0:
	case p.Shape != corruption.Older && p.Shape != corruption.Misplace:
		wrong("params.length is only for the shapes older and misplace, not for %s", p.Shape)
	case p.Length < 0 || p.Length > blockMax:
		wrong("params.length is %d: want 1 to %d bytes", p.Length, blockMax)
	}
	return all
}

// corruptShape returns the shape of the next corruption. Once each shape has
// had a turn, a flip comes before each further turn. Even a parser without checksums rejects most other damage.
func corruptShape(d draws) string {
	turn := int(d.n)
	if later := turn - len(corruptShapes); later >= 0 {
		if later%2 == 0 {
			return corruption.Flip
		}
		turn = later / 2
	}
	first := d.rand(0, drawShape).IntN(len(corruptShapes))
	return corruptShapes[(first+turn)%len(corruptShapes)]
}

// corruption returns a possible corruption of one node of pool.
func (s clusterState) corruption(pool []string) candidate {
	pool = slices.DeleteFunc(slices.Clone(pool), func(n string) bool { return !s.corruptible(n) })
	if len(pool) == 0 {
		return candidate{}
	}
	return candidate{pool: pool, most: 1, least: 1, fault: func(victims []string) Fault { return Fault{Kind: Corrupt, Targets: victims} }}
}

// corruptible reports whether the damaged nodes stay a minority of their group if node is one of
// them. In a group without a minority, a budget above a minority allows one damaged node.
func (s clusterState) corruptible(node string) bool {
	groups := s.Replicas
	if groups == nil {
		groups = [][]string{s.Nodes}
	}
	for _, group := range groups {
		if !slices.Contains(group, node) {
			continue
		}
		most := minority(len(group))
		if lifted := s.budget.Of(len(s.Nodes)) > minority(len(s.Nodes)); lifted {
			most = max(most, 1)
		}
		intact := without(group, append(slices.Clip(s.damaged), node))
		return len(group)-len(intact) <= most
	}
	return false
}

// checkCorruptible returns an error if the plan has corruptions, but no node may be damaged.
func (p Plan) checkCorruptible() error {
	calm := clusterState{Cluster: p.Cluster, budget: p.Budget}
	if !slices.Contains(p.Kinds, Corrupt) || slices.ContainsFunc(p.Nodes, calm.corruptible) {
		return nil
	}
	groups := p.Replicas
	if groups == nil {
		groups = [][]string{p.Nodes}
	}
	return fmt.Errorf("nemesis corrupt damages a minority of the nodes that replicate each other, but no such group has 3 nodes: %v. "+
		"Add nodes, or pass --budget all to damage one node although its data may have no other copy", groups)
}

// withDamage returns c with the damaged nodes, and with those of players that stay down because of their damage.
func (c clusterState) withDamage(damaged []string, players []histories.Player) clusterState {
	var down []string
	for _, p := range players {
		if p.Damaged && p.Failed {
			down = append(down, p.Node)
		}
	}
	if c.damaged = damaged; down != nil {
		c.lasting = []Fault{{Kind: Corrupt, Targets: down}}
		c.inForce, c.counted = append(c.inForce, c.lasting...), append(c.counted, c.lasting...)
	}
	return c
}
