package realsystem

import (
	"reflect"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/system"
)

// replicaSuffix matches the part of a service's name that only counts the replicas, as in db1, db-2 or db_b.
var replicaSuffix = regexp.MustCompile(`[-_.]?\d+$|[-_.][a-z]$`)

// Services returns, for each of the nodes, the name of the service that it shares with its replicas. A compose file often has
// a service for each replica. Such services have the same image, and their names differ only in a suffix, which the result omits.
func Services(nodes []system.Node) (services []string) {
	stem := func(n system.Node) string { return replicaSuffix.ReplaceAllString(n.Role, "") }
	for _, n := range nodes {
		isReplica := func(o system.Node) bool {
			return o.Role != n.Role && stem(o) == stem(n) && sameSource(o.Image, n.Image)
		}
		service := n.Role
		if stem(n) != "" && slices.ContainsFunc(nodes, isReplica) {
			service = stem(n)
		}
		services = append(services, service)
	}
	return services
}

// sameSource reports whether two images have the same reference and recipe, or are built from the same Dockerfile.
// The references of built images say nothing, since each service has its own.
func sameSource(a, b system.Image) bool {
	if a.Build != nil && b.Build != nil {
		return a.Build.Context == b.Build.Context && a.Build.Dockerfile == b.Build.Dockerfile
	}
	return a.Ref == b.Ref && reflect.DeepEqual(a.Recipe, b.Recipe)
}
