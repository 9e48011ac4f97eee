package broadcast

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// A told is an op of a history with records of nodes and operations of clients.
type told struct {
	histories.Op
	fields
	node  string
	begin int   // index of the invocation, for the completion of a client's operation
	list  []int // result of a read
}

// fields are those of a record, or of an acknowledgement.
type fields struct {
	ID    string `json:"id"`
	Seq   *int   `json:"seq"`
	Shown *int   `json:"value"`
	Len   int    `json:"len"`
}

// recordedRun returns a run of total order broadcast with two nodes. It has up to two mistakes.
func recordedRun(r *rand.Rand) []histories.Op {
	var ops []histories.Op
	add := func(p histories.Process, t histories.Type, f, value, node string) {
		ops = append(ops, histories.Op{Process: p, Type: t, F: f, Value: checkertest.Raw("%s", value), Node: node})
	}
	shows, clients := r.IntN(4) > 0, histories.Process(0)
	value := func(v int) string {
		if shows {
			return fmt.Sprintf(`,"value":%d`, v)
		}
		return ""
	}
	nodes, delivered, waits := []string{"n1", "n2"}, []int{0, 0}, map[int]histories.Process{}
	var order []int // values of the messages, in the order of their numbers
	for range 10 + r.IntN(40) {
		k := r.IntN(2)
		n := nodes[k]
		record := func(f, format string, args ...any) {
			add(histories.Named(n), histories.Info, f, fmt.Sprintf(format, args...), "")
		}
		switch r.IntN(8) {
		case 0, 1:
			clients++
			v := int(clients)
			waits[v] = clients
			add(clients, histories.Invoke, "broadcast", fmt.Sprint(v), n)
			record("bcast", `{"id":"m%d"%s}`, v, value(v))
			order = append(order, v)
		case 2, 3, 4, 5:
			if delivered[k] == len(order) {
				continue
			}
			v := order[delivered[k]]
			record("deliver", `{"id":"m%d","seq":%d%s}`, v, delivered[k], value(v))
			delivered[k]++
			at := slices.IndexFunc(ops, func(op histories.Op) bool { return op.Process == waits[v] && op.F == "broadcast" })
			if ops[at].Node == n {
				add(waits[v], histories.OK, "broadcast", fmt.Sprint(v), n)
				ops[len(ops)-1].Ext = map[string]json.RawMessage{"id": checkertest.Raw(`"m%d"`, v)}
			}
		case 6:
			clients++
			list, _ := json.Marshal(append([]int{}, order[:delivered[k]]...))
			add(clients, histories.Invoke, "read", "null", n)
			add(clients, histories.OK, "read", string(list), n)
		case 7:
			record("crash", `{}`)
			record("restart", `{}`)
			record("held", `{"len":%d}`, delivered[k])
		}
	}
	for range r.IntN(3) {
		ops = mistake(r, ops)
	}
	return ops
}

// mistake makes a node forget, repeat or confuse something in one op.
func mistake(r *rand.Rand, ops []histories.Op) []histories.Op {
	if len(ops) == 0 {
		return ops
	}
	i := r.IntN(len(ops))
	op := &ops[i]
	switch list := []int{}; {
	case op.F == "read" && op.Type == histories.OK:
		if json.Unmarshal(op.Value, &list); len(list) == 0 {
			return ops
		}
		switch k := r.IntN(len(list)); r.IntN(3) {
		case 0:
			list = list[:k]
		case 1:
			list = slices.Delete(list, k, k+1)
		case 2:
			list = append(list, list[k])
		}
		op.Value, _ = json.Marshal(list)
	case op.F == "broadcast" && op.Type == histories.OK:
		if r.IntN(2) == 0 {
			op.Ext = map[string]json.RawMessage{"id": checkertest.Raw(`"m%d"`, 1+r.IntN(5))}
			return ops
		}
		for ; ops[i-1].Process != ops[i].Process; i-- { // an early acknowledgement
			ops[i-1], ops[i] = ops[i], ops[i-1]
		}
	case op.F == "deliver" || op.F == "bcast":
		switch r.IntN(4) {
		case 0:
			return slices.Delete(ops, i, i+1)
		case 1:
			return slices.Insert(ops, i+r.IntN(len(ops)-i), *op)
		case 2:
			op.Value = checkertest.Raw("%s", checkertest.SwapNumber(r, string(op.Value), "seq"))
		case 3:
			op.Value = checkertest.Raw("%s", checkertest.SwapNumber(r, string(op.Value), "value"))
		}
	}
	return ops
}

