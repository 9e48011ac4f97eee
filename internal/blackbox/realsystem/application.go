package realsystem

import (
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/system"
)

// Dependencies returns the nodes of each service behind the nodes of s that take clients. It returns nil
// unless s is an application.
func Dependencies(s system.System) map[string][]string {
	var nodes, roles []string
	for _, n := range s.Nodes {
		nodes, roles = append(nodes, n.Name), append(roles, n.Role)
	}
	return outage.Dependencies(nodes, roles, s.Serving())
}

// IsPlainApplication reports whether s is an application in which no service has enough nodes to elect a leader.
func IsPlainApplication(s system.System) bool {
	const smallestCluster = 3
	dependencies, entry := Dependencies(s), len(s.Nodes)
	for _, nodes := range dependencies {
		if len(nodes) >= smallestCluster {
			return false
		}
		entry -= len(nodes)
	}
	return dependencies != nil && entry < smallestCluster
}
