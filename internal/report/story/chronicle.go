package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/record"
)

const eventsMax = 24 // events in a lead-up

// chronicle collects the events that led to an anomaly.
type chronicle struct {
	*scene
	events []event
}

// event is something that nodes did, in the ops from op to until.
type event struct {
	op, until int
	who       []string // a node for each time that it was done
	what      string
	vital     bool // it is part of the anomaly
	took      role // the role that the nodes took, if that is the event
	crash     bool // the nodes crashed
	restart   bool // the nodes restarted
}

// add notes what the node of op i did.
func (t *chronicle) add(i int, format string, args ...any) {
	t.addBy(t.node(i), i, fmt.Sprintf(format, args...))
}

func (t *chronicle) addBy(node string, i int, what string) {
	t.events = append(t.events, event{op: i, until: i, who: []string{cmp.Or(node, "the system")}, what: clip(what, 200), vital: t.proves(i)})
}

// latest returns the event that was noted last.
func (t *chronicle) latest() *event { return &t.events[len(t.events)-1] }

// addAnswers notes the clients' ops of the anomaly.
func (t *chronicle) addAnswers() {
	answer := t.answer
	if t.bySessions() {
		answer = t.sessionAnswer
	}
	for _, i := range t.ops {
		switch by := t.field(i, "by"); {
		case !t.h.Process(i).Client():
		case t.known[by] && by != t.node(i):
			t.addBy(by, i, answer(i)+" via "+t.node(i))
		default:
			t.add(i, "%s", answer(i))
		}
	}
}

// answer returns what a node did with a client's request in op i.
func (c *cluster) answer(i int) string {
	switch t := c.h.Type(i); {
	case t == histories.Invoke:
		return "was sent " + c.request(i)
	case t == histories.Fail:
		return "refused " + c.request(i) + c.quotedError(i)
	case t == histories.Info:
		return "left the outcome of " + c.request(i) + " unknown" + c.quotedError(i)
	case c.hasResult(i):
		return "answered " + c.request(i) + " with " + value(c.h.Value(i))
	}
	return "acknowledged " + c.request(i)
}

// start returns the op of the first event, or the anomaly's first if that is earlier.
func (t *chronicle) start() int {
	first := t.first
	for _, e := range t.events {
		first = min(first, e.op)
	}
	return first
}

// addLeaders notes the nodes that led at the first event, and all that took the lead since.
func (t *chronicle) addLeaders() {
	var leaders []role
	start, term := t.start(), role{}.Term
	for _, r := range t.roles {
		if r.op > t.last || !r.leads() || r.seen || len(leaders) > 0 && r.Term <= term {
			continue
		}
		if r.op < start {
			leaders = slices.DeleteFunc(leaders, func(l role) bool { return !t.involves(l.op) || t.roleAt(l.node, start) != l })
		}
		leaders, term = append(leaders, r), r.Term
	}
	for _, r := range leaders {
		t.add(r.op, "became %s", r)
		t.latest().took = r
	}
}

// addOutages notes the crashes and restarts since the first event, of the nodes that act or take
// part in the anomaly. Of a node's outages before the anomaly's first op, it notes the last.
func (t *chronicle) addOutages() {
	start, nodes := t.start(), slices.Clone(t.nodes)
	for _, e := range t.events {
		nodes = append(nodes, e.who...)
	}
	all := t.downtimes()
	for _, o := range all {
		if o.restart < start || t.crashed(o.node, o.restart, t.first) || !slices.Contains(nodes, o.node) {
			continue
		}
		t.add(o.crash, "%s%s", t.crash(o), t.company(o, all, nodes))
		t.latest().crash = true
		if t.back(o.restart) {
			t.add(o.restart, "restarted")
			t.latest().restart = true
		}
	}
}

// company returns a phrase about the other nodes that went down together with the node of o, or "". It leaves out the
// nodes that the chronicle tells. Without it, the outage of a proxy would hide that of the services behind it.
func (t *chronicle) company(o outage, all []outage, told []string) string {
	if !t.timed() || len(sorted(t.Services)) < 2 {
		return ""
	}
	var others []string
	for _, other := range all {
		near := max(t.between(o.crash, other.crash), t.between(other.crash, o.crash)) <= together
		if near && other.Kind == o.Kind && !slices.Contains(told, other.node) {
			others = append(others, other.node)
		}
	}
	if others == nil {
		return ""
	}
	return ", together with " + plural.Count(len(sorted(others)), "other node")
}

