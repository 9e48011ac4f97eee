package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/histories/secret"
)

const (
	faultsMax  = 1_000   // faults in the page's table
	recordsMax = 20_000  // records of nodes in the explorer, besides those of anomalies
	logsReach  = 1 << 20 // bytes of all logs in the explorer, before the anomaly and again after it
)

// explorer is the data that the scripts in ui draw. ui/types.d.ts describes its fields.
type explorer struct {
	End       int64         `json:"end"`
	Origin    int64         `json:"origin"`
	Timed     bool          `json:"timed"`
	Kinds     []faultKind   `json:"kinds"`
	Nodes     []string      `json:"nodes"`
	Clients   []string      `json:"clients"`
	Rows      []int         `json:"rows"`
	Faults    []faultBar    `json:"faults"`
	Spans     []stateSpan   `json:"spans"`
	Anomalies []anomalyMark `json:"anomalies"`
	Count     int           `json:"count"`
	Events    string        `json:"events"`

	// For the page's note on what the explorer lacks:
	records, recordsShown        int
	lanesCut, logsCut, logsTimed bool
	keysCut                      int // number of transactions whose keys are left out
}

type faultKind struct {
	Name   string `json:"name"`
	Colour int    `json:"colour"`
}

type anomalyMark struct {
	Kind string `json:"kind"`
	Ops  []int  `json:"ops"`
}

// A clock converts the ops of a history to times of the explorer.
type clock struct {
	h      histories.History
	origin int64 // the earliest time, if that is negative or late, as a time of day is; µs
	timed  bool  // false: the history has no times, and each op takes a millisecond
}

func clockOf(h histories.History) clock {
	c := clock{h: h, timed: h.Len() > 0 && time.Duration(h.Time(h.Len()-1)) >= 10*time.Microsecond}
	for i := range h.Len() {
		if t := micros(h.Time(i)); i == 0 || t < c.origin {
			c.origin = t
		}
	}
	if c.origin > 0 && c.origin < time.Hour.Microseconds() {
		c.origin = 0
	}
	return c
}

func micros(t histories.Time) int64 { return int64(t) / int64(time.Microsecond) }

// at returns the time of op i.
func (c clock) at(i int) int64 {
	if !c.timed {
		return int64(i) * 1000
	}
	return micros(c.h.Time(i)) - c.origin
}

// explore returns the explorer of a run. It has all calls. Of records and lines of logs, it has those
// nearest to the first anomaly, or else to the end.
func explore(in Input, calls []histories.Span, fs []fault, anomalies []checker.Anomaly, secrets *secret.Set) *explorer {
	h, c := in.History, clockOf(in.History)
	rows := assignRows(h, in.containers(), in.Manifest.Clients)
	x := &explorer{Timed: c.timed, Nodes: rows.names(in.services()), Clients: rows.clientNames(), Kinds: []faultKind{}, Rows: []int{}, Anomalies: []anomalyMark{}}
	if c.timed {
		x.Origin = c.origin
	}
	for i := range h.Len() {
		x.End = max(x.End, c.at(i))
	}
	focus, cited := h.Len()-1, map[int]bool{}
	for _, a := range slices.Backward(anomalies) {
		mark := anomalyMark{Kind: Plain(a.Kind, 60), Ops: []int{}}
		for _, call := range callsOf(h, a) {
			mark.Ops, cited[call.Begin] = append(mark.Ops, citedOp(a, call)), true
		}
		if x.Anomalies = slices.Insert(x.Anomalies, 0, mark); len(mark.Ops) > 0 {
			focus = slices.Max(mark.Ops)
		}
	}
	x.addFaults(c, fs)
	x.addStates(c, rows)

	others := slices.Concat(x.otherOps(c, focus, cited), x.logLines(in.Dir, c, focus, secrets))
	slices.SortStableFunc(others, func(a, b event) int { return cmp.Compare(a.time, b.time) })
	byTime := func(a, b histories.Span) int { return cmp.Compare(c.at(a.Begin), c.at(b.Begin)) }
	if !slices.IsSortedFunc(calls, byTime) {
		calls = slices.SortedStableFunc(slices.Values(calls), byTime)
	}
	all := newColumns(valueSize(len(calls)))
	add := func(e event, row int) {
		if all.add(e); len(x.Rows) < len(all.process.numbers) {
			x.Rows = append(x.Rows, row)
		}
	}
	for _, call := range calls {
		e := callEvent(c, call)
		for ; len(others) > 0 && (others[0].time < e.time || others[0].time == e.time && others[0].op < e.op); others = others[1:] {
			add(others[0], -1)
		}
		row, _ := slices.BinarySearch(rows.clients, rows.row[h.Process(call.Begin)])
		add(e, row)
	}
	for _, e := range others {
		add(e, -1)
	}
	x.Count, x.Events = all.count, all.packed()
	x.keysCut = all.keysCut
	return x
}

