package report

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

const (
	drawnMax  = 20_000 // maximum number of calls in the timeline
	nearMax   = 8_000  // maximum number of calls that are selected because they are near anomalies
	nearby    = 150    // ops this close to an op of an anomaly count as near
	marksMax  = 10_000 // maximum number of records of one kind in the timeline
	faultsMax = 1_000  // maximum number of faults in the page
	rowsMax   = 400    // maximum number of rows for nodes, and for clients
	cellValue = 100    // maximum size of a value in the timeline, in bytes
)

// timeline is the data that page.js draws. To save space, calls are stored in columns,
// times are in microseconds, and names are replaced by indices.
type timeline struct {
	End   int64       `json:"end"`
	Rows  []string    `json:"rows"`  // names of the rows: kinds of faults, then nodes, then clients
	Kinds int         `json:"kinds"` // number of rows for faults
	Nodes int         `json:"nodes"` // number of rows for nodes
	F     []string    `json:"f"`
	Calls callColumns `json:"calls"`
	Fault []faultBar  `json:"faults"`
	Spans []stateSpan `json:"spans"`
	Marks []mark      `json:"marks"`
}

type callColumns struct {
	Start  []int64  `json:"t"` // difference to the start of the previous call
	Took   []int64  `json:"d"` // latency; -1: the call never completed
	Row    []int    `json:"r"`
	Type   []int    `json:"y"` // outcome: 0 ok, 1 fail, 2 info
	F      []int    `json:"f"`
	Begin  []int32  `json:"i"`
	End    []int32  `json:"j"`
	Proc   []any    `json:"p"` // a number, or a string for a name or a number too large for JavaScript
	Node   []int    `json:"n"` // row of the node; -1: none
	Key    []string `json:"k"`
	Value  []string `json:"v"`
	Result []string `json:"w"`
	Error  []string `json:"e"`
}

// A faultBar is a fault in the timeline, on the row of its kind. Its times are those of the
// type fault, in microseconds.
type faultBar struct {
	Row      int    `json:"r"`
	ID       string `json:"id"`
	Inject   int64  `json:"a"`
	From     int64  `json:"b"`
	To       int64  `json:"c"`
	Over     int64  `json:"d"`
	Verified bool   `json:"ok"`
	In       bool   `json:"in"` // the fault was in force, as far as is known
	Text     string `json:"s"`
}

// A stateSpan is a period in which a node was down or had a role.
type stateSpan struct {
	Row  int    `json:"r"`
	From int64  `json:"b"`
	To   int64  `json:"c"`
	Kind string `json:"k"` // down or role
	Text string `json:"s"`
	Role int    `json:"n"` // number of the role within the run, which determines the colour
}

// A mark is a crash, a restart or a panic of a node.
type mark struct {
	Row  int    `json:"r"`
	At   int64  `json:"t"`
	Kind string `json:"k"` // crash, restart or panic
	Text string `json:"s"`
}

func micros(t histories.Time) int64 { return int64(t) / int64(time.Microsecond) }

// rowMap assigns the faults, nodes and clients of a run to rows of the timeline.
type rowMap struct {
	kinds   []string // kinds of faults, one for each row
	nodes   []string
	clients int                       // number of rows for clients
	row     map[histories.Process]int // row of each client, from 0
}

// assignRows assigns rows to the faults, nodes and clients of h. threads is the number of
// clients that run at the same time; a client's successors after unknown outcomes share its
// row. If threads is 0, clients share a row if their operations do not overlap.
func assignRows(h histories.History, fs []fault, threads int) rowMap {
	c := rowMap{row: map[histories.Process]int{}}
	for _, k := range faultCounts(fs) {
		c.kinds = append(c.kinds, k.Kind)
	}
	nodes := map[string]bool{}
	type life struct{ first, last int }
	lives := map[histories.Process]*life{}
	var order []histories.Process
	for i := range h.Len() {
		p := h.Process(i)
		if n := h.Node(i); n != "" {
			nodes[n] = true
		}
		switch {
		case p.Client():
			if lives[p] == nil {
				lives[p] = &life{i, i}
				order = append(order, p)
			}
			lives[p].last = i
			if j := h.Pair(i); h.Type(i) == histories.Invoke && j < 0 {
				lives[p].last = h.Len()
			}
		case !p.Nemesis() && p != histories.World:
			nodes[p.String()] = true
		}
	}
	for n := range nodes {
		c.nodes = append(c.nodes, n)
	}
	slices.SortFunc(c.nodes, natural)
	c.nodes = c.nodes[:min(len(c.nodes), rowsMax)]
	var busyUntil []int
	for _, p := range order {
		row := 0
		if threads > 0 {
			row = int(p) % threads
		} else {
			for row < len(busyUntil) && busyUntil[row] >= lives[p].first {
				row++
			}
			switch {
			case row < len(busyUntil):
			case row < rowsMax:
				busyUntil = append(busyUntil, 0)
			default: // more clients at the same time than rows
				row = int(p) % rowsMax
			}
			busyUntil[row] = max(busyUntil[row], lives[p].last)
		}
		row %= rowsMax
		c.row[p] = row
		c.clients = max(c.clients, row+1)
	}
	return c
}

