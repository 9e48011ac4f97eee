package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/report/cast"
)

const (
	spaceTimeRowsMax = 90 // rows for the ops and their own messages
	spaceTimeRows    = 28 // other messages are added while the diagram has at most these rows
	spaceTimeSpare   = 8  // rows that other messages get in a longer diagram
	spaceTimeNodes   = 9
	momentMax        = 5 * time.Millisecond // events further apart get rows of their own, so that a delay shows
)

// A moment is a row of a space-time diagram: an op of the history, or events of the trace.
type moment struct {
	op     int   // the op, or the first op after the events
	events []int // nil for an op
	text   string
	class  string
}

// spaceTime draws the nodes as vertical lines, with the messages, syncs and crashes that bear on the
// anomaly. It returns the zero drawing if the trace does not reach back to the anomaly.
func (s subject) spaceTime(events []trace.Event) drawing {
	last := lastOp(slices.MaxFunc(s.calls, func(a, b histories.Span) int { return lastOp(a) - lastOp(b) }))
	if len(events) == 0 || len(events) == trace.EventsMax && events[0].Ops > s.calls[0].Begin {
		return drawing{}
	}
	ops := s.opMoments(last)
	chosen := selection{subject: s, events: events, last: last, ops: ops, moments: ops}
	own := chosen.fill()
	lacksOwn := len(own) > 0 && !slices.Contains(chosen.bursts, own[0]) // as after a broadcast to too many nodes
	if len(chosen.bursts) == 0 || lacksOwn {
		return drawing{}
	}
	caption := "Each node is a line, and time runs down. " + messagesCaption(chosen.moments, events, own) +
		" A dashed message has not arrived, and a cross marks its loss. An empty square is a write, and a filled one a sync."
	d := s.drawMoments(chosen.moments, events, caption)
	others := s.unshown(chosen.moments, events, last)
	d.Unshown, d.UnshownCount = others[max(0, len(others)-unshownMax):], len(others)
	return d
}

// opMoments returns the ops that the diagram always has: those of the anomaly, of its faults, and the last elections.
func (s subject) opMoments(last int) []moment {
	h, byOp := s.h, map[int]moment{}
	for i, leaders := last, 0; i >= 0 && leaders < 3; i-- {
		if h.F(i) != histories.RoleRecord || h.Process(i).Client() {
			continue
		}
		if name, label := roleLabel(histories.RoleRecord, h.Value(i)); roleColour(name) == 0 {
			byOp[i], leaders = moment{op: i, text: Plain(s.node(i), 60) + " becomes " + strings.Replace(strings.TrimSpace(label), " ", " of term ", 1)}, leaders+1
		}
	}
	faults := timeline.Of(h).Faults
	for _, f := range s.Faults {
		class := fmt.Sprint("fault k", kindColour(f.Kind))
		verified, curing := s.toldTimes(f, faults)
		byOp[f.From] = moment{op: f.From, text: s.faultName(f.From, verified) + plain(f.Effect), class: class}
		if h.F(f.From) != histories.CrashRecord && f.To <= last && f.To != f.From && f.Kind != "maintenance" {
			byOp[f.To] = moment{op: f.To, text: s.faultName(f.From, "") + "the fault is over" + curing, class: "soft"}
		}
		for _, node := range f.Nodes {
			if end := s.resumes(node, f); h.F(f.From) == histories.CrashRecord && end <= last {
				byOp[end] = moment{op: end, text: Plain(node, 60) + " restarts", class: "soft"}
			}
		}
	}
	calls, culprit := s.nearCulprit(intervalsMax)
	for i, c := range calls {
		named := s.name(c) + ": " + s.content(c)
		end := moment{op: lastOp(c), text: s.actor(c) + " answers " + named, class: "strong"}
		if !h.Process(c.Begin).Client() {
			end.text = s.party(c) + " records " + named
		} else if c.Outcome != histories.OK {
			end.text = s.party(c) + ", " + named
		}
		if i == culprit {
			end.class = "culprit"
		}
		asked := histories.Span{Begin: c.Begin, End: histories.Never}
		byOp[c.Begin] = moment{op: c.Begin, text: fmt.Sprintf("%s sends %s to %s: %s", s.client(c), s.name(c), Plain(s.node(c.Begin), 60), callText(h, asked, s.words))}
		byOp[end.op] = end
	}
	return slices.SortedFunc(maps.Values(byOp), func(a, b moment) int { return a.op - b.op })
}

