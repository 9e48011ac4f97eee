package realsystem

import (
	"reflect"
	"slices"

	"github.com/torture-harness/torture/system"
)

// quorumMin is the size of the smallest group that has a minority.
const quorumMin = 3

// Replicas returns the groups of nodes in s that presumably replicate each other. A role with three
// nodes or more is a group. The other nodes form one for each image, since many files have a service
// for each replica; internal nodes stay apart from the rest. A node without a data directory is in no group.
func Replicas(s system.System) (groups [][]string) {
	nodes := slices.DeleteFunc(slices.Clone(s.Nodes), func(n system.Node) bool { return len(n.Data) == 0 })
	size := map[string]int{}
	for _, n := range nodes {
		size[n.Role]++
	}
	var founders []system.Node
	for _, n := range nodes {
		i := slices.IndexFunc(founders, func(o system.Node) bool {
			small := size[n.Role] < quorumMin && size[o.Role] < quorumMin
			return o.Role == n.Role || small && o.Internal == n.Internal && sameImage(o.Image, n.Image)
		})
		if i < 0 {
			i, founders, groups = len(groups), append(founders, n), append(groups, nil)
		}
		groups[i] = append(groups[i], n.Name)
	}
	return groups
}

func sameImage(a, b system.Image) bool { return a.ID != "" && a.ID == b.ID || reflect.DeepEqual(a, b) }
