// Package nodename names nodes and links for readers: a node with its service, and many links by
// the groups that they join.
package nodename

import (
	"cmp"
	"maps"
	"slices"
)

// A Bundle is the set of all links from some nodes to some others.
type Bundle struct {
	From, To []string
	Both     bool // it includes the links in the other direction
}

// Bundles returns bundles that together have exactly the given links. links maps each sender to its receivers.
func Bundles(links map[string][]string) (all []Bundle) {
	for _, from := range Sorted(slices.Collect(maps.Keys(links))) {
		to := Sorted(links[from])
		if i := slices.IndexFunc(all, func(b Bundle) bool { return slices.Equal(b.To, to) }); i >= 0 {
			all[i].From = append(all[i].From, from)
		} else if len(to) > 0 {
			all = append(all, Bundle{From: []string{from}, To: to})
		}
	}
	for i := 0; i < len(all); i++ {
		back := slices.IndexFunc(all, func(b Bundle) bool { return slices.Equal(b.From, all[i].To) && slices.Equal(b.To, all[i].From) })
		if back > i {
			all[i].Both = true
			all = slices.Delete(all, back, back+1)
		}
	}
	return all
}

// Sorted returns the nodes without repetitions, n2 before n10.
func Sorted(nodes []string) []string {
	return slices.Compact(slices.SortedFunc(slices.Values(nodes), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
	}))
}
