package health

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/elections"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// duties says when nodes must serve the requests of one service.
type duties struct {
	Service
	roles     map[string]string    // declared role of each node
	holders   map[string][]holding // for a service with a Holder: the answers that name one, by key
	announced [][]announcement     // for a service with Plays: by node
	contact   *timeline.Contact
	starts    map[duty]int            // cached results of start
	deadlines map[duty]histories.Time // cached results of deadline
	elections elections.List
	served    map[group][]success
}

// A duty is a state of the cluster in which a node must serve requests. If another node
// stores the key, holder is its number, and -1 otherwise.
type duty struct{ node, holder, state int }

// A group is a set of nodes in contact with each other, without change since a state, as
// far as it serves operations f. The node with the lowest number identifies it.
type group struct {
	node, since int
	f           string
}

// A success is an answer of a node to a request that it served.
type success struct {
	node int
	at   histories.Time
}

// soon is the time after which a node must serve requests if it needs no election or
// other coordination.
const soon = 500 * time.Millisecond

// of returns the duty of the node that is asked in the call c. The result is false if the
// node need not serve the request, or if the cluster changed meanwhile.
func (d *duties) of(h histories.History, c histories.Span, node int) (duty, bool) {
	k := duty{node: node, holder: -1, state: d.contact.During(c.End)}
	if d.Holder != "" {
		if k.holder = holderOf(d.holders[string(h.Key(c.Begin))], c.Begin); k.holder < 0 {
			return k, false
		}
	}
	start := d.start(k)
	return k, start >= 0 && d.contact.States[start].From <= c.Begin && d.played(k, c.Begin)
}

// An announcement is a record by which a node takes on a role.
type announcement struct {
	op   int
	role string
}

// announcements returns those of each node, in order.
func announcements(h histories.History, nodes []string) [][]announcement {
	all := make([][]announcement, len(nodes))
	for i := range h.Len() {
		if h.F(i) != histories.RoleRecord {
			continue
		}
		r, err := histories.Decode[histories.Role](h.At(i))
		if n := slices.Index(nodes, h.Process(i).String()); err == nil && n >= 0 {
			all[n] = append(all[n], announcement{i, r.Role})
		}
	}
	return all
}

// played reports whether the service needs no role in Service.Plays, or a node in contact with that
// of k played one at op i.
func (d *duties) played(k duty, i int) bool {
	for n, all := range d.announced {
		next := sort.Search(len(all), func(a int) bool { return all[a].op > i })
		if next > 0 && slices.Contains(d.Plays, all[next-1].role) && d.contact.States[k.state].Hear(k.node, n) {
			return true
		}
	}
	return len(d.Plays) == 0
}

// start returns the first state since which nothing has changed that matters for k. It
// returns -1 if the node need not serve requests in the state k.state.
func (d *duties) start(k duty) int {
	if start, known := d.starts[k]; known {
		return start
	}
	start := -1
	if d.must(k) {
		start = k.state
		if before := (duty{k.node, k.holder, k.state - 1}); before.state >= 0 && (len(d.Needs) == 0 || d.unchanged(before, k)) {
			if s := d.start(before); s >= 0 {
				start = s
			}
		}
	}
	d.starts[k] = start
	return start
}

// unchanged reports whether the node has the same group in the successive states of a and b. In a
// partial partition, all links must be the same.
func (d *duties) unchanged(a, b duty) bool {
	if !d.contact.SameGroup(b.node, a.state, b.state) || d.contact.States[a.state].Out[a.node] {
		return false
	}
	return !d.partial(a) && !d.partial(b) || slices.Equal(d.contact.States[a.state].Cut, d.contact.States[b.state].Cut)
}

// must reports whether the node has to serve requests in the state k.state, once it has
// settled.
func (d *duties) must(k duty) bool {
	s := d.contact.States[k.state]
	switch {
	case s.Out[k.node] || s.Mute[k.node]:
		return false
	case k.holder >= 0 && (s.Rough || s.Moved || !s.Hear(k.node, k.holder)):
		return false
	case len(d.Needs) == 0:
		return true
	case s.Rough || s.Admin || s.Gap:
		return false
	case d.partial(k):
		return d.survives(&s, k.node)
	}
	return d.enough(neighbours(&s, k.node))
}