// valueSize returns the largest size of a value in the explorer, for a history with that many calls.
// It falls from pageValue to 40 bytes at half a million calls.
func valueSize(calls int) int { return min(max(20_000_000/max(calls, 1), 40), pageValue) }

func callEvent(c clock, call histories.Span) event {
	h, i := c.h, call.Begin
	e := event{
		time: c.at(i), op: i, end: i, kind: eventOpen, final: h.Final(i),
		process: h.Process(i).String(), node: h.Node(i), f: h.F(i), key: h.Key(i), value: h.Value(i),
	}
	if j := call.End; j != histories.Never {
		e.took, e.end, e.kind = max(0, c.at(j)-e.time), j, eventOK+int(call.Outcome-histories.OK)
		e.node, e.result, e.err = cmp.Or(e.node, h.Node(j)), h.Value(j), h.Error(j)
	}
	e.keys = transactionKeys(e.value, e.result)
	return e
}

// otherOps returns the events of the ops that are not of clients: the cited ones, and those nearest to focus.
func (x *explorer) otherOps(c clock, focus int, cited map[int]bool) (events []event) {
	h := c.h
	var ops []int
	for i := range h.Len() {
		if !h.Process(i).Client() {
			ops = append(ops, i)
		}
	}
	middle, _ := slices.BinarySearch(ops, focus)
	first := max(0, min(middle-recordsMax*3/4, len(ops)-recordsMax))
	words := faultWords(h)
	for n, i := range ops {
		if near := first <= n && n < first+recordsMax; !near && !cited[i] {
			continue
		}
		p := h.Process(i)
		e := event{time: c.at(i), op: i, end: i, kind: eventRecord, process: p.String(), f: h.F(i), key: h.Key(i), value: h.Value(i), err: h.Error(i)}
		if p.Nemesis() {
			e.kind, e.f = eventNemesis, e.f+" "+h.Type(i).String()
			if words[i] != "" {
				e.value = []byte(words[i])
			}
			if words[i] != "" && isUnverified(h, i) {
				e.result = h.Value(i) // the evidence says why
			}
		} else if p != histories.World {
			e.node = e.process
		}
		events = append(events, e)
	}
	x.records, x.recordsShown = len(ops), len(events)
	return events
}

// isUnverified reports whether op i completes an injection or a cure that its evidence does not verify.
func isUnverified(h histories.History, i int) bool {
	return h.Type(i) != histories.Invoke && !histories.Verified(h.Value(i))
}

// logLines returns the events of the lines of the nodes' logs around the op focus.
func (x *explorer) logLines(dir string, c clock, focus int, secrets *secret.Set) (events []event) {
	if dir == "" || !c.timed {
		return nil
	}
	nodes, _ := store.Dir(dir).Nodes() // readLogs reports an error
	for _, node := range nodes {
		lines, whole := runlog.Around(store.Dir(dir), node, c.h.Time(focus), logsReach/int64(len(nodes)))
		x.logsCut, x.logsTimed = x.logsCut || !whole, x.logsTimed || len(lines) > 0
		for _, line := range lines {
			at := min(max(0, micros(line.Time)-c.origin), x.End) // a node logs before the run, and after it
			events = append(events, event{time: at, op: -1, end: -1, kind: eventLog, node: node, value: []byte(secrets.Log(string(ansi.Strip([]byte(line.Text)))))})
		}
	}
	return events
}

// omissions returns sentences about the events that the explorer lacks. hasLogs is set if nodes have logs.
func (x *explorer) omissions(hasLogs bool) (notes []string) {
	if x.recordsShown < x.records {
		notes = append(notes, "The run has "+number(x.records)+" records. The explorer keeps the "+number(x.recordsShown)+" nearest to the first anomaly, or to the end.")
	}
	if x.keysCut > 0 {
		notes = append(notes, "A search by key does not find the last "+plural(x.keysCut, "transaction")+".")
	}
	if x.lanesCut {
		notes = append(notes, "The lanes of faults and nodes end early, after "+number(spansMax)+" entries.")
	}
	if x.logsCut {
		notes = append(notes, "The logs are long. The explorer keeps the lines nearest to the first anomaly, or to the end.")
	} else if hasLogs && !x.logsTimed {
		notes = append(notes, "The lines of this run's logs have no recorded times, so they are only listed below.")
	}
	return notes
}
