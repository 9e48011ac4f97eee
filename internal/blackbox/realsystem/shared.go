package realsystem

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// sharedDirectories returns the shared volumes of the nodes of s, each as ROLE:PATH.
func sharedDirectories(s system.System) (all []string) {
	for _, n := range s.Nodes {
		for _, v := range n.Shared {
			if dir := n.Role + ":" + v.Path; !slices.Contains(all, dir) {
				all = append(all, dir)
			}
		}
	}
	return all
}

// SharedNotice returns a line about the shared volumes of s if one of the kinds of faults or of the
// triggers spares them. Otherwise it returns "".
func SharedNotice(s system.System, faults []string, triggers []nemesis.Trigger) string {
	what, dirs := needsDisks(kindsOf(faults), triggers), sharedDirectories(s)
	if what == "" || dirs == nil {
		return ""
	}
	return fmt.Sprintf("%s spares the shared volumes, so the verdict says nothing about their durability: %s", what, strings.Join(dirs, ", "))
}

func kindsOf(faults []string) (kinds []nemesis.Kind) {
	for _, name := range faults {
		kinds = append(kinds, nemesis.Kind(name))
	}
	return kinds
}