// enough reports whether the nodes with these numbers include all that the service needs.
func (d *duties) enough(nodes []int) bool {
	for roles, amount := range d.Needs { // the order makes no difference
		have, all := 0, 0
		for i, n := range d.contact.Nodes {
			if !slices.Contains(strings.Split(roles, "+"), d.roles[n]) {
				continue
			}
			if all++; slices.Contains(nodes, i) {
				have++
			}
		}
		if have < needed[amount](all) {
			return false
		}
	}
	return true
}

// needs reports whether the node with this name has one of the roles that the service needs.
func (d *duties) needs(node string) bool {
	for roles := range d.Needs { // the order makes no difference
		if slices.Contains(strings.Split(roles, "+"), d.roles[node]) {
			return true
		}
	}
	return false
}

// prove records that the node served an operation f at a time.
func (d *duties) prove(k duty, f string, at histories.Time) {
	g := d.group(k, f)
	d.served[g] = append(d.served[g], success{k.node, at})
}

// settled reports whether a request for operation f must be served. That is so after the
// time Service.Settles. It is also so if other nodes of the group served one soon before
// the request began, and one soon after.
func (d *duties) settled(k duty, f string, begin histories.Time) bool {
	if d.rested(k, begin) {
		return true
	}
	if len(d.Needs) == 0 || d.partial(k) {
		return false
	}
	all := d.served[d.group(k, f)]
	next := sort.Search(len(all), func(i int) bool { return all[i].at > begin })
	before, after := false, false
	for i := next - 1; i >= 0 && all[i].at >= begin.Add(-soon) && !before; i-- {
		before = all[i].node != k.node
	}
	for i := next; i < len(all) && all[i].at <= begin.Add(soon) && !after; i++ {
		after = all[i].node != k.node
	}
	return before && after
}

// rested reports whether the time Service.Settles had passed since the last change when a
// request began.
func (d *duties) rested(k duty, begin histories.Time) bool { return begin >= d.deadline(k) }

// deadline returns the end of the time Service.Settles. If other nodes are needed, an election that no
// candidate won counts as a change.
func (d *duties) deadline(k duty) histories.Time {
	if at, known := d.deadlines[k]; known {
		return at
	}
	settles := cmp.Or(d.Settles, soon)
	if d.partial(k) { // a deaf leader must first notice that no node answers
		settles += settles / 2
	}
	state := &d.contact.States[d.start(k)]
	changed := state.At
	if len(d.Needs) > 0 {
		var group []string
		for _, n := range neighbours(state, k.node) {
			group = append(group, d.contact.Nodes[n])
		}
		changed = d.elections.LastLost(group, changed, settles)
	}
	d.deadlines[k] = changed.Add(settles)
	return d.deadlines[k]
}

func (d *duties) group(k duty, f string) group {
	start := d.start(k)
	g := d.contact.States[start].Group
	return group{slices.Index(g, g[k.node]), start, f}
}

// holding is an answer that names the node which stores a key.
type holding struct{ op, node int }

// holders returns, by key, the answers in which the field with the given name holds a node.
func holders(h histories.History, nodes []string, name string) map[string][]holding {
	all := map[string][]holding{}
	for i := range h.Len() {
		if h.Process(i).Client() && h.Type(i) == histories.OK {
			if n := slices.Index(nodes, display.Name(string(h.Ext(i, name)))); n >= 0 {
				all[string(h.Key(i))] = append(all[string(h.Key(i))], holding{i, n})
			}
		}
	}
	return all
}

// holderOf returns the node that the latest answer before op names, or -1 if there is none.
func holderOf(answers []holding, op int) int {
	k, _ := slices.BinarySearchFunc(answers, op, func(h holding, op int) int { return h.op - op })
	if k == 0 {
		return -1
	}
	return answers[k-1].node
}
