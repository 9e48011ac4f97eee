package nemesis

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A side is one group of an aim, such as "n2,worker" in "n2,worker|db".
type side struct {
	nodes []string // those that its nodes, declared roles and patterns select
	plays []string // roles whose nodes are known only when a fault is drawn
}

// parseNames parses lists of names between bars into t.
func (t *term) parseNames(s string, c Cluster) error {
	s, others := strings.CutPrefix(s, "!")
	sides, err := parseSides(s, c)
	names := strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == '|' })
	onlyNodes := !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(c.Nodes, strings.TrimSpace(name)) })
	switch {
	case err != nil:
		return err
	case len(sides) > 1 && others:
		return fmt.Errorf("a ! selects all other nodes, and cannot precede the groups %q. Write the other nodes as a group, such as *", s)
	case len(sides) > 1:
		t.groups, t.onlyNodes = sides, onlyNodes
	case others:
		t.word, t.among = othersWord, &sides[0]
	case onlyNodes:
		t.names = sides[0].nodes
	default:
		t.word, t.among = someWord, &sides[0]
	}
	return nil
}

// fixedNodes returns the nodes from which t draws its victims, or nil if they depend on the run.
func (t term) fixedNodes(c Cluster) []string {
	switch {
	case t.word == roleWord && !slices.Contains(c.Plays, t.role):
		return c.declaredAs(t.role)
	case t.word == someWord && t.among.plays == nil:
		return t.among.nodes
	}
	return t.names
}

// parseSides parses lists of names between bars. No node is in two of the results.
func parseSides(s string, c Cluster) ([]side, error) {
	type claim struct {
		node, name string
		side       int
		how        precision
	}
	var claims []claim
	var named []string
	sides := make([]side, strings.Count(s, "|")+1)
	for i, list := range strings.Split(s, "|") {
		for name := range strings.SplitSeq(list, ",") {
			name = strings.TrimSpace(name)
			nodes, how := c.lookUp(name)
			switch {
			case slices.Contains(named, name) && how == byNode:
				return nil, fmt.Errorf("node %s is named twice", name)
			case slices.Contains(named, name):
				return nil, fmt.Errorf("%s is named twice", name)
			case name == "primaries":
				sides[i].plays, nodes = append(sides[i].plays, c.Primary), nil
			case slices.Contains(c.Plays, name):
				sides[i].plays, nodes = append(sides[i].plays, name), nil
			case how == unknownName && name == Clients && len(sides) > 1:
				nodes, how = []string{Clients}, byNode
			case how == unknownName:
				return nil, c.unknownInAim(name)
			}
			named = append(named, name)
			for _, n := range nodes {
				claims = append(claims, claim{n, name, i, how})
			}
		}
	}
	for _, mine := range claims {
		if slices.ContainsFunc(claims, func(o claim) bool { return o.node == mine.node && o.how > mine.how }) {
			continue
		}
		rival := slices.IndexFunc(claims, func(o claim) bool { return o.node == mine.node && o.how == mine.how && o.side != mine.side })
		if rival >= 0 {
			return nil, fmt.Errorf("node %s is in two groups, by %s and by %s. Name it in one of them", mine.node, mine.name, claims[rival].name)
		}
		if own := &sides[mine.side]; !slices.Contains(own.nodes, mine.node) {
			own.nodes = append(own.nodes, mine.node)
		}
	}
	if i := slices.IndexFunc(sides, func(o side) bool { return o.nodes == nil && o.plays == nil }); i >= 0 {
		return nil, fmt.Errorf("the group %q is empty, since other groups name its nodes", strings.TrimSpace(strings.Split(s, "|")[i]))
	}
	return sides, nil
}

func (c Cluster) unknownInAim(name string) error {
	keywords := slices.Concat(nodeWords, shapeWords)
	switch {
	case slices.Contains(keywords, name):
		return fmt.Errorf("%q is an aim by itself, and cannot be part of a list or of a group", name)
	case strings.ContainsAny(name, "*?["):
		return fmt.Errorf("the pattern %q matches none of %s", name, strings.Join(slices.Concat(c.declaredRoles(), c.Nodes), ", "))
	}
	return fmt.Errorf("%q is neither a node (%s) nor one of %s", name, strings.Join(c.Nodes, ", "), strings.Join(append(c.allRoles(), keywords...), ", "))
}

// players returns the nodes that play a role of the side now.
func (o side) players(s clusterState) (nodes []string) {
	for _, role := range o.plays {
		nodes = append(nodes, s.playing(role)...)
	}
	return nodes
}

// members returns the present nodes of the side.
func (o side) members(s clusterState) []string { return s.inOrder(append(o.players(s), o.nodes...)) }

// resolve returns the present nodes of each side, or nil if one has none. A node that plays a role
// belongs to the side that names this role, so that "leader|pg*" separates the leader from its peers.
func resolve(sides []side, s clusterState) [][]string {
	groups := make([][]string, len(sides))
	var players []string
	for i, o := range sides {
		groups[i] = s.inOrder(without(o.players(s), players))
		players = append(players, groups[i]...)
	}
	for i, o := range sides {
		if groups[i] = append(groups[i], without(o.nodes, players)...); len(groups[i]) == 0 {
			return nil
		}
	}
	return groups
}

// between returns a possible fault of kind k on all links between the groups of t, in both directions.
func (t term) between(k Kind, params Params, s clusterState) candidate {
	groups := resolve(t.groups, s)
	switch {
	case groups == nil:
		return candidate{}
	case k == Partition:
		params.Shape, params.Drop = "groups", Groups(groups...)
	default:
		params.Links = Groups(groups...)
		for from, to := range params.Links { // clients accept no connections; the order makes no difference
			if params.Links[from] = without(to, []string{Clients}); len(params.Links[from]) == 0 {
				delete(params.Links, from)
			}
		}
	}
	return candidate{fault: func([]string) Fault { return Fault{Kind: k, Params: params} }}
}

// effectiveAim returns p.Aim, in which groups of nodes such as "n1|n2" apply only to partitions if the plan
// has partitions or is a swarm. The faults of other kinds then strike any nodes.
func (p Plan) effectiveAim() Aim {
	a := Aim{p.Aim.text, slices.Clone(p.Aim.terms)}
	for i, t := range a.terms {
		a.terms[i].onlyCuts = t.onlyNodes && t.kind == "" && (p.Swarm || slices.Contains(p.Kinds, Partition))
	}
	return a
}

// nodeLists matches the aims that consist only of the names that torture gives to nodes.
var nodeLists = regexp.MustCompile(`^\s*n\d+\s*([,|]\s*n\d+\s*)*$`)

// ExplicitAim returns the aim s with the names of kinds before groups of nodes, as in "delay=n1|n2". It
// names the kinds to which the groups apply in a run with all the given kinds. The groups then keep their
// meaning if a seed drops some kinds. The aim need not be valid.
func ExplicitAim(s string, kinds []string) string {
	if slices.Contains(kinds, string(Partition)) {
		kinds = []string{string(Partition)}
	}
	var parts []string
	for part := range strings.SplitSeq(s, ";") {
		if !nodeLists.MatchString(part) || !strings.Contains(part, "|") {
			parts = append(parts, part)
			continue
		}
		for _, name := range kinds {
			if k := Kind(name); k.takesGroups() && !Aims(s, k) {
				parts = append(parts, name+"="+strings.TrimSpace(part))
			}
		}
	}
	return strings.Join(parts, ";")
}

// takesGroups reports whether faults of kind k can act between groups of nodes.
func (k Kind) takesGroups() bool { return k == Partition || k.perLink() }
