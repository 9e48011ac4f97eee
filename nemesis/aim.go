package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Aim selects the nodes that faults strike, or the shape of partitions. With the zero
// Aim, each kind of fault draws from a default mix of aims.
//
// An aim is one of
//
//	one              a random node; with a Pace, the leader and each service take turns
//	minority         1 to just under half of the nodes
//	minority-third   1 to just under a third of the nodes
//	majority         just over half of the nodes
//	all              every node
//	primaries        the nodes last known to lead
//	replica          some nodes that are declared to have this role, or play it now
//	n1,n3            these nodes
//	app,worker,n1    some of the nodes with these roles or names
//	etcd*            some of the nodes whose role matches this pattern of path.Match
//
// A ! before primaries, a role or a list selects all other nodes: "!primaries". A partition
// separates the selected nodes from the rest, and "all" separates every node from
// every other. A partition can have a shape instead:
//
//	halves           the first half of the nodes is separated from the second
//	random-halves    two random halves are separated
//	majorities-ring  every node hears a majority, few hear the same one
//	bridge           two halves are separated, but one node hears both
//	one-way          a minority does not hear the rest, or the rest does not hear it
//	n1,n2|n3,n4,n5   these groups are separated
//
// Groups may have roles, patterns and primaries too: "app|db". Other faults of links, such as
// delay, act on all links between the groups, in both directions. In a plan with partitions,
// groups that name only nodes apply to another kind only after its name: "delay=n1|n2".
// For the faults of connections, a group may have Clients: "clients|app".
//
// Semicolons separate several aims. An aim after a kind and "=" holds for that kind
// alone and has precedence: "primaries; partition=halves". Any other aim holds for all
// kinds that support it.
type Aim struct {
	text  string
	terms []term
}

// A term is one part of an Aim, between semicolons, such as "partition=halves".
type term struct {
	kind   Kind     // kind of fault that it holds for; "": all kinds
	word   string   // one of nodeWords, shapeWords, roleWord, someWord and othersWord; "": names or groups
	role   string   // the role in "replica" or "!replica"; "" in "!primaries"
	names  []string // the nodes in "n1,n3"
	among  *side    // the list in "app,worker" or "!etcd*"
	groups []side   // the groups in "n1|n2,n3" or "app|db"

	onlyNodes bool // the groups name nothing but nodes
	onlyCuts  bool // the groups apply only to partitions, see Plan.effectiveAim
}

var (
	nodeWords  = []string{"one", "minority", "minority-third", "majority", "all", "primaries"} // aims that select nodes
	shapeWords = []string{"halves", "random-halves", "majorities-ring", "bridge", "one-way"}   // aims that select the shape of a partition
)

// These words are internal: users write the role itself.
const (
	roleWord   = "role"   // stands for an aim at the nodes with a role, such as "replica"
	someWord   = "some"   // stands for an aim at some nodes of a list with roles or patterns, such as "app,worker"
	othersWord = "others" // stands for an aim at all other nodes, such as "!replica" or "!primaries"
)

// mildest selects one node that is not known to lead. Users cannot write this aim. The
// schedule chooses it for a kind of fault under which too few client operations
// succeed.
var mildest = term{word: "bystander"}

// ParseAim parses an aim, which may name the nodes and roles of c. An empty string is the
// zero Aim.
func ParseAim(s string, c Cluster) (Aim, error) {
	a := Aim{text: s}
	if strings.TrimSpace(s) == "" {
		return Aim{}, nil
	}
	var errs []error
	for _, part := range strings.Split(s, ";") {
		t, err := parseTerm(part, c)
		if err != nil {
			errs = append(errs, fmt.Errorf("aim %q: %w", s, err))
			continue
		}
		if slices.ContainsFunc(a.terms, func(o term) bool { return o.kind == t.kind }) {
			errs = append(errs, fmt.Errorf("aim %q selects victims for %s twice. Keep one of the two parts", s, t.scope()))
		}
		a.terms = append(a.terms, t)
	}
	if len(errs) > 0 {
		return Aim{}, errors.Join(errs...)
	}
	return a, nil
}

