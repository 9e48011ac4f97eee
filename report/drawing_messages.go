package report

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/histories/trace"
)

// readTrace returns the trace in a run's directory, up to its first line that is no event. Most runs have none.
func readTrace(dir string) (events []trace.Event) {
	if dir == "" {
		return nil
	}
	f, err := store.Dir(dir).Open(trace.FileName)
	if err != nil {
		return nil
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan() && len(events) < trace.EventsMax; {
		var e trace.Event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			break
		}
		events = append(events, e)
	}
	return events
}

// A burst is a write, or the messages of one type that a node sends at once. It has indices of
// events: those of the node, and those that end it, which are the sync, deliveries and drops.
type burst struct{ own, ends []int }

// messageType returns the name of the type of the message that e sends.
func messageType(e trace.Event) string {
	name, _, _ := strings.Cut(e.Text, " ")
	return name
}

// burstsOf groups the events of a trace.
func (s subject) burstsOf(events []trace.Event) (all []*burst) {
	ofMessage, unsynced := map[int]*burst{}, map[string][]*burst{}
	crashes := timeline.Of(s.h).Crashes
	for i, e := range events {
		for ; len(crashes) > 0 && crashes[0].From < e.Ops; crashes = crashes[1:] {
			if crashes[0].Kind == "power" { // no later sync covers these writes
				delete(unsynced, crashes[0].Node)
			}
		}
		if e.Kind == trace.Sync && unsynced[e.Node] != nil {
			for _, b := range unsynced[e.Node] {
				b.ends = append(b.ends, i)
			}
			delete(unsynced, e.Node)
			continue
		}
		if e.Kind == trace.Deliver || e.Kind == trace.Drop {
			if b := ofMessage[e.Message]; b != nil {
				b.ends = append(b.ends, i)
			}
			continue
		}
		joins := false
		if len(all) > 0 {
			last := all[len(all)-1]
			first := events[last.own[0]]
			sameStep := first.Kind == e.Kind && first.Node == e.Node && first.Time == e.Time && first.Ops == e.Ops
			again := e.Kind == trace.Send && slices.ContainsFunc(last.own, func(j int) bool { return events[j].To == e.To })
			joins = sameStep && messageType(first) == messageType(e) && !again && (e.Kind == trace.Send || last.ends == nil)
		}
		if !joins {
			all = append(all, new(burst))
		}
		b := all[len(all)-1]
		b.own, ofMessage[e.Message] = append(b.own, i), b
		if e.Kind == trace.Write && !joins {
			unsynced[e.Node] = append(unsynced[e.Node], b)
		}
	}
	return all
}

// unshownMax is the number of messages in the list below a space-time diagram.
const unshownMax = 500

// unshown returns a line for each message before the op last that the moments lack.
func (s subject) unshown(moments []moment, events []trace.Event, last int) (lines []string) {
	drawn, fates := drawnMessages(moments, events), map[int]string{}
	for _, e := range events {
		switch {
		case e.Ops > last || fates[e.Message] != "":
		case e.Kind == trace.Deliver:
			fates[e.Message] = "arrived at " + secondsTo(e.Time, s.digits)
		case e.Kind == trace.Drop && e.Fault != "":
			fates[e.Message] = "dropped by " + e.Fault
		case e.Kind == trace.Drop:
			fates[e.Message] = "dropped: " + e.Why
		}
	}
	for _, e := range events {
		if e.Kind == trace.Send && e.Ops <= last && !drawn[e.Message] {
			lines = append(lines, Plain(fmt.Sprintf("%s  %s → %s: %s (%s)", secondsTo(e.Time, s.digits), e.Node, e.To, e.Text, cmp.Or(fates[e.Message], "not arrived")), pageValue))
		}
	}
	return lines
}

// drawnMessages returns the numbers of the messages that the moments send.
func drawnMessages(moments []moment, events []trace.Event) map[int]bool {
	drawn := map[int]bool{}
	for _, m := range moments {
		for _, i := range m.events {
			if events[i].Kind == trace.Send {
				drawn[events[i].Message] = true
			}
		}
	}
	return drawn
}

// messagesCaption returns the sentences that say which messages the moments have. own are the bursts of the anomaly's calls.
func messagesCaption(moments []moment, events []trace.Event, own []*burst) string {
	drawn := drawnMessages(moments, events)
	wanted, shown := 0, 0
	for _, b := range own {
		for _, i := range b.own {
			if events[i].Kind != trace.Send {
				continue
			}
			wanted++
			if drawn[events[i].Message] {
				shown++
			}
		}
	}
	const relation = " that the trace links to these ops, as a cause or an effect"
	text := "The diagram has every message" + relation
	switch {
	case wanted == 0:
		return "The trace links no message to these ops. The diagram has " + plural(len(drawn), "other message") + "."
	case shown < wanted:
		text = "The diagram has room for only " + number(shown) + " of the " + plural(wanted, "message") + relation
	}
	if others := len(drawn) - shown; others > 0 {
		text += ". It also has " + plural(others, "other message")
	}
	return text + "."
}
