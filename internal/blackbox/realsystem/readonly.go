package realsystem

import (
	"fmt"
	"slices"
	"strings"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// readOnlyNodes returns the names of the serving nodes of s that take only reads.
func readOnlyNodes(s system.System) (names []string) {
	for _, n := range s.Nodes {
		if n.ReadOnly && !n.Internal {
			names = append(names, n.Name)
		}
	}
	return names
}

// checkReadOnly returns an error if the workload w cannot run, because nodes of s are read-only.
func checkReadOnly(w targets.Workload, p targets.Params, s system.System) error {
	nodes := readOnlyNodes(s)
	if nodes == nil {
		return nil
	}
	names := strings.Join(nodes, ", ")
	if len(nodes) == len(s.Serving()) {
		return fmt.Errorf("all nodes that serve clients are read-only (%s), so nothing could be written. Treat at least one as an ordinary node", names)
	}
	first, _, _ := gen.Ask(gen.Reads(1, w.Ops(p)), gen.NewContext(0, p.Nodes, p.Clients, nil, nil))
	if first == nil || !gen.ReadOnly(*first) {
		return fmt.Errorf("the workload %s has no reads for read-only nodes (%s). Treat them as internal, or choose another workload", w.Name, names)
	}
	return nil
}

// sparingReadOnly returns w such that the read-only nodes of s get only operations that change nothing.
func sparingReadOnly(w targets.Workload, s system.System) targets.Workload {
	nodes, ops, final := readOnlyNodes(s), w.Ops, w.Final
	if nodes == nil {
		return w
	}
	w.Ops = func(p targets.Params) gen.Generator {
		return gen.OnlyReads(func(op gen.Op) bool { return slices.Contains(nodes, op.Node) }, ops(p))
	}
	w.Final = func(p targets.Params, node string) (kept []targets.FinalOp) {
		for i, f := range final(p, node) {
			if changesNothing := i == 0 || gen.ReadOnly(f.Op); changesNothing || !slices.Contains(nodes, node) {
				kept = append(kept, f)
			}
		}
		return kept
	}
	writable := slices.DeleteFunc(slices.Clone(s.Serving()), func(node string) bool { return slices.Contains(nodes, node) })
	redirect := func(op gen.Op) gen.Op {
		if !gen.ReadOnly(op) && slices.Contains(nodes, op.Node) {
			op.Node = writable[int(op.Process)%len(writable)]
		}
		return op
	}
	for _, phase := range []*func(targets.Params) gen.Generator{&w.CatchUp, &w.LastWrites} {
		if plain := *phase; plain != nil {
			*phase = func(p targets.Params) gen.Generator { return gen.Map(redirect, plain(p)) }
		}
	}
	return w
}
