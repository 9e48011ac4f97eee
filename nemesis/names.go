package nemesis

import (
	"maps"
	"path"
	"regexp"
	"slices"
)

// precision says how narrowly a name selects nodes. If names in two groups of an aim select the
// same node, it belongs to the group of the more precise name.
type precision int

const (
	unknownName precision = iota
	byPattern
	byRole
	byNode
)

// nodePattern matches the patterns that apply to the names of nodes. Otherwise n*, which is
// meant for nginx and nats, would select every node.
var nodePattern = regexp.MustCompile(`^n[0-9[]`)

// lookUp returns the nodes that a name selects, in the order of the cluster. The name is a node, a
// declared role, an alias of one, or a pattern of path.Match for these.
func (c Cluster) lookUp(name string) (nodes []string, how precision) {
	if slices.Contains(c.Nodes, name) {
		return []string{name}, byNode
	}
	if nodes := c.declaredAs(c.roleNamed(name)); nodes != nil {
		return nodes, byRole
	}
	matches := func(s string) bool {
		ok, _ := path.Match(name, s) // a malformed pattern selects nothing
		return ok
	}
	for i, n := range c.Nodes {
		if nodePattern.MatchString(name) && matches(n) || c.Roles != nil && slices.ContainsFunc(c.spellings(c.Roles[i]), matches) {
			nodes, how = append(nodes, n), byPattern
		}
	}
	return nodes, how
}

// roleNamed returns the role of which name is an alias, or else name.
func (c Cluster) roleNamed(name string) string {
	if role, ok := c.Aliases[name]; ok && !slices.Contains(c.allRoles(), name) {
		return role
	}
	return name
}

// spellings returns a role and its aliases.
func (c Cluster) spellings(role string) []string {
	aliases := slices.DeleteFunc(slices.Sorted(maps.Keys(c.Aliases)), func(alias string) bool { return c.Aliases[alias] != role })
	return append([]string{role}, aliases...)
}

// inOrder returns the given nodes in the order of the cluster, each once.
func (c Cluster) inOrder(nodes []string) []string { return without(c.Nodes, without(c.Nodes, nodes)) }
