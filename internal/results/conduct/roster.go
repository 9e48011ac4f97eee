package conduct

import (
	"slices"

	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/run"
)

// A roster has the nodes of a run, each with its service.
type roster []member

type member struct {
	name     string
	role     string // its service in the compose file, or its declared role
	service  string // the name that it shares with its replicas
	internal bool   // it gets no requests of clients
}

func newRoster(tr *run.Trial) (all roster) {
	if tr.System == nil {
		for _, name := range tr.Nodes {
			all = append(all, member{name: name})
		}
		return all
	}
	services := realsystem.Services(tr.System.Nodes)
	for i, n := range tr.System.Nodes {
		all = append(all, member{name: n.Name, role: n.Role, service: services[i], internal: n.Internal})
	}
	return all
}

// member returns the node with that name, or the zero member.
func (all roster) member(name string) member {
	if i := slices.IndexFunc(all, func(m member) bool { return m.name == name }); i >= 0 {
		return all[i]
	}
	return member{}
}

// names returns the names of the nodes for which keep is true.
func (all roster) names(keep func(member) bool) (names []string) {
	for _, m := range all {
		if keep(m) {
			names = append(names, m.name)
		}
	}
	return names
}

// among returns those of the names that are nodes, in their order and without repetitions.
func (all roster) among(names []string) (nodes []string) {
	for _, name := range names {
		if name != "" && all.member(name).name == name && !slices.Contains(nodes, name) {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// replicasOf returns the other nodes of the node's service.
func (all roster) replicasOf(node string) []string {
	service := all.member(node).service
	return all.names(func(m member) bool { return m.name != node && m.service == service })
}

// distinctService returns the service of a node, or "" if all nodes are replicas of one service.
func (all roster) distinctService(node string) string {
	if service := all.member(node).service; slices.ContainsFunc(all, func(m member) bool { return m.service != service }) {
		return service
	}
	return ""
}

// label returns the role of a node, or "" if all nodes have the same.
func (all roster) label(node string) string {
	if role := all.member(node).role; slices.ContainsFunc(all, func(m member) bool { return m.role != role }) {
		return role
	}
	return ""
}
