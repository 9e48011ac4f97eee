package outage

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// Needs says what a system needs to serve its clients.
type Needs struct {
	Application
	// Groups are the sets of nodes of which it needs a majority. Of two nodes it needs one, since a failover
	// is the purpose of the second.
	Groups [][]string
}

// Lacking reports whether faults that are in force together take something away that the system needs. That is a whole
// service, or the majority of a group. A majority must be in contact with one of its nodes. Faults without
// victims, such as a user's command, take nothing away.
func (n Needs) Lacking(inForce []Fault) bool {
	if slices.ContainsFunc(inForce, func(f Fault) bool { return n.TakenAway(f) != nil }) {
		return true
	}
	out := func(node string) bool {
		return slices.ContainsFunc(inForce, func(f Fault) bool {
			t := faultkind.Of(f.Kind)
			return (t.Halts || t.Degrades || t.Connections || t.Clients) && f.Hits([]string{node})
		})
	}
	cut := func(a, b string) bool {
		return slices.ContainsFunc(inForce, func(f Fault) bool {
			t := faultkind.Of(f.Kind)
			return (t.Cuts || t.Degrades || t.Connections) && a != b && f.onLink(a, b)
		})
	}
	return slices.ContainsFunc(n.Groups, func(group []string) bool {
		running, most := slices.DeleteFunc(slices.Clone(group), out), 0
		for _, a := range running {
			most = max(most, len(slices.DeleteFunc(slices.Clone(running), func(b string) bool { return cut(a, b) })))
		}
		return len(group) > 0 && (most == 0 || len(group) > 2 && 2*most <= len(group))
	})
}
