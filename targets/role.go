package targets

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// Role is a sort of node in a cluster, such as voter. Each node is declared with one
// role, and keeps it. While it runs, it can also take on others, such as leader.
type Role struct {
	Name, Doc string
	Count     int // number of nodes with this role by default
	// Grows means that a larger or smaller cluster has more or fewer nodes of this role,
	// but at least Min. For example, a target has 1 sequencer and 4 members by default,
	// and members grow. A cluster of 7 nodes then has 1 sequencer and 6 members. At most
	// one role grows. Without one, all clusters have the same size.
	Grows bool
	Min   int
	// When limits the role to clusters whose flags have these values; nil: all clusters
	// have it.
	When map[string]string
	// Plays are further roles that these nodes can take on while they run, such as
	// leader. A node announces them by node.Env.Role.
	Plays []string
	New   func(node.Options) node.Node

	alias, quorum string // Service and Quorum of a system's nodes
}

// Cast lists the nodes of a cluster with their declared roles. Nodes are named n1, n2, … in the
// order of Target.Nodes.
type Cast []Part

// Part is a node with its declared role.
type Part struct {
	Node string
	Role string
}

// Names returns the names of the nodes.
func (c Cast) Names() (names []string) {
	for _, p := range c {
		names = append(names, p.Node)
	}
	return names
}

// Roles returns the declared role of each node.
func (c Cast) Roles() (roles []string) {
	for _, p := range c {
		roles = append(roles, p.Role)
	}
	return roles
}

// Of returns the names of the nodes with that declared role.
func (c Cast) Of(role string) (nodes []string) {
	for _, p := range c {
		if p.Role == role {
			nodes = append(nodes, p.Node)
		}
	}
	return nodes
}

// Is reports whether a node has that declared role.
func (c Cast) Is(node, role string) bool { return slices.Contains(c, Part{node, role}) }

// With returns t with only the roles that exist in a cluster with these flags, and with only
// the services that it offers then. Its Traffic is the limit for these flags. flags must have a
// value for every flag.
func (t Target) With(flags map[string]string) Target {
	for _, other := range t.Traffics {
		if Holds(other.When, flags) {
			t.Traffic = other.Traffic
		}
	}
	t.Serves = slices.DeleteFunc(slices.Clone(t.Serves), func(s Service) bool { return !Holds(s.When, flags) })
	t.Nodes = slices.DeleteFunc(slices.Clone(t.Nodes), func(r Role) bool { return !Holds(r.When, flags) })
	return t
}

// Casts reports whether some roles exist only with certain values of the given flag.
func (t Target) Casts(flag string) bool {
	return slices.ContainsFunc(t.Nodes, func(r Role) bool { return r.When[flag] != "" })
}

// Size returns the default number of nodes.
func (t Target) Size() (n int) {
	for _, r := range t.Nodes {
		n += r.Count
	}
	return n
}

// Sizes returns the least and the greatest number of nodes of a cluster. most is 0 if there is no
// limit.
func (t Target) Sizes() (least, most int) {
	least, most = t.Size(), t.Size()
	for _, r := range t.Nodes {
		if r.Grows {
			least, most = max(1, least-r.Count+r.Min), 0
		}
	}
	return least, most
}

// Cast returns the nodes and roles of a cluster of n nodes. It fails if t has no cluster of that
// size.
func (t Target) Cast(n int) (c Cast, err error) {
	least, most := t.Sizes()
	switch {
	case most > 0 && n != most:
		return nil, fmt.Errorf("target %s cannot have %d nodes: it always has %d (%s)", t.Name, n, most, t.parts())
	case n < least:
		return nil, fmt.Errorf("target %s cannot have %d nodes: the minimum is %d, and the default is %s", t.Name, n, least, t.parts())
	}
	for _, r := range t.Nodes {
		count := r.Count
		if r.Grows {
			count += n - t.Size()
		}
		for range count {
			c = append(c, Part{t.nodeName(len(c)), r.Name})
		}
	}
	return c, nil
}

// nodeName returns the name of the node with the index i. Programs for Maelstrom rely on a node n0.
func (t Target) nodeName(i int) string {
	if !t.Programs {
		i++
	}
	return fmt.Sprintf("n%d", i)
}

// parts returns the roles with their default counts, such as "sequencer ×1, member ×4".
func (t Target) parts() string {
	var all []string
	for _, r := range t.Nodes {
		all = append(all, fmt.Sprintf("%s ×%d", r.Name, r.Count))
	}
	return strings.Join(all, ", ")
}

