package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/system"
)

// Notice returns a line that tells the user of the upgrades in s, or "" if it has none.
func Notice(s system.System) string {
	var changes []string
	services := map[string][]string{}
	for _, n := range slices.Concat(s.Jobs, s.Nodes) {
		if n.Upgrade == nil {
			continue
		}
		change := fmt.Sprintf("from %s to %s", Version(n), NextVersion(n))
		if services[change] == nil {
			changes = append(changes, change)
		}
		services[change] = slices.Compact(append(services[change], cmp.Or(n.Service, n.Role)))
	}
	if changes == nil {
		return ""
	}
	for i, change := range changes {
		changes[i] = plural.List(services[change], "and") + " " + change
	}
	return "upgrade: " + strings.Join(changes, "; ")
}

// DataNotice returns a line about the nodes that lose all their files in an upgrade, or "" if there are none.
// The volumes of the images must have been added to s.
func DataNotice(s system.System) string {
	bare := Names(slices.DeleteFunc(slices.Clone(s.Nodes), func(n system.Node) bool { return len(n.Data)+len(n.Shared) > 0 }))
	if bare == nil {
		return ""
	}
	return fmt.Sprintf("note: an upgrade replaces containers, so it loses the files of each node without a volume: %s. If a node keeps state in files, declare a volume or pass --data", plural.List(bare, "and"))
}
