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

// Warnings returns a line about the services whose upgrade changes nothing, and one about those that stay on an
// image which the upgrade replaces elsewhere. It compares the IDs of images that have been resolved.
func Warnings(s system.System) (lines []string) {
	same := func(a, b system.Image) bool {
		if a.ID != "" && b.ID != "" {
			return a.ID == b.ID
		}
		return sameSource(a, b)
	}
	all := slices.Concat(s.Nodes, s.Jobs)
	var unchanged, behind, flags []string
	for _, n := range all {
		service := cmp.Or(n.Service, n.Role)
		if u := n.Upgrade; u != nil {
			if u.Image != (system.Image{}) && same(n.Image, u.Image) && len(u.Command)+len(u.Env) == 0 {
				unchanged = append(unchanged, service)
			}
			continue
		}
		// One recipe often serves as the base of unrelated services.
		i := slices.IndexFunc(all, func(o system.Node) bool {
			return n.Image.Recipe == nil && same(o.Image, n.Image) && !same(o.Image, Next(o).Image)
		})
		if i >= 0 {
			behind, flags = append(behind, service), append(flags, fmt.Sprintf("--upgrade %s=%s", service, Version(Next(all[i]))))
		}
	}
	if unchanged != nil {
		lines = append(lines, fmt.Sprintf("warning: the next image of %s is the present one, so the upgrade tests no new version there", plural.List(slices.Compact(unchanged), "and")))
	}
	if behind != nil {
		lines = append(lines, fmt.Sprintf("warning: the upgrade leaves %s on an image that it replaces in other services. If your deployment does not, add %s",
			plural.List(slices.Compact(behind), "and"), strings.Join(slices.Compact(flags), " ")))
	}
	return lines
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
