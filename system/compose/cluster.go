package compose

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// nodes returns a node for each replica of the services.
func (r *reader) nodes(services []*service) (nodes []system.Node) {
	r.checkNetworks(services)
	ordered := r.number(services)
	if r.excess != nil {
		return nil
	}
	roles, bytes := rolesOf(services), 0
	for _, s := range ordered {
		n := r.container(s)
		for _, word := range slices.Concat(n.Entrypoint, n.Command, n.Env, s.names()) {
			bytes += len(s.nodes) * len(word)
		}
		if bytes > bytesMax {
			r.exceeds(s.at().file, s.at().line, "the commands and variables of all nodes have more than %d MiB. Mount large content from a file", bytesMax>>20)
		}
		if r.excess != nil {
			return nil
		}
		n.Role, n.After = roles[s.Name], r.dependencies(s, services)
		if n.Role != s.Name && len(s.nodes) > 0 && s.nodes[0] != s.Name {
			r.note(s.at(), "service %s has the role %s in --aim and in reports", s.Name, n.Role)
		}
		for i, name := range s.nodes {
			n.Name = name
			n.Aliases = slices.DeleteFunc(s.names(), func(alias string) bool { return alias == name })
			if s.ContainerName == "" {
				n.Aliases = append(n.Aliases, fmt.Sprintf("%s-%s-%d", r.project.Name, s.Name, i+1))
			}
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// names returns the DNS names that the file gives to s.
func (s *service) names() (names []string) {
	all := []string{s.Name, s.ContainerName, s.Hostname}
	for _, name := range slices.Sorted(maps.Keys(s.Networks)) {
		if network := s.Networks[name]; network != nil {
			all = append(all, network.Aliases...)
		}
	}
	for _, name := range all {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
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

// rolesOf returns a different role for each service. A name that is a legal role is kept.
func rolesOf(services []*service) map[string]string {
	roles, taken := map[string]string{}, map[string]bool{}
	for _, s := range services {
		taken[s.Name] = true
	}
	for _, s := range services {
		role := legalRole(s.Name)
		for i := 2; role != s.Name && taken[role]; i++ {
			role = fmt.Sprintf("%s-%d", legalRole(s.Name), i)
		}
		roles[s.Name], taken[role] = role, true
	}
	return roles
}

func (r *reader) checkNetworks(services []*service) {
	common, first := "", ""
	for _, s := range services {
		for _, name := range slices.Sorted(maps.Keys(s.Networks)) {
			switch at := r.item(s, "networks", name); {
			case at.invalid:
			case name != "default" && r.root.get("networks", name) == nil:
				r.wrong(at, "network %s is not declared. Add it to the top-level networks", name)
			case common == "":
				common, first = name, s.Name
			case name != common:
				r.wrong(at, "a second network, %s, is not supported. Put all services into %s, like service %s", name, common, first)
			}
		}
	}
}

func (r *reader) dependencies(s *service, services []*service) (after []system.Dependency) {
	for _, name := range slices.Sorted(maps.Keys(s.DependsOn)) {
		d, at := s.DependsOn[name], r.item(s, "depends_on", name)
		i := slices.IndexFunc(services, func(other *service) bool { return other.Name == name })
		_, active := r.project.Services[name]
		switch {
		case i < 0 && (active || !d.Required || r.root.near("services", name).invalid):
		case i < 0:
			r.wrong(at, "depends_on names %s, which is not an active service. Check the name, and COMPOSE_PROFILES", name)
		case d.Condition == types.ServiceConditionCompletedSuccessfully:
			r.wrong(at.near("condition"), "%s is not supported, since nodes keep running. Move the job of %s into a node's command", d.Condition, name)
		case r.awaits(name, s.Name, map[string]bool{}):
			r.wrong(at, "depends_on has a cycle: service %s waits for itself through %s. Remove one dependency", s.Name, name)
		default:
			for _, node := range services[i].nodes {
				after = append(after, system.Dependency{Node: node, Ready: d.Condition == types.ServiceConditionHealthy})
			}
		}
	}
	return after
}

// awaits reports whether service from is service to, or depends on it.
func (r *reader) awaits(from, to string, seen map[string]bool) bool {
	seen[from] = true
	for name := range r.project.Services[from].DependsOn {
		if !seen[name] && r.awaits(name, to, seen) {
			return true
		}
	}
	return from == to
}