func (c rowMap) kindRow(kind string) int { return slices.Index(c.kinds, kind) }

// nodeRow returns the row of the node n, or -1.
func (c rowMap) nodeRow(n string) int {
	if i := slices.Index(c.nodes, n); i >= 0 {
		return len(c.kinds) + i
	}
	return -1
}

func (c rowMap) clientRow(p histories.Process) int { return len(c.kinds) + len(c.nodes) + c.row[p] }

func (c rowMap) rows() []string {
	rows := append([]string{}, c.kinds...)
	for _, n := range c.nodes {
		rows = append(rows, plain(clip(n, 40)))
	}
	for i := range c.clients {
		rows = append(rows, number(i))
	}
	return rows
}

// draw returns the timeline of h. It contains the calls in drawn, which sample selects.
func draw(h histories.History, drawn []histories.Span, fs []fault, threads int) timeline {
	c := assignRows(h, fs, threads)
	t := timeline{Rows: c.rows(), Kinds: len(c.kinds), Nodes: len(c.nodes), F: []string{}, Fault: []faultBar{}, Spans: []stateSpan{}, Marks: []mark{}}
	if n := h.Len(); n > 0 {
		t.End = micros(h.Time(n - 1))
	}
	for _, f := range fs {
		text := f.Victims
		if f.Params != "" {
			text += " " + clip(f.Params, 200)
		}
		t.Fault = append(t.Fault, faultBar{c.kindRow(f.Kind), f.ID, micros(f.Inject), micros(f.From), micros(f.To), micros(f.Over), f.Verified, f.Effective, text})
	}
	t.addRecords(h, c)
	t.addCalls(h, c, drawn)
	return t
}

func (t *timeline) addCalls(h histories.History, c rowMap, drawn []histories.Span) {
	names := map[string]int{}
	nodes := map[string]int{"": -1}
	for i, n := range c.nodes {
		nodes[n] = len(c.kinds) + i
	}
	cs := &t.Calls
	*cs = callColumns{[]int64{}, []int64{}, []int{}, []int{}, []int{}, []int32{}, []int32{}, []any{}, []int{}, []string{}, []string{}, []string{}, []string{}}
	var before int64
	for _, one := range drawn {
		i, j := one.Begin, one.End
		f, ok := names[h.F(i)]
		if !ok {
			f = len(t.F)
			names[h.F(i)] = f
			t.F = append(t.F, plain(clip(h.F(i), 40)))
		}
		node, ok := nodes[h.Node(i)]
		if !ok {
			node = -1
		}
		start := micros(h.Time(i))
		took, end, result, err := int64(-1), int32(-1), "", ""
		if d, ok := latency(h, one); ok {
			took, end, result, err = d.Microseconds(), int32(j), value(h.Value(j), cellValue), plain(clip(h.Error(j), cellValue))
		}
		cs.Start, before = append(cs.Start, start-before), start
		cs.Took = append(cs.Took, took)
		cs.Row = append(cs.Row, c.clientRow(h.Process(i)))
		cs.Type = append(cs.Type, int(one.Outcome-histories.OK))
		cs.F = append(cs.F, f)
		cs.Begin, cs.End = append(cs.Begin, int32(i)), append(cs.End, end)
		if p := h.Process(i); p.HasName() {
			cs.Proc = append(cs.Proc, Plain(p.String(), 60))
		} else {
			cs.Proc = append(cs.Proc, int32(p))
		}
		cs.Node = append(cs.Node, node)
		cs.Key = append(cs.Key, value(h.Key(i), cellValue))
		cs.Value = append(cs.Value, value(h.Value(i), cellValue))
		cs.Result = append(cs.Result, result)
		cs.Error = append(cs.Error, err)
	}
}

