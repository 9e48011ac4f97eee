package nemesis

import (
	"fmt"
	"maps"
	"slices"
)

// A Link is the way from one node to another.
type Link struct{ From, To string }

// Links returns the links to which Params.From and Params.To, or Params.Links, restrict f. They
// are sorted, and each appears once. The result is nil for a fault with Targets, and for a partition.
func (f Fault) Links() (all []Link) {
	if f.Params.From != "" {
		return []Link{{f.Params.From, f.Params.To}}
	}
	for _, from := range slices.Sorted(maps.Keys(f.Params.Links)) {
		for _, to := range slices.Compact(slices.Sorted(slices.Values(f.Params.Links[from]))) {
			all = append(all, Link{from, to})
		}
	}
	return all
}

// checkExtent returns an error unless f says in exactly one way where it acts: by its targets, by
// one link, or by several.
func (f Fault) checkExtent() error {
	p, linked := f.Params, f.Kind.perLink()
	one, several := linked && (p.From != "" || p.To != ""), linked && len(p.Links) > 0
	switch {
	case one && several:
		return fmt.Errorf("%s has params.links, but also params.from or params.to. Keep only one of the two", f.Kind)
	case one && (p.From == "" || p.To == "" || p.From == p.To):
		return fmt.Errorf("a link needs params.from and params.to, two different nodes, not %q and %q", p.From, p.To)
	case one && len(f.Targets) > 0:
		return fmt.Errorf("%s has targets %v, but also a link from %s to %s. Keep only one of the two", f.Kind, f.Targets, p.From, p.To)
	case several && len(f.Targets) > 0:
		return fmt.Errorf("%s has targets %v, but also params.links. Keep only one of the two", f.Kind, f.Targets)
	case several:
		return checkLinks(p.Links)
	case f.migrates() && len(f.Targets) > 0:
		return fmt.Errorf("a migration runs the jobs, and strikes no node. Remove the targets %v", f.Targets)
	case one, len(f.Targets) > 0, f.Kind == Partition, f.migrates():
		return nil
	case linked:
		return fmt.Errorf("%s needs targets, or params.from and params.to, or params.links", f.Kind)
	}
	return fmt.Errorf("%s needs targets", f.Kind)
}

func checkLinks(links map[string][]string) error {
	for _, from := range slices.Sorted(maps.Keys(links)) {
		if to := links[from]; len(to) == 0 || slices.Contains(to, from) {
			return fmt.Errorf("params.links leads from %q to %q: want one or more other nodes", from, to)
		}
	}
	return nil
}

// renamedPeers returns a copy of peers with name(n) in place of each node n.
func renamedPeers(peers map[string][]string, name func(string) string) map[string][]string {
	if peers == nil {
		return nil
	}
	all := map[string][]string{}
	for n, others := range peers { // the order makes no difference
		all[name(n)] = renamedNodes(others, name)
	}
	return all
}

func renamedNodes(nodes []string, name func(string) string) []string {
	nodes = slices.Clone(nodes)
	for i, n := range nodes {
		nodes[i] = name(n)
	}
	return nodes
}
