package targets

import (
	"slices"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// Offered returns the kinds of faults that a user can ask for by name. These are t.Faults. A real
// system is also offered faults of clocks and files, and those that request an operation of t.Admin.
func (t Target) Offered() []nemesis.Kind {
	if t.System == nil {
		return slices.DeleteFunc(slices.Clone(t.Faults), func(k nemesis.Kind) bool { return slices.Contains(nemesis.StorageKinds, k) })
	}
	return sortedKinds(t.Faults, []nemesis.Kind{nemesis.Clock}, nemesis.StorageKinds, requesting(t.Admin))
}

// promisedBy returns the kinds of faults that a user's system promises to survive. The declaration
// of an administrative operation is such a promise.
func promisedBy(s system.System, admin []nemesis.Admin) []nemesis.Kind {
	kinds := sortedKinds(SystemFaults, requesting(admin))
	for _, n := range s.Nodes {
		for _, k := range n.Survives {
			kinds = sortedKinds(kinds, []nemesis.Kind{nemesis.Kind(k)})
		}
	}
	return kinds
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
