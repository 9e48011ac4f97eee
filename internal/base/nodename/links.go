// Package nodename names nodes and links for readers: a node with its service, and many links by
// the groups that they join.
package nodename

import (
	"cmp"
	"maps"
	"slices"
	"strings"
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

// Links has the parameters in which a fault names its links. The first of the three forms that is set counts.
type Links struct {
	From, To string              // a single link
	Links    map[string][]string // the receivers of each sender
	Drop     map[string][]string // the senders of each receiver
}

// receivers returns the receivers of each sender.
func (l Links) receivers() map[string][]string {
	switch {
	case l.From != "":
		return map[string][]string{l.From: {l.To}}
	case l.Links != nil:
		return l.Links
	}
	receivers := map[string][]string{}
	for to, senders := range l.Drop { // Bundles sorts the nodes
		for _, from := range senders {
			receivers[from] = append(receivers[from], to)
		}
	}
	return receivers
}

// Links returns the bundles of l in words, such as "n1 ↔ n2 n3; n4 → n5".
func (s Services) Links(l Links) string {
	var parts []string
	for _, b := range Bundles(l.receivers()) {
		arrow := " → "
		if b.Both {
			arrow = " ↔ "
		}
		parts = append(parts, s.List(b.From)+arrow+s.List(b.To))
	}
	return strings.Join(parts, "; ")
}
