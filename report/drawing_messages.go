package report

import (
	"bufio"
	"encoding/json"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/trace"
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
	op := 0
	for i, e := range events {
		for ; op < min(e.Ops, s.h.Len()); op++ {
			if s.h.F(op) != histories.CrashRecord {
				continue
			}
			if crash, _ := histories.Decode[histories.Crash](s.h.At(op)); crash.Kind == "power" { // no later sync covers these writes
				delete(unsynced, s.node(op))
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

// byRelevance returns the bursts that precede the op last, the most relevant first.
func (s subject) byRelevance(events []trace.Event, last int) (ranked []*burst) {
	all := slices.DeleteFunc(s.burstsOf(events), func(b *burst) bool { return events[b.own[0]].Ops > last })
	// pick ranks some bursts that have a matching event: the first head of them, and the last tail.
	pick := func(head, tail int, match func(trace.Event) bool) {
		matching := slices.DeleteFunc(slices.Clone(all), func(b *burst) bool {
			return !slices.ContainsFunc(slices.Concat(b.own, b.ends), func(i int) bool { return events[i].Ops <= last && match(events[i]) })
		})
		for i, b := range matching {
			if (i < head || i >= len(matching)-tail) && !slices.Contains(ranked, b) {
				ranked = append(ranked, b)
			}
		}
	}
	// at reports whether e is a step of the node.
	at := func(node string, e trace.Event) bool {
		return e.Kind == trace.Deliver && e.To == node || e.Kind != trace.Deliver && e.Kind != trace.Drop && e.Node == node
	}
	calls, _ := s.nearCulprit(intervalsMax)
	during := func(head, tail int) {
		for _, c := range slices.Backward(calls) {
			node := s.node(c.Begin)
			if c.Begin == c.End { // a record follows from the message before it
				pick(0, tail, func(e trace.Event) bool { return e.Kind == trace.Deliver && e.To == node && e.Ops <= c.Begin })
			} else {
				pick(head, tail, func(e trace.Event) bool { return at(node, e) && c.Begin < e.Ops && e.Ops <= lastOp(c) })
			}
		}
	}
	var faults []string
	for _, e := range events {
		if e.Kind == trace.Drop && !slices.Contains(faults, e.Fault) && len(faults) < intervalsMax {
			faults = append(faults, e.Fault)
		}
	}
	during(1, 1)
	for _, fault := range faults {
		involved := func(e trace.Event) bool { return slices.Contains(s.Nodes, e.Node) || slices.Contains(s.Nodes, e.To) }
		pick(0, 1, func(e trace.Event) bool { return e.Kind == trace.Drop && e.Fault == fault && involved(e) })
	}
	for _, f := range s.Faults {
		if s.h.F(f.From) == histories.CrashRecord {
			for _, node := range f.Nodes {
				pick(0, 2, func(e trace.Event) bool {
					return (e.Kind == trace.Write || e.Kind == trace.Sync) && e.Node == node && e.Ops <= f.From
				})
			}
		}
	}
	during(3, 3)
	if len(all) <= spaceTimeRows { // a short run has room for all that follows the first request
		first := 0
		for first < last && !s.h.Process(first).Client() {
			first++
		}
		pick(len(all), 0, func(e trace.Event) bool { return e.Ops > first })
	}
	return ranked
}
