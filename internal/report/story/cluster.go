package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// cluster is what one pass over a history tells about its nodes.
type cluster struct {
	Run
	h        histories.History
	line     *timeline.Timeline
	known    map[string]bool // names of the nodes
	roles    []role          // in the order of the history
	outages  []outage        // in the order of the history
	versions rollout.Versions
	nemesis  []int           // ops of the nemesis
	failed   []int           // clients' completions of the type fail
	named    map[string]role // nodes that the explanation has mentioned, with the role that it gave them
	recorded map[string]bool // names of the nodes' records
	aliases  []string        // ids that have a short name, in its order
}

// role is a change of a node's role. A crash changes it to none.
type role struct {
	histories.Role
	node string
	op   int
	seen bool // a probe found the role; the node took it at some time before
}

// outage is the time from a node's crash to its restart.
type outage struct {
	histories.Crash
	node           string
	crash, restart int   // restart is histories.Never if there is none
	again          bool  // the node crashed once more while it started
	relapses       []int // further unprompted crashes, each soon after a restart; restart is then the last one
}

// unprompted reports whether the process ended without a fault that ends processes.
func (o outage) unprompted() bool {
	return o.Kind != "" && o.Kind != diskfault.Repair && faultkind.Of(o.Kind).Name == ""
}

func newCluster(r Run) *cluster {
	h := r.History
	c := &cluster{Run: r, h: h, line: timeline.Of(h), versions: rollout.In(h), known: map[string]bool{}, recorded: map[string]bool{}, named: map[string]role{}}
	for _, crash := range c.line.Crashes {
		c.outages = append(c.outages, outage{Crash: decode[histories.Crash](h.Value(crash.From)), node: crash.Node, crash: crash.From, restart: crash.To})
		c.roles = append(c.roles, role{node: crash.Node, op: crash.From})
	}
	for i := range h.Len() {
		if h.Process(i).Nemesis() {
			c.nemesis = append(c.nemesis, i)
			continue
		}
		n := c.node(i)
		if n != "" {
			c.known[n] = true
		}
		switch f := h.F(i); {
		case h.Process(i).Client():
			if h.Type(i) == histories.Fail {
				c.failed = append(c.failed, i)
			}
		case n == "":
		case f == histories.RoleRecord || f == histories.SeenRoleRecord:
			c.roles = append(c.roles, role{decode[histories.Role](h.Value(i)), n, i, f == histories.SeenRoleRecord})
		default:
			c.recorded[f] = true
		}
	}
	slices.SortFunc(c.roles, func(a, b role) int { return a.op - b.op })
	return c
}

// decode returns as much of raw as fits T.
func decode[T any](raw json.RawMessage) (v T) {
	_ = json.Unmarshal(raw, &v) // an explanation leaves out what is malformed
	return v
}

// node returns the node that recorded op i or was asked by it, or "".
func (c *cluster) node(i int) string {
	if p := c.h.Process(i); !p.Client() && !p.Nemesis() && p != histories.World {
		return p.String()
	}
	return cmp.Or(c.h.Node(i), c.h.Node(c.begin(i)))
}

// begin returns the invocation of op i, or i if there is none.
func (c *cluster) begin(i int) int {
	if j := c.h.Pair(i); j >= 0 && j < i {
		return j
	}
	return i
}

// roleAt returns the role that node had at op i, since its last change.
func (c *cluster) roleAt(node string, i int) (last role) {
	for _, r := range c.roles {
		if r.op > i {
			break
		}
		if r.node == node && r.Role != last.Role {
			last = r
		}
	}
	return last
}

func (r role) leads() bool {
	return slices.Contains([]string{"leader", "primary", "master", "sequencer"}, r.Role.Role)
}

func (r role) String() string {
	if title := r.title(); title != "" && r.seen {
		return "last seen as " + title
	}
	return r.title()
}

// title returns the words for r, without saying that only a probe found it.
func (r role) title() string {
	name := clip(r.Role.Role, 50)
	switch {
	case r.seen:
		return name
	case name == "owner": // of some shards, perhaps not of the one in question
		return "shard server"
	case name == "configuration":
		return "configuration node"
	case r.Term > 0 && r.leads():
		return fmt.Sprintf("%s of term %d", name, r.Term)
	}
	return name
}

