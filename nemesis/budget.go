package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Budget limits how many nodes may be out of service at once. It can have a limit for
// all nodes, and others for some nodes. The zero Budget allows a minority of all nodes, so
// that a majority can still answer.
type Budget struct {
	text   string
	limits []limit // at most one for the same nodes
}

// limit is the number of nodes that may be out of service at once, of all nodes or of some.
type limit struct {
	role   string // a declared role, or the text that has selected nodes; "": all nodes
	amount string // "none", "minority", "all" or a number of nodes
	// nodes are set for a list or a pattern. Such nodes may need each other, so one of them must
	// also see the limit hold.
	nodes []string
}

var budgetWords = []string{"none", "minority", "all"}

// ParseBudget parses "none", "minority", "all" or a number of nodes. Further limits
// follow after semicolons and hold for the nodes that c declares to have a role: "2;
// coordinator=none". A limit for a pattern or a list holds for all of its nodes together:
// "etcd*=1; db,n2=none". If there is no limit for all nodes, it is "minority".
func ParseBudget(s string, c Cluster) (Budget, error) {
	b := Budget{text: s}
	if strings.TrimSpace(s) == "" {
		return Budget{}, nil
	}
	var errs []error
	for _, part := range strings.Split(s, ";") {
		l, err := parseLimit(part, c)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("budget %q: %w", s, err))
		case slices.ContainsFunc(b.limits, func(o limit) bool { return slices.Equal(o.covered(c), l.covered(c)) }):
			errs = append(errs, fmt.Errorf("budget %q has two limits for the same nodes. Keep one of them", s))
		default:
			b.limits = append(b.limits, l)
		}
	}
	if len(errs) > 0 {
		return Budget{}, errors.Join(errs...)
	}
	return b, nil
}

func parseLimit(s string, c Cluster) (l limit, err error) {
	l.amount = strings.TrimSpace(s)
	if names, amount, ok := strings.Cut(s, "="); ok {
		l.role, l.amount = c.roleNamed(strings.TrimSpace(names)), strings.TrimSpace(amount)
		var nodes []string
		for name := range strings.SplitSeq(names, ",") {
			name = strings.TrimSpace(name)
			selected, how := c.lookUp(name)
			if how == unknownName {
				return l, fmt.Errorf("no node has the role %q: want one of %s, a node, a pattern with *, or a list of these", name, strings.Join(c.declaredRoles(), ", "))
			}
			nodes = c.inOrder(append(nodes, selected...))
		}
		if !slices.Contains(c.Roles, l.role) {
			l.nodes = nodes
		}
	}
	if n, err := strconv.Atoi(l.amount); !slices.Contains(budgetWords, l.amount) && (err != nil || n < 0) {
		return l, fmt.Errorf("want none, minority, all or a number of nodes, not %q", l.amount)
	}
	return l, nil
}

// covered returns the nodes of c that l limits, or nil if it is the limit for all nodes.
func (l limit) covered(c Cluster) []string {
	if l.nodes != nil || l.role == "" {
		return l.nodes
	}
	return c.declaredAs(l.role)
}

// holds reports whether l allows the loss of the nodes of c that lost marks.
func (l limit) holds(c Cluster, lost []bool) bool {
	out, nodes := 0, l.covered(c)
	for i, n := range c.Nodes {
		if lost[i] && slices.Contains(nodes, n) {
			out++
		}
	}
	return out <= l.of(len(nodes))
}

// String returns the text that ParseBudget has parsed. The zero Budget is "minority".
func (b Budget) String() string {
	if b.text == "" {
		return "minority"
	}
	return b.text
}

// Of returns how many of n nodes may be out of service at once. It ignores the limits
// for roles.
func (b Budget) Of(n int) int {
	for _, l := range b.limits {
		if l.role == "" {
			return l.of(n)
		}
	}
	return minority(n)
}

func (l limit) of(n int) int {
	switch l.amount {
	case "minority":
		return minority(n)
	case "all":
		return n
	case "none":
		return 0
	}
	most, _ := strconv.Atoi(l.amount)
	return min(most, n)
}

