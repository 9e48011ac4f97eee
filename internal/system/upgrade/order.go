package upgrade

import (
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/system"
)

// Order returns the names of the jobs and nodes that have a next version, in the order of their upgrade. The jobs come
// first, and the nodes of a service stay together. The seed chooses the order of the services. An odd seed reverses
// the order of the seed before it, so these two seeds upgrade each service both before and after each other one.
func Order(s system.System, seed uint64) []string {
	services := Services(s, Names(s.Nodes))
	rand.New(rand.NewPCG(seed/2, 0)).Shuffle(len(services), func(i, j int) { services[i], services[j] = services[j], services[i] })
	if seed%2 == 1 {
		slices.Reverse(services)
	}
	nodes := slices.Clone(s.Nodes)
	slices.SortStableFunc(nodes, func(a, b system.Node) int { return slices.Index(services, a.Role) - slices.Index(services, b.Role) })
	return Names(slices.Concat(s.Jobs, nodes))
}

// Services returns the services of the named nodes, each once, in the order of the names. It ignores jobs.
func Services(s system.System, names []string) (services []string) {
	for _, name := range names {
		if n, ok := s.Node(name); ok && !slices.Contains(services, n.Role) {
			services = append(services, n.Role)
		}
	}
	return services
}
