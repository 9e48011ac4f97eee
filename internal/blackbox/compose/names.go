package compose

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

// names returns the DNS names that the file gives to s.
func (s *service) names() []string {
	all := append([]string{s.Name, s.ContainerName, s.Hostname}, s.linked...)
	if s.DomainName != "" {
		all = append(all, cmp.Or(s.Hostname, s.Name)+"."+s.DomainName)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Networks)) {
		if network := s.Networks[name]; network != nil {
			all = append(all, network.Aliases...)
		}
	}
	return distinct(all)
}

// distinct returns the first of each value in all, without the zero value.
func distinct[T comparable](all []T) (first []T) {
	var zero T
	seen := map[T]bool{zero: true}
	for _, v := range all {
		if !seen[v] {
			first, seen[v] = append(first, v), true
		}
	}
	return first
}

func (r *reader) replicas(s *service) int {
	at, count := cmp.Or(s.get("scale"), s.at("deploy", "replicas")), s.GetScale()
	switch {
	case count < 0 || count > store.NodesMax:
		r.wrong(at, "%s is %d: want a number from 0 to %d", at.key, count, store.NodesMax)
		return 1
	case s.Deploy != nil && s.Deploy.Replicas != nil && *s.Deploy.Replicas != count:
		r.wrong(at, "scale and deploy.replicas differ. Remove one of them")
	case count > 1 && s.ContainerName != "":
		r.wrong(s.at("container_name"), "%d replicas cannot share a container_name. Remove it", count)
	}
	return count
}

// number names the nodes of the services, and returns the services in the order of their nodes.
// That is the file's order, except that a service with the DNS name n2 becomes node n2.
func (r *reader) number(services []*service) (ordered []*service) {
	var free []string
	for _, s := range services {
		s.nodes = make([]string, r.replicas(s))
		for range s.nodes {
			free = append(free, fmt.Sprintf("n%d", len(free)+1))
		}
		if len(free) > store.NodesMax {
			r.exceeds(s.at().file, s.at().line, "with service %s, the file has more than %d nodes. Declare fewer services or replicas", s.Name, store.NodesMax)
			return nil
		}
	}
	claims, claimed := map[*service][]string{}, map[string]bool{}
	for _, s := range services {
		for _, name := range s.names() {
			if name = strings.ToLower(name); slices.Contains(free, name) {
				claims[s], claimed[name] = append(claims[s], name), true
			}
		}
	}
	for left := slices.Clone(services); len(left) > 0; {
		i := max(0, slices.IndexFunc(left, func(s *service) bool {
			if claims[s] != nil {
				return claims[s][0] == free[0]
			}
			return !slices.ContainsFunc(free[:len(s.nodes)], func(name string) bool { return claimed[name] })
		}))
		s := left[i]
		free = free[copy(s.nodes, free):]
		ordered, left = append(ordered, s), slices.Delete(left, i, i+1)
		for _, name := range claims[s] {
			if !slices.Equal(s.nodes, []string{name}) {
				r.wrong(s.at(), "service %s runs as %s, so its DNS name %s would stand for several nodes. Choose another name", s.Name, strings.Join(s.nodes, ", "), name)
			}
		}
	}
	return ordered
}

var separators = regexp.MustCompile(`[^a-z0-9]+`)

func legalRole(name string) string {
	role := strings.Trim(separators.ReplaceAllString(strings.ToLower(name), "-"), "-")
	if role == "" || role[0] <= '9' || role == "leader" || nemesis.CheckRole(role) != nil {
		return strings.TrimSuffix("service-"+role, "-")
	}
	return role
}

// assignRoles gives each service a different role. A name that is a legal role is kept.
func assignRoles(services []*service) {
	taken := map[string]bool{}
	for _, s := range services {
		taken[s.Name] = true
	}
	for _, s := range services {
		s.role = legalRole(s.Name)
		for i := 2; s.role != s.Name && taken[s.role]; i++ {
			s.role = fmt.Sprintf("%s-%d", legalRole(s.Name), i)
		}
		taken[s.role] = true
	}
}

// nameHelpers names the containers of jobs and bystanders after their roles.
func (r *reader) nameHelpers(helpers, all []*service, nodes int) {
	taken, count := map[string]bool{}, 0
	for _, s := range all {
		taken[s.role] = true
	}
	for _, s := range helpers {
		s.nodes = slices.Repeat([]string{s.role}, r.replicas(s))
		for i, number := 0, 1; i < len(s.nodes) && len(s.nodes) > 1; number++ {
			if name := fmt.Sprintf("%s-%d", s.role, number); !taken[name] {
				s.nodes[i], taken[name] = name, true
				i++
			}
		}
		if count += len(s.nodes); count > store.NodesMax {
			r.exceeds(s.at().file, s.at().line, "with service %s, the file has more than %d jobs and bystanders. Leave some out with --treat SERVICE=off", s.Name, store.NodesMax)
		}
		for i := range nodes {
			if node := fmt.Sprintf("n%d", i+1); slices.Contains(s.names(), node) {
				r.wrong(s.at(), "service %s is a %s, but its DNS name %s is that of a node. Choose another name", s.Name, s.kind, node)
			}
		}
	}
}

// handles returns the names that select s in a flag such as --treat.
func (s *service) handles() []string { return []string{s.Name, s.ContainerName, s.role} }

// serviceNames returns all names that select a service in a flag, including inactive services.
func (r *reader) serviceNames(services []*service) []string {
	names := slices.Concat(r.project.ServiceNames(), r.project.DisabledServiceNames())
	for _, s := range services {
		names = append(names, s.handles()...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}
