package story

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

const eventsMax = 12 // events in a lead-up

// timeline collects the events that led to an anomaly.
type timeline struct {
	*scene
	events []event
}

// event is something that nodes did, in the ops from op to until.
type event struct {
	op, until int
	who       []string // a node for each time that it was done
	what      string
	vital     bool // it is part of the anomaly
}

// add notes what the node of op i did.
func (t *timeline) add(i int, format string, args ...any) {
	t.addBy(t.node(i), i, fmt.Sprintf(format, args...))
}

func (t *timeline) addBy(node string, i int, what string) {
	t.events = append(t.events, event{i, i, []string{cmp.Or(node, "the system")}, clip(what, 200), t.proves(i)})
}

// addAnswers notes the clients' ops of the anomaly.
func (t *timeline) addAnswers() {
	for _, i := range t.ops {
		switch by := t.field(i, "by"); {
		case !t.h.Process(i).Client():
		case t.known[by] && by != t.node(i):
			t.addBy(by, i, t.answer(i)+" via "+t.node(i))
		default:
			t.add(i, "%s", t.answer(i))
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
	case c.reads(i) || !c.acknowledges(i) && !null(c.h.Value(i)) && !bytes.Equal(c.h.Value(i), c.h.Value(c.begin(i))):
		return "answered " + c.request(i) + " with " + value(c.h.Value(i))
	}
	return "acknowledged " + c.request(i)
}

// start returns the op of the first event, or the anomaly's first if that is earlier.
func (t *timeline) start() int {
	first := t.first
	for _, e := range t.events {
		first = min(first, e.op)
	}
	return first
}

// addLeaders notes the nodes that led at the first event, and all that took the lead since.
func (t *timeline) addLeaders() {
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
	}
}

// addRestarts notes the restarts of nodes that had acted before, or take part in the anomaly.
func (t *timeline) addRestarts() {
	acted := map[string]int{}
	for _, e := range slices.Backward(t.events) {
		acted[e.who[0]] = e.op
	}
	for _, o := range t.downtimes() {
		if slices.ContainsFunc(t.events, func(e event) bool { return e.op == o.restart }) {
			continue
		}
		if first, ok := acted[o.node]; t.back(o.restart) && (ok && first < o.crash || t.involves(o.crash) && t.events[0].op < o.crash) {
			t.add(o.restart, "restarted")
		}
	}
}

func (t *timeline) sort() {
	slices.SortStableFunc(t.events, func(a, b event) int { return cmp.Compare(a.op, b.op) })
}

// merged returns the events, with one for each series of equal ones.
func (t *timeline) merged() (all []event) {
	for _, e := range t.events {
		if n := len(all) - 1; n >= 0 && all[n].what == e.what && !e.vital && !all[n].vital {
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

// sentence returns the events in the order of time, followed by the remarks. It returns "" for
// fewer than two events.
func (t *timeline) sentence(about string, remarks ...string) string {
	if len(t.events) == 0 {
		return ""
	}
	t.sort()
	t.addRestarts()
	t.sort()
	all := t.merged()
	if len(all) < 2 {
		return ""
	}
	if len(all) > eventsMax {
		about, all = fmt.Sprintf("%s (%d of %d events)", about, eventsMax, len(all)), excerpt(all)
	}
	return strings.TrimSpace("Step by step "+strings.TrimSpace(about)) + ": " + strings.Join(append(t.clauses(all), remarks...), "; ")
}

// object matches a verb and the request that it is about.
var object = regexp.MustCompile(`^(?:sent|delivered|stored|logged|applied|acknowledged) (“[^”]*”)`)

// clauses returns a clause for each series of events of the same nodes in the same role.
func (t *timeline) clauses(events []event) (all []string) {
	var last event
	for _, e := range events {
		what := e.what
		if m, before := object.FindStringSubmatch(what), object.FindStringSubmatch(last.what); m != nil && before != nil && m[1] == before[1] {
			what = strings.Replace(what, m[1], "it", 1)
		}
		same := slices.Equal(sorted(e.who), sorted(last.who))
		if same && e.what == last.what {
			what += " again"
		}
		if who := t.who(e); same && !strings.Contains(who, "(") {
			all[len(all)-1] += ", then " + what + " " + t.when(e)
		} else {
			all = append(all, who+" "+what+" "+t.when(e))
		}
		last = e
	}
	return all
}

func (t *timeline) who(e event) string {
	if role, ok := strings.CutPrefix(e.what, "became "); ok {
		t.named[e.who[0]] = role
		return list(sorted(e.who))
	}
	if e.what == "restarted" || strings.HasPrefix(e.what, "joined ") || strings.Contains(e.what, "vote") && t.recorded["leader"] { // roles are about to change
		return list(sorted(e.who))
	}
	return t.names(sorted(e.who), e.op)
}

func (t *timeline) when(e event) string {
	when := t.at(e.op)
	if t.time(e.op) != t.time(e.until) {
		when = "between " + t.time(e.op) + " and " + t.time(e.until)
	}
	if len(e.who) > len(sorted(e.who)) {
		return fmt.Sprintf("%d times %s", len(e.who), when)
	}
	return when
}
