package report

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/trace"
)

// A selection is the bursts that a space-time diagram has so far.
type selection struct {
	subject
	events  []trace.Event
	last    int      // the op at which the diagram ends
	ops     []moment // those that the diagram always has
	bursts  []*burst
	moments []moment // of ops and bursts
}

// add adds bursts if the diagram then has at most that many rows, and not too many nodes. It reports whether they fit.
func (d *selection) add(rows int, bursts ...*burst) bool {
	more := slices.Clone(d.bursts)
	for _, b := range bursts {
		if !slices.Contains(more, b) {
			more = append(more, b)
		}
		if len(more) > 4*rows { // they cannot fit, and comparing thousands would take long
			return false
		}
	}
	moments := withBursts(d.ops, d.events, more, d.last)
	if len(moments) > rows || len(d.nodesOf(moments, d.events)) > spaceTimeNodes {
		return false
	}
	d.bursts, d.moments = more, moments
	return true
}

// fill adds the bursts of the anomaly's calls, and then others that bear on it. It returns the former, even if some
// did not fit.
func (d *selection) fill() (own []*burst) {
	all := slices.DeleteFunc(d.burstsOf(d.events), func(b *burst) bool { return d.events[b.own[0]].Ops > d.last })
	own = d.ownBursts(all, d.events, d.last)
	for _, b := range own {
		if !d.add(spaceTimeRowsMax, b) {
			break
		}
	}
	// The trace does not link a timer to its cause, so a call may have further messages while it is open.
	calls, _ := d.nearCulprit(intervalsMax)
	for _, c := range slices.Backward(calls) {
		d.add(spaceTimeRowsMax, slices.DeleteFunc(slices.Clone(all), func(b *burst) bool {
			ops := d.events[b.own[0]].Ops
			return ops <= c.Begin || ops > lastOp(c)
		})...)
	}
	rows := max(spaceTimeRows, len(d.moments)+spaceTimeSpare)
	for _, b := range d.byRelevance(all) {
		d.add(rows, b)
	}
	return own
}

// showsDrop reports whether the diagram has a dropped message.
func (d *selection) showsDrop() bool {
	isDrop := func(i int) bool { return d.events[i].Kind == trace.Drop }
	return slices.ContainsFunc(d.moments, func(m moment) bool { return slices.ContainsFunc(m.events, isDrop) })
}

// byRelevance returns those of the bursts that bear on the anomaly, the most relevant first.
// They include the last message that each fault dropped at a node involved, and the last writes before a crash.
func (d *selection) byRelevance(all []*burst) (ranked []*burst) {
	s, events, last := d.subject, d.events, d.last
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
	if d.showsDrop() { // crosses on unrelated messages, such as heartbeats, would distract from it
		faults = nil
	}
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
