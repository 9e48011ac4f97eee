package report

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

const (
	spansMax   = 50_000 // roles and outages in the explorer, and its faults
	rowsMax    = 400    // rows for nodes, and for clients
	ownRowsMax = 12     // clients of a file that each get a row
)

// A faultBar is a fault in the explorer.
type faultBar struct {
	ID       string `json:"id"`
	Kind     int    `json:"kind"`
	Op       int    `json:"op"`
	Inject   int64  `json:"inject"`
	From     int64  `json:"from"`
	To       int64  `json:"to"`
	Verified bool   `json:"verified"`
	Victims  string `json:"victims"`
}

// A stateSpan is a period in which a node was down or had a role.
type stateSpan struct {
	Node   int    `json:"node"`
	From   int64  `json:"from"`
	To     int64  `json:"to"`
	Text   string `json:"text"`
	Colour int    `json:"colour"` // of the role; -1: the node is down
}

// rowMap assigns the nodes and the clients of a run to rows of the explorer.
type rowMap struct {
	nodes   []string
	clients []int                     // the numbers of the rows that have clients, sorted
	first   map[int]histories.Process // the first client of each row
	row     map[histories.Process]int // number of the row of each client
}

// assignRows assigns rows to the nodes and clients of h. The nodes in also get a row even if h does not
// mention them. threads is the number of clients that run at the same time; a client's successors after
// unknown outcomes share its row. If threads is 0, many clients share a row if their operations do not overlap.
func assignRows(h histories.History, also []string, threads int) rowMap {
	c := rowMap{row: map[histories.Process]int{}, first: map[int]histories.Process{}}
	nodes := map[string]bool{}
	for _, n := range also {
		nodes[n] = true
	}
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
		} else if len(order) <= ownRowsMax {
			row = len(c.row)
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
		if _, taken := c.first[row]; !taken {
			c.first[row] = p
		}
	}
	c.clients = slices.Sorted(maps.Keys(c.first))
	return c
}

// names returns the names of the nodes for display.
func (c rowMap) names(services nodename.Services) []string {
	names := []string{}
	for _, n := range c.nodes {
		names = append(names, services.Label(Plain(n, 60)))
	}
	return names
}

// clientNames returns the name of the first client of each row.
func (c rowMap) clientNames() []string {
	names := []string{}
	for _, row := range c.clients {
		names = append(names, Plain(c.first[row].String(), 30))
	}
	return names
}

// addFaults adds a row for each kind of fault, and the faults that were in force.
func (x *explorer) addFaults(c clock, fs []fault) {
	rows := map[string]int{}
	for i, k := range faultCounts(fs) {
		rows[k.Kind], x.Kinds = i, append(x.Kinds, faultKind{k.Kind, k.Colour})
	}
	x.Faults = []faultBar{}
	x.lanesCut = len(fs) > spansMax
	for _, f := range fs[:min(len(fs), spansMax)] {
		if f.Effective {
			x.Faults = append(x.Faults, faultBar{f.ID, rows[f.Kind], f.Op, c.at(f.Op), c.at(f.fromOp), c.at(f.toOp), f.Verified, f.Victims})
		}
	}
}

// addStates adds the roles and the outages of the nodes.
func (x *explorer) addStates(c clock, rows rowMap) {
	h, line := c.h, timeline.Of(c.h)
	x.Spans = []stateSpan{}
	open := map[int]int{} // index of the span of each node that has not ended
	for i := range h.Len() {
		if len(x.Spans) == spansMax {
			for _, last := range open {
				x.Spans[last].To = max(min(c.at(i), x.Spans[last].To), x.Spans[last].From)
			}
			x.lanesCut = true
			return
		}
		f := h.F(i)
		changes := f == histories.CrashRecord || f == histories.RoleRecord || f == histories.SeenRoleRecord
		if !changes || h.Process(i).Client() || h.Type(i) != histories.Info && h.Type(i) != histories.OK {
			continue
		}
		next := stateSpan{Node: slices.Index(rows.nodes, h.Process(i).String()), From: c.at(i), To: x.End, Colour: -1}
		crash, down := line.CrashAt(h.Process(i).String(), i)
		if next.Node < 0 || f == histories.SeenRoleRecord && down {
			continue
		}
		if last, isOpen := open[next.Node]; isOpen {
			x.Spans[last].To = max(min(next.From, x.Spans[last].To), x.Spans[last].From)
			delete(open, next.Node)
		}
		if f == histories.CrashRecord {
			if next.Text = "down " + Plain(crash.Kind, 40); crash.To != histories.Never {
				next.To = max(c.at(crash.To), next.From)
			}
		} else {
			name, label := roleLabel(f, h.Value(i))
			next.Text, next.Colour = label, roleColour(name)
		}
		if next.Text != "" {
			open[next.Node], x.Spans = len(x.Spans), append(x.Spans, next)
		}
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
	return v.Role, strings.TrimSuffix(plain(clip(v.Role, 40))+" "+value(v.Term, 40), " 0")
}
