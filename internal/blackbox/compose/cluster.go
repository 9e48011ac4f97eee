package compose

import (
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// filter returns the services for which keep is true.
func filter(services []*service, keep func(*service) bool) []*service {
	return slices.DeleteFunc(slices.Clone(services), func(s *service) bool { return !keep(s) })
}

func named(services []*service, name string) *service {
	if i := slices.IndexFunc(services, func(s *service) bool { return s.Name == name }); i >= 0 {
		return services[i]
	}
	return nil
}

// system returns a container for each replica of the services that are not off.
func (r *reader) system(services []*service) (all system.System) {
	if r.excess != nil {
		return all
	}
	members := r.number(filter(services, func(s *service) bool { return s.kind.IsNode() }))
	helpers := filter(services, func(s *service) bool { return s.kind == treat.Job || s.kind == treat.Bystander })
	r.nameHelpers(helpers, services, containers(members))
	running, bytes := slices.Concat(members, helpers), 0
	if r.excess == nil {
		r.planShares(running)
	}
	for _, s := range running {
		if r.excess != nil {
			return all
		}
		s.node = r.container(s, running)
		s.node.After = r.dependencies(s, services)
		for _, word := range slices.Concat(s.node.Entrypoint, s.node.Command, s.env, s.names(), []string{string(s.node.Engine)}) {
			bytes += len(s.nodes) * len(word)
		}
		if bytes > bytesMax {
			r.exceeds(s.at().file, s.at().line, "the commands and variables of all nodes have more than %d MiB. Mount large content from a file", bytesMax>>20)
		}
	}
	if r.excess != nil {
		return all
	}
	all.Name, all.Networks = r.project.Name, r.networks(running)
	r.choosePorts(members)
	r.correctPorts(members, running)
	r.client.correctPorts(members, running)
	shareBoot(members)
	for _, s := range running {
		if s.kind.IsNode() && s.role != s.Name && len(s.nodes) > 0 && s.nodes[0] != s.Name {
			topic := "role " + s.Name
			if s.role == strings.ToLower(strings.ReplaceAll(s.Name, "_", "-")) {
				topic = "spelling of roles" // one example shows the rule
			}
			r.noteOnce(topic, s.at(), "service %s has the role %s in --aim and in reports", s.Name, s.role)
		}
		for i, name := range s.nodes {
			n := s.node
			n.Name = name
			n.Aliases = slices.DeleteFunc(r.aliases(s, i), func(alias string) bool { return alias == name })
			switch s.kind {
			case treat.Job:
				all.Jobs = append(all.Jobs, helper(n))
			case treat.Bystander:
				all.Bystanders = append(all.Bystanders, helper(n))
			default:
				all.Nodes = append(all.Nodes, r.member(s, n))
			}
		}
	}
	r.checkPorts(all.Nodes, members)
	r.checkGroup(all, members)
	markTiers(all.Nodes, members)
	return all
}

// member returns n, a replica of s, with its kind, its ports, and the settings of the flags.
func (r *reader) member(s *service, n system.Node) system.Node {
	s.kind.Set(&n)
	r.settings.Amend(&n, s.handles()...)
	switch stated := r.settings.Port.Named(n.Name, s.handles()...); {
	case n.Portless, s.port.none && stated == "":
		n.Portless = true
	case stated == treat.ImagePort:
		n.Port, n.Ports = 0, nil
	default:
		n.Port, n.Ports = s.port.apply(n.Port)
	}
	if n.Portless && !n.Internal {
		r.wrong(s.at(), "service %s has no port, so it cannot serve clients. Pass --treat %[1]s=internal, or --port %[1]s=PORT", s.Name)
	}
	if n.Portless && n.Alive.Speaks() {
		r.wrong(s.at(), "service %s has no port, so its probe alive cannot make requests. Use a probe with exec, or give the service a port", s.Name)
	}
	return n
}

// helper returns n without the settings that only a node has. An anchor may give them to all services.
func helper(n system.Node) system.Node {
	n.Port, n.Alive, n.Leader = 0, system.Probe{}, nil
	n.Members, n.Admin = nil, nil
	n.Replica, n.Events = nil, nil
	if n.Ready != nil && n.Ready.Exec == nil {
		n.Ready = nil
	}
	return n
}

// containers returns the number of replicas of the services.
func containers(services []*service) (count int) {
	for _, s := range services {
		count += min(max(s.GetScale(), 1), store.NodesMax) // reader.replicas reports a number outside of this range
	}
	return count
}

// link records at each service the aliases that other services give it in their key links.
func link(services []*service) {
	for _, s := range services {
		for _, link := range s.Links {
			name, alias, _ := strings.Cut(link, ":")
			if target := named(services, name); target != nil {
				target.linked = append(target.linked, alias)
			}
		}
	}
}

func (r *reader) dependencies(s *service, services []*service) (after []system.Dependency) {
	for _, name := range slices.Sorted(maps.Keys(s.DependsOn)) {
		d, at, other := s.DependsOn[name], r.item(s, "depends_on", name), named(services, name)
		_, active := r.project.Services[name]
		declared, done := r.declared("services", name), d.Condition == types.ServiceConditionCompletedSuccessfully
		switch {
		case other == nil && (active || !d.Required || declared != nil && declared.invalid):
		case other == nil && r.settings.Treat.Named("", name) == string(treat.Off):
		case other == nil:
			r.wrong(at, "depends_on names %s, which is not an active service. Check the name, or pass its profile to --profile", name)
		case other.kind == treat.Off:
		case done && other.kind != treat.Job:
			r.wrong(at.near("condition"), "service %s waits for the end of %s, which is treated as %s. Treat it as job or off", s.Name, name, other.kind)
		case r.awaits(name, s.Name):
			r.wrong(at, "depends_on has a cycle: service %s waits for itself through %s. Remove one dependency", s.Name, name)
		default:
			for _, node := range other.nodes {
				after = append(after, system.Dependency{Node: node, Ready: d.Condition == types.ServiceConditionHealthy, Done: done})
			}
		}
	}
	return after
}

// awaits reports whether service from is service to, or depends on it.
func (r *reader) awaits(from, to string) bool { return r.awaited(from)[to] }

// awaited returns the set of name and of all services on which that service depends, directly or not.
func (r *reader) awaited(name string) map[string]bool {
	if r.closures[name] == nil {
		seen := map[string]bool{name: true}
		for todo := []string{name}; len(todo) > 0; todo = todo[1:] {
			for next := range r.project.Services[todo[0]].DependsOn {
				if !seen[next] {
					todo, seen[next] = append(todo, next), true
				}
			}
		}
		r.closures[name] = seen
	}
	return r.closures[name]
}

// waitsUntil reports whether one of the services waits until s fulfils the condition.
func waitsUntil(services []*service, s *service, condition string) bool {
	return slices.ContainsFunc(services, func(other *service) bool { return other.DependsOn[s.Name].Condition == condition })
}