// toldTimes returns remarks on the times that the explanation gives for f, where they differ from those of its rows.
// The rows include the time to inject and to cure the fault, since it may act then.
func (s subject) toldTimes(f cast.Fault, all timeline.Faults) (verified, curing string) {
	i := slices.IndexFunc(all, func(iv timeline.Fault) bool { return iv.Inject == f.From })
	if i < 0 || !all[i].Verified || f.Kind == "maintenance" {
		return "", ""
	}
	if op := all[i].InForce; op >= 0 && s.label(op) != s.label(f.From) {
		verified = " (verified at " + s.label(op) + ")"
	}
	if op := all[i].Cure; op >= 0 && f.To != histories.Never && s.label(op) != s.label(f.To) {
		curing = " (healing began at " + s.label(op) + ")"
	}
	return verified, curing
}

// resumes returns the op at which a victim of f runs again, or histories.Never. Nodes that crash together may
// restart apart.
func (s subject) resumes(node string, f cast.Fault) int {
	if s.h.F(f.From) != histories.CrashRecord {
		return f.To
	}
	for _, c := range timeline.Of(s.h).Crashes {
		if c.Node == node && c.From >= f.From {
			return min(c.To, f.To)
		}
	}
	return f.To
}

// faultName returns a prefix with the id of the fault that op i injects or enacts and a remark, or "".
func (s subject) faultName(i int, remark string) string {
	named, _ := histories.Decode[struct{ ID, Fault string }](s.h.At(i))
	if id := cmp.Or(named.ID, named.Fault); id != "" {
		return Plain(id, 40) + remark + ": "
	}
	return ""
}

// withBursts returns the moments of ops together with those of the bursts, in the order of time. Successive
// events share a moment if one sentence can tell them.
func withBursts(ops []moment, events []trace.Event, bursts []*burst, last int) (all []moment) {
	owner := map[int]*burst{}
	for _, b := range bursts {
		for _, i := range slices.Concat(b.own, b.ends) {
			if events[i].Ops <= last {
				owner[i] = b
			}
		}
	}
	for _, i := range slices.Sorted(maps.Keys(owner)) {
		e := events[i]
		for ; len(ops) > 0 && ops[0].op < e.Ops; ops = ops[1:] {
			all = append(all, ops[0])
		}
		if n := len(all) - 1; n >= 0 && all[n].events != nil {
			j := all[n].events[len(all[n].events)-1]
			before := events[j]
			alike := owner[j] == owner[i] && before.Kind == e.Kind && before.Fault == e.Fault && before.Why == e.Why
			arrivesAtOnce := owner[j] == owner[i] && before.Kind == trace.Send && len(owner[i].own) == 1
			syncsAtOnce := before.Kind == trace.Write && e.Kind == trace.Sync && before.Node == e.Node && j+1 == i
			soon := e.Time.Duration()-events[all[n].events[0]].Time.Duration() < momentMax
			duplicate := e.Message > 0 && slices.ContainsFunc(all[n].events, func(j int) bool { return events[j].Message == e.Message && events[j].Kind != trace.Send })
			if (alike || arrivesAtOnce || syncsAtOnce) && soon && !duplicate {
				all[n].events = append(all[n].events, i)
				continue
			}
		}
		all = append(all, moment{op: e.Ops, events: []int{i}})
	}
	return append(all, ops...)
}

// nodesOf returns the nodes that the moments have. It adds a node that lacks the anomaly's write, which may have no event.
func (s subject) nodesOf(moments []moment, events []trace.Event) []string {
	lacking, _ := fact.Lacking.In(s.Facts)
	nodes := []string{lacking}
	for _, m := range moments {
		if m.events == nil {
			nodes = append(nodes, s.node(m.op))
		}
		for _, i := range m.events {
			nodes = append(nodes, events[i].Node, events[i].To)
		}
	}
	return slices.DeleteFunc(slices.Compact(slices.SortedFunc(slices.Values(nodes), natural)), func(n string) bool { return n == "" })
}

