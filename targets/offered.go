package targets

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// Offered returns the kinds of faults that a user can ask for by name. These are t.Faults. A real
// system is also offered faults of clocks, files and connections, upgrades, and the faults that request an operation of t.Admin.
func (t Target) Offered() []nemesis.Kind {
	if t.System == nil {
		return slices.DeleteFunc(slices.Clone(t.Faults), func(k nemesis.Kind) bool { return slices.Contains(nemesis.RealKinds, k) })
	}
	return sortedKinds(t.Faults, faultkind.Those(faultkind.Skews[nemesis.Kind]), nemesis.RealKinds, requesting(t.Admin))
}

// promisedBy returns the kinds of faults that a user's system promises to survive. The declaration
// of an administrative operation or of a next version is such a promise.
func promisedBy(s system.System, admin []nemesis.Admin) []nemesis.Kind {
	kinds := sortedKinds(SystemFaults, requesting(admin))
	if upgrade.Declared(s) {
		kinds = sortedKinds(kinds, []nemesis.Kind{nemesis.Upgrade})
	}
	for _, n := range s.Nodes {
		for _, k := range n.Survives {
			kinds = sortedKinds(kinds, []nemesis.Kind{nemesis.Kind(k)})
		}
	}
	return kinds
}

// writebacksOf returns the models of a power loss that all nodes of s with Writebacks name, or nil without such a node.
func writebacksOf(s system.System) (models []system.Writeback) {
	for _, n := range s.Nodes {
		if len(n.Writebacks) == 0 {
			continue
		}
		if models == nil {
			models = slices.Clone(system.Writebacks)
		}
		models = slices.DeleteFunc(models, func(w system.Writeback) bool { return w != system.WritebackNone && !slices.Contains(n.Writebacks, w) })
	}
	return models
}

// requesting returns the kinds of faults that request these operations.
func requesting(admin []nemesis.Admin) (kinds []nemesis.Kind) {
	for _, a := range admin {
		if a.Leaves {
			kinds = append(kinds, nemesis.Membership)
		} else {
			kinds = append(kinds, nemesis.Maintenance)
		}
	}
	return kinds
}

// sortedKinds returns the union of the lists, sorted by name.
func sortedKinds(lists ...[]nemesis.Kind) []nemesis.Kind {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}