// A plainRun defines what records and answers contradict, as simply as possible.
type plainRun []told

func newPlainRun(t *testing.T, h histories.History) (p plainRun) {
	for i, op := range h.All() {
		o := told{Op: op, node: op.Process.String(), begin: i}
		raw := []byte(op.Value)
		if op.Process.Client() {
			o.node, raw = op.Node, op.Ext["id"]
			if raw != nil {
				raw = checkertest.Raw(`{"id":%s}`, raw)
			}
			if b := h.Pair(i); b >= 0 && op.Type == histories.OK {
				o.begin = b
			}
			if op.F == "read" && op.Type == histories.OK {
				if err := json.Unmarshal(op.Value, &o.list); err != nil {
					t.Fatal(err)
				}
			}
		}
		if len(raw) > 0 {
			if err := json.Unmarshal(raw, &o.fields); err != nil {
				t.Fatal(err)
			}
		}
		p = append(p, o)
	}
	return p
}

// log returns the first delivery of each message by a node before op i, as indices of ops.
func (p plainRun) log(node string, i int) (log []int) {
	for k, op := range p[:i] {
		if op.F == "deliver" && op.node == node && !slices.ContainsFunc(log, func(l int) bool { return p[l].ID == op.ID }) {
			log = append(log, k)
		}
	}
	return log
}

// value returns the value of a message that a client broadcast, or 0 if no record shows it.
func (p plainRun) value(id string) int {
	for _, op := range p {
		if (op.F == "deliver" || op.F == "bcast") && op.ID == id && op.Shown != nil {
			for _, sent := range p {
				if sent.F == "broadcast" && string(sent.Value) == fmt.Sprint(*op.Shown) {
					return *op.Shown
				}
			}
			return 0
		}
	}
	return 0
}

func (p plainRun) crashed(node string, from, to int) bool {
	return slices.ContainsFunc(p[from:to], func(op told) bool { return op.F == "crash" && op.node == node })
}

// kinds returns the anomalies that compare records with other records and with answers.
func (p plainRun) kinds(acks bool) map[string]bool {
	found := map[string]bool{}
	delivers := slices.ContainsFunc(p, func(op told) bool { return op.F == "deliver" })
	for i, op := range p {
		switch {
		case op.F == "bcast" || op.F == "deliver":
			p.record(found, i)
		case op.F == "held" && op.Len < len(p.log(op.node, i)):
			found["durability-lost"] = true
		case op.F == "broadcast" && op.Type == histories.OK && delivers:
			again := slices.ContainsFunc(p[:i], func(o told) bool { return o.F == "broadcast" && o.Type == histories.OK && o.ID == op.ID })
			found["id-reused"] = found["id-reused"] || again
			has := slices.ContainsFunc(p.log(op.node, i), func(l int) bool { return p[l].ID == op.ID })
			records := slices.ContainsFunc(p, func(o told) bool { return !o.Process.Client() && o.node == op.node })
			found["early-ack"] = found["early-ack"] || acks && records && !again && !has
		case op.F == "read" && op.Type == histories.OK:
			p.read(found, i, acks)
		}
	}
	for _, node := range []string{"n1", "n2"} {
		log := p.log(node, len(p))
		for k, l := range log {
			found["applied-twice"] = found["applied-twice"] || slices.ContainsFunc(log[:k], func(o int) bool {
				return p.value(p[o].ID) != 0 && p.value(p[o].ID) == p.value(p[l].ID)
			})
		}
	}
	return found
}

// issued reports whether the deliver record i proves the number of its message: a node other than
// the sender delivered it.
func (p plainRun) issued(i int) bool {
	return p[i].Shown != nil && !p.own(i, i)
}

// own reports whether the node of deliver record i is known by op end to have sent the message.
func (p plainRun) own(i, end int) bool {
	sent := slices.IndexFunc(p[:end], func(o told) bool { return o.F == "bcast" && o.ID == p[i].ID })
	return sent >= 0 && p[sent].node == p[i].node
}