// Role returns the declared role with that name, and whether there is one.
func (t Target) Role(name string) (Role, bool) {
	i := slices.IndexFunc(t.Nodes, func(r Role) bool { return r.Name == name })
	if i < 0 {
		return Role{}, false
	}
	return t.Nodes[i], true
}

// Cluster describes a cluster of n nodes for package nemesis, which selects the victims
// of faults by name or role. If t has no cluster of that size, the nodes have names but
// no roles.
func (t Target) Cluster(n int) nemesis.Cluster {
	c, err := t.Cast(n)
	if err != nil {
		for i := range n {
			c = append(c, Part{Node: t.nodeName(i)})
		}
	}
	return nemesis.Cluster{
		Nodes: c.Names(), Roles: c.Roles(), Plays: t.RoleNames()[len(t.Nodes):], Primary: t.Primary, Admin: t.Admin, BriefRestart: t.BriefRestart,
		Aliases: t.aliases(), Quorums: t.quorums(c),
	}
}

// aliases returns the names of the roles of t by the names of their compose services, where these differ.
func (t Target) aliases() (roles map[string]string) {
	for _, r := range t.Nodes {
		if r.alias == "" {
			continue
		}
		if roles == nil {
			roles = map[string]string{}
		}
		roles[r.alias] = r.Name
	}
	return roles
}

// quorums returns the nodes of c that decide by majority, by quorum.
func (t Target) quorums(c Cast) (groups [][]string) {
	var names []string
	for _, p := range c {
		r, _ := t.Role(p.Role)
		if r.quorum == "" {
			continue
		}
		if !slices.Contains(names, r.quorum) {
			names, groups = append(names, r.quorum), append(groups, nil)
		}
		i := slices.Index(names, r.quorum)
		groups[i] = append(groups[i], p.Node)
	}
	return groups
}

// RoleNames returns the declared roles, followed by the roles that nodes play, without duplicates.
func (t Target) RoleNames() (names []string) {
	for _, r := range t.Nodes {
		names = append(names, r.Name)
	}
	for _, r := range t.Nodes {
		for _, p := range r.Plays {
			if !slices.Contains(names, p) {
				names = append(names, p)
			}
		}
	}
	return names
}

var roleName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// CheckRoles returns an error for every mistake in the declaration of the roles.
func (t Target) CheckRoles() error {
	var errs []error
	wrong := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("target %s: %w", t.Name, fmt.Errorf(format, args...)))
	}
	name := func(name string) {
		if !roleName.MatchString(name) {
			wrong("a role is named %q: want lowercase letters, digits and hyphens", name)
		} else if err := nemesis.CheckRole(name); err != nil {
			wrong("%w", err)
		}
	}
	if len(t.Nodes) == 0 {
		wrong("Nodes is empty. Declare a role there for each sort of node")
	}
	grows := ""
	var seen []string
	for _, r := range t.Nodes {
		if name(r.Name); slices.Contains(seen, r.Name) {
			wrong("two roles are named %s. Rename one of them", r.Name)
		}
		seen = append(seen, r.Name)
		for i, p := range r.Plays {
			if name(p); slices.Contains(r.Plays[:i], p) {
				wrong("role %s names %q twice in Plays", r.Name, p)
			}
		}
		if r.New == nil && t.System == nil && !t.Programs {
			wrong("role %s has no New. Set New to a function that returns a node", r.Name)
		}
		if r.Count < 1 {
			wrong("role %s has Count %d: want 1 or more", r.Name, r.Count)
		}
		if err := t.CheckFlags(r.When); err != nil {
			wrong("role %s: %w", r.Name, err)
		}
		if r.Min < 0 || r.Min > r.Count || r.Min > 0 && !r.Grows {
			wrong("role %s has Min %d: want a number from 0 to Count, and 0 unless Grows is set", r.Name, r.Min)
		}
		if r.Grows && grows != "" {
			wrong("roles %s and %s both have Grows set. Only one role can take additional nodes", grows, r.Name)
		}
		if r.Grows {
			grows = r.Name
		}
	}
	for _, other := range t.Traffics {
		if err := t.CheckFlags(other.When); err != nil {
			wrong("Traffics: %w", err)
		}
	}
	if t.Primary != "" && !slices.Contains(t.RoleNames(), t.Primary) {
		wrong("Primary is %q: want one of the roles %s", t.Primary, strings.Join(t.RoleNames(), ", "))
	}
	return errors.Join(errs...)
}
