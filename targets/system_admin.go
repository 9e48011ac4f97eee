package targets

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// SystemAdmin returns Target.Admin for the commands that the nodes of s declare. An operation that all of
// them declare is open to any node, so s may be a sample of a system whose size varies.
func SystemAdmin(s system.System) (all []nemesis.Admin) {
	add := func(node string, a nemesis.Admin) {
		i := slices.IndexFunc(all, func(b nemesis.Admin) bool {
			return a.F == b.F && (a.Leaves || a.Undo == b.Undo && a.At == b.At && a.UndoAt == b.UndoAt)
		})
		if i < 0 {
			i, all = len(all), append(all, a)
		}
		if all[i].Nodes = append(all[i].Nodes, node); len(all[i].Nodes) == len(s.Nodes) {
			all[i].Nodes = nil
		}
	}
	for _, n := range s.Nodes {
		if m := n.Members; m != nil {
			add(n.Name, nemesis.Admin{
				F: system.RemoveMember, Doc: "removes one member at a time", Undo: system.AddMember,
				Leaves: true, Quorum: true, At: m.Remove.At, UndoAt: m.Add.At,
			})
		}
		for _, a := range n.Admin {
			op := nemesis.Admin{F: a.Name, Doc: cmp.Or(a.Doc, "runs a declared command"), Undo: a.UndoName(), At: cmp.Or(a.Run.At, system.AtTarget)}
			if a.Undo != nil {
				op.UndoAt = cmp.Or(a.Undo.At, system.AtTarget)
			}
			add(n.Name, op)
		}
	}
	return all
}