// record sets the anomalies of a record bcast or deliver.
func (p plainRun) record(found map[string]bool, i int) {
	op := p[i]
	for k, before := range p[:i] {
		if before.F != "bcast" && before.F != "deliver" {
			continue
		}
		if before.ID == op.ID && before.Shown != nil && op.Shown != nil && *before.Shown != *op.Shown {
			found["id-reused"] = true
		}
		if op.F != "deliver" || before.F != "deliver" {
			continue
		}
		if p.issued(i) && p.issued(k) && *before.Seq == *op.Seq && before.ID != op.ID {
			found["id-reused"] = true
		}
	}
	log := p.log(op.node, i)
	if op.F != "deliver" || len(log) == 0 {
		return
	}
	for _, l := range log {
		found["applied-twice"] = found["applied-twice"] || p[l].ID == op.ID && *p[l].Seq != *op.Seq
	}
	if last := log[len(log)-1]; *op.Seq <= *p[last].Seq && p.crashed(op.node, last, i) && !p.own(last, i) {
		found["durability-lost"] = true
	}
}

// read sets the anomalies of the read that ended with op i.
func (p plainRun) read(found map[string]bool, i int, acks bool) {
	op := p[i]
	delivered := func(v, end int) bool {
		return slices.ContainsFunc(p.log(op.node, end), func(l int) bool { return p.value(p[l].ID) == v })
	}
	// A node without any record has no log to compare its reads with.
	member := slices.ContainsFunc(p, func(o told) bool { return !o.Process.Client() && o.node == op.node })
	for k, v := range op.list {
		recorded := slices.ContainsFunc(p, func(o told) bool { return o.ID != "" && !o.Process.Client() && p.value(o.ID) == v })
		delivers := slices.ContainsFunc(p, func(o told) bool { return o.F == "deliver" })
		found["dirty-read"] = found["dirty-read"] || member && delivers && recorded && !delivered(v, i)
		found["applied-twice"] = found["applied-twice"] || slices.Contains(op.list[:k], v)
	}
	missing, later := -1, false
	for _, l := range p.log(op.node, op.begin) {
		v := p.value(p[l].ID)
		has := slices.Contains(op.list, v)
		later = later || has && missing >= 0
		if v != 0 && !has && missing < 0 {
			missing = l
		}
	}
	switch {
	case missing < 0:
	case p.crashed(op.node, missing, op.begin):
		found["durability-lost"] = true
	case later:
		found["lost"] = true
	default:
		found["stale-read"] = true
	}
	for _, o := range p[:op.begin] {
		if acks && o.F == "broadcast" && o.Type == histories.OK && o.node == op.node && !slices.Contains(op.list, valueOf(o.Value)) {
			found["lost"] = true
		}
	}
}

func valueOf(raw json.RawMessage) (n int) {
	if json.Unmarshal(raw, &n) != nil {
		panic(string(raw))
	}
	return n
}

func TestRecordsAndAnswersAgreeWithDefinition(t *testing.T) {
	seen := map[string]int{}
	kinds := []string{"applied-twice", "id-reused", "early-ack", "dirty-read", "durability-lost", "lost", "stale-read"}
	checkertest.Sample(t, 20000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, recordedRun(r))
		acks := r.IntN(2) == 0
		res := Check(Options{Order: "total", Acks: acks}).Check(t.Context(), h)
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		got, want := checkertest.Kinds(res), newPlainRun(t, h).kinds(acks)
		for _, kind := range kinds {
			seen[fmt.Sprint(kind, " ", want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("found %v, but %s is %v by definition: %v%s", got, kind, want[kind], res.Anomalies, checkertest.Show(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range kinds {
		if seen[kind+" true"] < checkertest.Due(200) {
			t.Errorf("%s was found %d times", kind, seen[kind+" true"])
		}
	}
}

// A node without records may only lack the instrumentation, so its reads prove no dirty read.
func TestReadAtNodeWithoutRecordsIsListedAsUnchecked(t *testing.T) {
	for node, uncompared := range map[string]bool{"n1": false, "n2": true} {
		h := checkertest.ReadJSON(t, `{"process":0,"type":"invoke","f":"broadcast","value":7,"node":"n1"}
{"process":"n1","type":"info","f":"bcast","value":{"id":"m","value":7}}
{"process":"n1","type":"info","f":"deliver","value":{"id":"m","value":7}}
{"process":0,"type":"ok","f":"broadcast","value":7,"node":"n1"}
{"process":1,"type":"ok","f":"read","value":[7],"node":"`+node+`"}`)
		r := Check(Options{}).Check(t.Context(), h)
		if len(r.Anomalies) > 0 || slices.Contains(r.Unchecked, uncomparedReads) != uncompared {
			t.Errorf("read at %s: anomalies %v, unchecked %q", node, r.Anomalies, r.Unchecked)
		}
	}
}