func parseTerm(s string, c Cluster) (t term, err error) {
	if kind, rest, ok := strings.Cut(s, "="); ok {
		if t.kind, err = ParseKind(strings.TrimSpace(kind)); err != nil {
			return t, err
		}
		s = rest
	}
	s = strings.TrimSpace(s)
	name, others := strings.CutPrefix(s, "!")
	role := name
	if !slices.Contains(nodeWords, name) && !slices.Contains(shapeWords, name) {
		role = c.roleNamed(name)
	}
	switch {
	case others && role == "primaries":
		t.word = othersWord
	case slices.Contains(c.allRoles(), role):
		t.word, t.role = roleWord, role
		if others {
			t.word = othersWord
		}
	case slices.Contains(nodeWords, s), slices.Contains(shapeWords, s):
		t.word = s
	default:
		if err := t.parseNames(s, c); err != nil {
			return t, err
		}
	}
	if t.kind == "" || t.suits(t.kind) {
		return t, nil
	}
	if t.namesClients() {
		return t, fmt.Errorf("%q names clients, whose links only reset, reply-loss and blackhole can strike. The fault client cuts a node off from them", s)
	}
	able := "a partition"
	if len(t.groups) > 0 {
		able = "faults of links"
	}
	return t, fmt.Errorf("%q separates groups of nodes, which only %s can do. For %s, select nodes, such as minority", s, able, t.kind)
}

// suits reports whether faults of kind k can have t as their aim. Partitions can have
// every aim, and other faults of links can have groups. All other kinds can have only the
// aims that select nodes, such as majority.
func (t term) suits(k Kind) bool {
	if t.namesClients() {
		return k.breaksConnections()
	}
	if len(t.groups) > 0 && !t.onlyCuts {
		return k.takesGroups()
	}
	return k == Partition || len(t.groups) == 0 && !slices.Contains(shapeWords, t.word)
}

func (t term) scope() string { return cmp.Or(string(t.kind), "all faults") }

// String returns the text that ParseAim has parsed.
func (a Aim) String() string { return a.text }

// termsFor returns the aims, such as majority, from which faults of kind k draw their
// victims. This is the user's aim for k, or else the user's aim for all kinds, or else
// the default mix of k.
func (a Aim) termsFor(k Kind) []term {
	for _, exact := range []Kind{k, ""} {
		for _, t := range a.terms {
			if t.kind == exact && t.suits(k) {
				return []term{t}
			}
		}
	}
	words := table[k].aims
	if words == nil {
		words = []string{"one", "minority", "majority", "all", "primaries"}
	}
	mix := make([]term, len(words))
	for i, w := range words {
		mix[i].word = w
	}
	return mix
}

// selects reports whether the user's aim has a part that applies to faults of kind k.
func (a Aim) selects(k Kind) bool { return len(a.unused([]Kind{k})) < len(a.terms) }

// unused returns the parts of the user's aim that apply to none of the given kinds of
// faults. For example, halves is the shape of a partition and cannot apply to kill.
func (a Aim) unused(kinds []Kind) []term {
	return slices.DeleteFunc(slices.Clone(a.terms), func(t term) bool {
		return slices.ContainsFunc(kinds, func(k Kind) bool {
			return (t.kind == k || t.kind == "") && t.suits(k)
		})
	})
}

// Aims reports whether the aim s has a part for the kind k alone, such as
// "partition=bridge". The aim need not be valid.
func Aims(s string, k Kind) bool {
	return slices.ContainsFunc(strings.Split(s, ";"), func(part string) bool {
		kind, _, named := strings.Cut(part, "=")
		return named && strings.TrimSpace(kind) == string(k)
	})
}

// sharesVictims reports whether a fault of the kind then may strike a victim of the kind first. It may
// not if the user has aimed it elsewhere.
func (a Aim) sharesVictims(first, then Kind) bool {
	return !a.selects(then) || reflect.DeepEqual(a.termsFor(first), a.termsFor(then))
}