// Allows reports whether all the faults may be in force at once in cluster c. Nodes that
// are down, paused, removed from the group or unreachable are out of service. In a
// partition, nodes differ in whom they can reach. So the faults are allowed if at least
// one node sees all limits hold. A limit for a list or a pattern must also hold as one of its
// own nodes sees it.
func (b Budget) Allows(c Cluster, faults ...Fault) bool {
	views := unable(c.Nodes, faults)
	for _, l := range b.limits {
		seesItHold := func(n string) bool {
			i := slices.Index(c.Nodes, n)
			return i >= 0 && l.holds(c, views[i])
		}
		if l.nodes != nil && !slices.ContainsFunc(l.nodes, seesItHold) {
			return false
		}
	}
	return slices.ContainsFunc(views, func(lost []bool) bool {
		return count(lost) <= b.Of(len(lost)) && !slices.ContainsFunc(b.limits, func(l limit) bool { return l.role != "" && !l.holds(c, lost) })
	})
}

// protects reports whether b never lets the node of c be out of service.
func (b Budget) protects(c Cluster, node string) bool {
	return !b.Allows(c, Fault{Kind: Kill, Targets: []string{node}})
}

// allowsBrief reports whether all the faults may be in force at once in cluster c, if the
// last one is a brief restart. Limits for roles still hold, and so does a limit of no
// node at all.
func (b Budget) allowsBrief(c Cluster, faults ...Fault) bool {
	return b.Of(len(c.Nodes)) > 0 && b.ofRoles().Allows(c, faults...)
}

// hasRoles reports whether b has a limit for a role.
func (b Budget) hasRoles() bool {
	return slices.ContainsFunc(b.limits, func(l limit) bool { return l.role != "" })
}

// ofRoles returns b with its limits for roles alone.
func (b Budget) ofRoles() Budget {
	all := slices.DeleteFunc(slices.Clone(b.limits), func(l limit) bool { return l.role == "" })
	return Budget{limits: append(all, unlimited.limits...)}
}

// Unable returns how many nodes are out of service while all the faults are in force, as
// the best connected node sees it. It counts the nodes that are down, paused or removed
// from the group. It also counts those that do not hear the best connected node, or are
// not heard by it.
//
// If the nodes that remain are a majority, the best connected node can therefore lead
// them. Of five nodes, for example, two are out of service in a majorities ring, although
// no three nodes all hear one another. In a bridge no node is out of service, unless the
// bridging node is down.
func Unable(nodes []string, faults ...Fault) int {
	least := len(nodes)
	for _, lost := range unable(nodes, faults) {
		least = min(least, count(lost))
	}
	return least
}

// unable returns a matrix. Element [i][j] reports whether node j is out of service, as
// node i sees it.
func unable(nodes []string, faults []Fault) [][]bool {
	size := len(nodes)
	all := make([]bool, size*(size+1))
	down, lost := all[size*size:], make([][]bool, size)
	for i := range lost {
		lost[i] = all[i*size : (i+1)*size]
	}
	for _, f := range faults {
		switch {
		case f.Kind.halting():
			for _, n := range f.Targets {
				if i := slices.Index(nodes, n); i >= 0 {
					down[i] = true
				}
			}
		case f.Kind == Partition:
			for n, from := range f.Params.Drop {
				i := slices.Index(nodes, n)
				for _, m := range from {
					if j := slices.Index(nodes, m); i >= 0 && j >= 0 {
						lost[i][j], lost[j][i] = true, true // either way
					}
				}
			}
		}
	}
	for i := range lost {
		for j := range lost[i] {
			lost[i][j] = lost[i][j] || down[i] || down[j]
		}
	}
	return lost
}

func count(which []bool) (n int) {
	for _, is := range which {
		if is {
			n++
		}
	}
	return n
}

// halted returns the nodes that are down, paused or removed from the group by any of
// the faults.
func halted(faults []Fault) []string {
	var all []string
	for _, f := range faults {
		if f.Kind.halting() {
			all = append(all, f.Targets...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