// addRecords adds crashes, restarts, panics and roles of the nodes.
func (t *timeline) addRecords(h histories.History, c rowMap) {
	down, role := map[int]int{}, map[int]int{} // index in t.Spans of the open span of each row
	roles := map[string]int{}
	marks := map[string]int{}
	end := func(open map[int]int, row int, at int64) {
		if i, ok := open[row]; ok {
			t.Spans[i].To = at
			delete(open, row)
		}
	}
	for i := range h.Len() {
		p := h.Process(i)
		f := h.F(i)
		if p.Client() || h.Type(i) != histories.Info && h.Type(i) != histories.OK {
			continue
		}
		switch f {
		case histories.CrashRecord, histories.RestartRecord, histories.PanicRecord, histories.RoleRecord, histories.SeenRoleRecord:
		default:
			continue
		}
		row := c.nodeRow(p.String())
		if row < 0 {
			continue
		}
		if marks[f]++; marks[f] > marksMax {
			continue
		}
		at, text := micros(h.Time(i)), value(h.Value(i), 200)
		switch f {
		case histories.CrashRecord:
			end(role, row, at)
			end(down, row, at)
			down[row] = len(t.Spans)
			var v histories.Crash
			if json.Unmarshal(h.Value(i), &v) == nil && v.Kind != "" {
				text = plain(clip(v.Kind, 40))
			}
			t.Spans = append(t.Spans, stateSpan{row, at, t.End, "down", text, 0})
		case histories.RestartRecord:
			end(down, row, at)
		case histories.RoleRecord, histories.SeenRoleRecord:
			end(role, row, at)
			if name, label := roleLabel(f, h.Value(i)); label != "" {
				if _, ok := roles[name]; !ok {
					roles[name] = len(roles)
				}
				role[row] = len(t.Spans)
				t.Spans = append(t.Spans, stateSpan{row, at, t.End, "role", label, roles[name]})
			}
			continue
		}
		t.Marks = append(t.Marks, mark{row, at, f, text})
	}
}

// roleLabel returns the role in a record, and its label. The label is "" if a probe found no role.
func roleLabel(record string, raw json.RawMessage) (name, label string) {
	var v struct {
		Role string          `json:"role"`
		Term json.RawMessage `json:"term"`
	}
	_ = json.Unmarshal(raw, &v) // a malformed role is shown as JSON
	switch seen := record == histories.SeenRoleRecord; {
	case seen && v.Role == "":
		return "", ""
	case seen:
		return v.Role, "seen as " + plain(clip(v.Role, 40))
	case v.Role == "":
		return "", value(raw, 200)
	}
	return v.Role, plain(clip(v.Role, 40)) + " " + value(v.Term, 40)
}

// sample selects at most drawnMax calls for the timeline: those of anomalies, those near
// them, and an even selection of the rest.
func sample(h histories.History, cs []histories.Span, anomalies []checker.Anomaly) []histories.Span {
	if len(cs) <= drawnMax {
		return cs
	}
	at := make([]int32, h.Len()) // index of the call for each op, or -1
	for i := range at {
		at[i] = -1
	}
	for i, c := range cs {
		at[c.Begin] = int32(i)
		if c.End != histories.Never {
			at[c.End] = int32(i)
		}
	}
	chosen := make([]bool, len(cs))
	n := 0
	choose := func(op, limit int) {
		if op >= 0 && op < len(at) && at[op] >= 0 && !chosen[at[op]] && n < limit {
			chosen[at[op]] = true
			n++
		}
	}
	eachOp := func(do func(op int)) {
		for _, a := range anomalies {
			for _, op := range a.Ops {
				do(op)
			}
		}
	}
	eachOp(func(op int) { choose(op, nearMax) })
	for d := 1; d <= nearby && n < nearMax; d++ {
		eachOp(func(op int) {
			choose(op-d, nearMax)
			choose(op+d, nearMax)
		})
	}
	rest, room := len(cs)-n, drawnMax-n
	var drawn []histories.Span
	for i, seen := 0, 0; i < len(cs); i++ {
		if chosen[i] {
			drawn = append(drawn, cs[i])
			continue
		}
		// Take room of the rest, evenly spaced.
		if (seen+1)*room/rest > seen*room/rest {
			drawn = append(drawn, cs[i])
		}
		seen++
	}
	return drawn
}