// mention returns the name of a node. It adds the service at the first mention, and the role if
// the reader does not know it yet.
func (c *cluster) mention(node string, r role) string {
	_, again := c.named[node]
	return c.introduce(node, r, !again)
}

// mentionVictim is like mention. If the nodes have several services, it always adds the service,
// since each fault of a list is read by itself.
func (c *cluster) mentionVictim(node string, r role) string {
	_, again := c.named[node]
	return c.introduce(node, r, !again || nodename.Services(c.Services).Several())
}

func (c *cluster) introduce(node string, r role, withService bool) string {
	var notes []string
	before := c.named[node]
	for i, service := range c.Services {
		if withService && service != node && node == fmt.Sprintf("n%d", i+1) {
			notes = appendSome(notes, clip(service, 40))
		}
	}
	if c.named[node] = r; r.title() == "" {
		c.named[node] = before
	}
	differs := func(o role) bool { return o.Role.Role != "" && o.Role.Role != r.Role.Role }
	if r.String() != before.String() && (r.leads() || slices.ContainsFunc(c.roles, differs)) {
		notes = appendSome(notes, r.String())
	}
	if len(notes) == 0 {
		return clip(node, 40)
	}
	return clip(node, 40) + " (" + strings.Join(notes, ", ") + ")"
}

// actor returns the node of op i in its role at that time.
func (c *cluster) actor(i int) string {
	n := c.node(i)
	if n == "" {
		return "the system"
	}
	r := c.roleAt(n, i)
	if asked := c.roleAt(n, c.begin(i)); asked.leads() && !r.leads() {
		r = role{Role: histories.Role{Role: asked.title() + " when asked"}, seen: asked.seen}
	}
	if was := c.named[n]; was.seen && r.seen && r.Role.Role == "" {
		r = role{Role: histories.Role{Role: "no longer seen as " + was.title()}}
	}
	return c.mention(n, r)
}

// special reports whether r is a leading role, or one that no other node ever had.
func (c *cluster) special(r role) bool {
	return r.leads() || !slices.ContainsFunc(c.roles, func(o role) bool { return o.Role.Role == r.Role.Role && o.node != r.node })
}

// leader returns a sentence about the first node that took the lead during the anomaly, or else
// the last one before it. It returns "" if that is no news.
func (s *scene) leader() string {
	var l role
	changed, current := false, map[string]histories.Role{}
	for _, r := range s.roles {
		if r.op > s.last || changed && l.op > s.first {
			break
		}
		if r.leads() && current[r.node] != r.Role && (r.Term > l.Term || r.Term == l.Term && r.node != l.node) {
			changed, l = changed || l.node != "" && r.node != l.node, r
		}
		current[r.node] = r.Role
	}
	told := s.named[l.node].String() == l.String() && slices.Contains(s.nodes, l.node) && s.rival(l) == "" && (!changed || l.op < s.first)
	if l.node == "" || s.traced || len(s.ops) == 0 || told || slices.ContainsFunc(s.ops, func(i int) bool { return s.timed() && s.node(i) == l.node && s.between(i, l.op) == 0 }) {
		return ""
	}
	if l.seen {
		return fmt.Sprintf("A probe found %s as %s %s", s.mention(l.node, role{}), l.Role.Role, s.at(l.op)) + s.rival(l)
	}
	return fmt.Sprintf("%s became %s %s", s.mention(l.node, role{}), l, s.at(l.op))
}

// rival returns a clause about a node of the anomaly that probes still saw as leading when they
// found the leader l, or "".
func (s *scene) rival(l role) string {
	for _, i := range s.ops {
		if r := s.roleAt(s.node(i), i); r.seen && r.leads() && r.node != l.node && r.op < l.op && l.op < i {
			return fmt.Sprintf(", while %s, found as %s %s, had not been seen to step down by %s", r.node, r.Role.Role, s.at(r.op), s.time(i))
		}
	}
	return ""
}
