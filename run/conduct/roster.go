package conduct

import (
	"reflect"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/system"
)

// A roster has the nodes of a run, each with its service.
type roster []member

type member struct {
	name     string
	role     string // its service in the compose file, or its declared role
	service  string // the name that it shares with its replicas
	internal bool   // it gets no requests of clients
}

// replicaSuffix matches the part of a service's name that only counts the replicas, as in db1, db-2 or db_b.
var replicaSuffix = regexp.MustCompile(`[-_.]?\d+$|[-_.][a-z]$`)

func newRoster(tr *run.Trial) (all roster) {
	if tr.System != nil {
		return rosterOf(tr.System.Nodes)
	}
	for _, name := range tr.Nodes {
		all = append(all, member{name: name})
	}
	return all
}

// rosterOf returns the roster of a real system. A compose file often has a service for each replica. Such services
// have the same image, and their names differ only in a suffix.
func rosterOf(nodes []system.Node) (all roster) {
	stem := func(n system.Node) string { return replicaSuffix.ReplaceAllString(n.Role, "") }
	for _, n := range nodes {
		m := member{name: n.Name, role: n.Role, service: n.Role, internal: n.Internal}
		isReplica := func(o system.Node) bool { return o.Role != n.Role && stem(o) == stem(n) && sameImage(o.Image, n.Image) }
		if stem(n) != "" && slices.ContainsFunc(nodes, isReplica) {
			m.service = stem(n)
		}
		all = append(all, m)
	}
	return all
}

// sameImage reports whether two nodes may have the same image. One that is built has a name for each service.
func sameImage(a, b system.Image) bool {
	if a.Build != nil && b.Build != nil {
		return a.Build.Context == b.Build.Context && a.Build.Dockerfile == b.Build.Dockerfile
	}
	return a.Ref == b.Ref && reflect.DeepEqual(a.Recipe, b.Recipe)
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