// crash returns what happened to a node in a crash, and to its disk if that is recorded.
func (c *cluster) crash(o outage) string {
	if next := o.crash + 1; next < c.h.Len() && c.record(next) == "lost-writes" {
		return fmt.Sprintf("lost power, and with it %s of %s unsynced disk writes", c.field(next, "lost"), c.field(next, "unsynced"))
	}
	return cmp.Or(crashVerbs[o.Kind], "crashed")
}

// crashed reports whether a node crashed between the ops i and j.
func (c *cluster) crashed(node string, i, j int) bool { return c.line.Lives.Next(node, i) < j }

// merged returns the events, with one for each series of equal ones.
func (t *chronicle) merged() (all []event) {
	for _, e := range t.events {
		if n := len(all) - 1; n >= 0 && all[n].what == e.what && !e.vital && !all[n].vital && t.roleAt(e.who[0], e.op) == t.roleAt(e.who[0], all[n].op) {
			all[n].who, all[n].until = append(all[n].who, e.who...), e.until
		} else {
			all = append(all, e)
		}
	}
	return all
}

// excerpt returns the first event, and those that are nearest to the anomaly's own.
func excerpt(all []event) []event {
	anchors := []int{len(all) - 1}
	for i, e := range all {
		if e.vital {
			anchors = append(anchors, i)
		}
	}
	keep := []int{0}
	for d := 0; len(keep) < eventsMax; d++ {
		for _, a := range anchors {
			if a >= d && len(keep) < eventsMax && !slices.Contains(keep, a-d) {
				keep = append(keep, a-d)
			}
		}
	}
	var kept []event
	for _, i := range slices.Sorted(slices.Values(keep)) {
		kept = append(kept, all[i])
	}
	return kept
}

// sentence returns one sentence with the events in the order of time, followed by the remarks that
// are not empty. It returns nil for fewer than two events.
func (t *chronicle) sentence(about string, remarks ...string) []Sentence {
	if len(t.events) == 0 {
		return nil
	}
	t.addOutages()
	slices.SortStableFunc(t.events, func(a, b event) int { return cmp.Compare(a.op, b.op) })
	all := t.merged()
	if len(all) < 2 {
		return nil
	}
	if len(all) > eventsMax {
		about, all = fmt.Sprintf("%s (%d of %d events)", about, eventsMax, len(all)), excerpt(all)
	}
	var steps []Step
	for _, e := range all {
		steps = append(steps, Step{Time: t.time(e.op), Text: t.who(e) + " " + t.what(e), Vital: e.vital, Crash: e.crash || e.restart})
	}
	for _, r := range remarks {
		if r != "" {
			steps = append(steps, Step{Text: r})
		}
	}
	return []Sentence{{Text: strings.TrimSpace("Step by step "+strings.TrimSpace(about)) + ":", Steps: steps, Timeline: true}}
}

func (t *chronicle) who(e event) string {
	if e.took != (role{}) {
		t.named[e.who[0]] = e.took
		return list(sorted(e.who))
	}
	if t.precedesRole(e) {
		return list(sorted(e.who))
	}
	return t.names(sorted(e.who), e.op)
}

// precedesRole reports whether the roles of the nodes are about to change at e, so that they are not worth naming.
func (t *chronicle) precedesRole(e event) bool {
	switch t.recordAt(e.op).(type) {
	case record.ChainSnapshot:
		return true
	case record.RaftVote, record.RaftVoted:
		return t.recorded["leader"]
	}
	campaigns := t.record(e.op) == histories.RoleRecord && t.field(e.op, "role") == "candidate"
	return e.restart || campaigns && t.recorded["leader"]
}

func (t *chronicle) what(e event) string {
	what, nodes := e.what, len(sorted(e.who))
	if rest, ok := strings.CutPrefix(what, "was "); ok && nodes > 1 {
		what = "were " + rest
	}
	if len(e.who) > nodes {
		what += fmt.Sprintf(" (%d times)", len(e.who))
	}
	if t.time(e.op) != t.time(e.until) {
		what += ", the last " + t.at(e.until)
	}
	return what
}