// eventsText returns the sentence about the events of a moment. sent has the Send of each message.
func eventsText(all []trace.Event, sent map[int]trace.Event) string {
	first, last, message := all[0], all[len(all)-1], sent[all[0].Message]
	var receivers []string
	for _, e := range all {
		if receivers = append(receivers, e.To); sent[e.Message].Text != message.Text {
			message.Text = messageType(message) // the receivers get different contents
		}
	}
	to := strings.Join(slices.Compact(slices.SortedFunc(slices.Values(receivers), natural)), ", ")
	switch {
	case first.Kind == trace.Write && last.Kind == trace.Sync:
		return first.Node + " writes and syncs"
	case first.Kind == trace.Write:
		return first.Node + " writes, not yet synced"
	case first.Kind == trace.Sync:
		return first.Node + " syncs"
	case last.Kind == trace.Drop && last.Fault != "":
		return fmt.Sprintf("%s drops %s from %s to %s", last.Fault, messageType(message), first.Node, to)
	case last.Kind == trace.Drop:
		return fmt.Sprintf("%s from %s to %s is dropped: %s", messageType(message), first.Node, to, last.Why)
	case first.Kind == trace.Send:
		return fmt.Sprintf("%s → %s: %s", first.Node, to, message.Text)
	}
	return fmt.Sprintf("%s from %s reaches %s", messageType(message), first.Node, to)
}

func (s subject) drawMoments(moments []moment, events []trace.Event, caption string) drawing {
	const top, row, left = 32.0, 19.0, 134.0
	nodes := s.nodesOf(moments, events)
	step := min(90, 330/float64(max(len(nodes)-1, 1)))
	x := func(node string) float64 { return left + step*float64(slices.Index(nodes, node)) }
	textAt, height := left+step*float64(len(nodes)-1)+30, top+row*float64(len(moments))
	// y returns the height of the first moment that is not before the op.
	y := func(op int) float64 {
		i := slices.IndexFunc(moments, func(m moment) bool { return m.op > op || m.op == op && m.events == nil })
		if i < 0 {
			return height - row/2
		}
		return top + row*float64(i)
	}
	var c canvas
	for _, node := range nodes {
		c.text(x(node), 8, "strong middle", fit(s.services.Label(plain(node)), step))
		c.line(x(node), 18, x(node), height, "axis")
	}
	for i, f := range s.Faults {
		class, extent := fmt.Sprint("fault k", kindColour(f.Kind)), max(y(f.To)-y(f.From), 6)
		c.box(78+8*float64(i), y(f.From), 5, extent, class)
		for _, node := range f.Nodes {
			if stops := s.h.F(f.From) == histories.CrashRecord || f.Kind == "pause"; stops && slices.Contains(nodes, node) {
				c.box(x(node)-4, y(f.From), 8, max(y(s.resumes(node, f))-y(f.From), 6), class)
			}
		}
	}
	sent, sentAt, ended := map[int]trace.Event{}, map[int]float64{}, map[int]bool{}
	shownTime := ""
	for i, m := range moments {
		at, when := top+row*float64(i), ""
		var these []trace.Event
		for _, j := range m.events {
			e := events[j]
			these, when = append(these, e), secondsTo(e.Time, s.digits)
			switch e.Kind {
			case trace.Send:
				sent[e.Message], sentAt[e.Message] = e, at
			case trace.Deliver:
				c.arrow(x(e.Node), sentAt[e.Message], x(e.To), at, "message")
				ended[e.Message] = true
			case trace.Drop:
				end := x(e.To) + 16*float64(cmp.Compare(x(e.Node), x(e.To)))
				c.line(x(e.Node), sentAt[e.Message], end, at, "message dropped")
				c.shape(`<path class="cross" d="M%.0f %.0fl10 10m0 -10l-10 10"/>`, end-5, at-5)
				ended[e.Message] = true
			default:
				c.box(x(e.Node)-5, at-5, 10, 10, "disk "+map[bool]string{true: "synced"}[e.Kind == trace.Sync])
			}
		}
		if these != nil {
			m.text, m.class = plain(eventsText(these, sent)), "soft"
		} else if when = s.label(m.op); s.node(m.op) != "" && !strings.HasPrefix(m.class, "fault") {
			c.dot(x(s.node(m.op)), at, "call ok "+m.class)
		}
		if when != shownTime && s.timed {
			c.text(0, at, "soft", when)
		}
		shownTime = when
		c.text(textAt, at, m.class, fit(m.text, drawingWidth-textAt))
	}
	for _, number := range slices.Sorted(maps.Keys(sent)) {
		if e := sent[number]; !ended[number] {
			c.line(x(e.Node), sentAt[number], x(e.Node)+0.7*(x(e.To)-x(e.Node)), sentAt[number]+row/2, "message dropped")
		}
	}
	return c.done("space-time", height, caption)
}
