package raft

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// plainTrust defines a second time, as simply as possible, the anomalies by which the checker
// compares what nodes say with what they have shown. It reads the history from its beginning
// for every question. Nodes do not crash, and have no snapshots but the first.
type plainTrust []plainOp

type plainOp struct {
	who, f    string
	Term, Idx int
	For, Op   string
	Does      json.RawMessage
	Members   []string
	client    bool
	op        histories.Op
	begin     int // for an answer: the op by which its request began
}

func newPlainTrust(ops []histories.Op) (p plainTrust) {
	for i, op := range ops {
		v := plainOp{who: op.Process.String(), f: op.F, client: op.Process.Client(), op: op, begin: i}
		value := []byte(op.Value)
		if v.client {
			v.Idx = -1
			value, _ = json.Marshal(op.Ext)
			for k, o := range ops[:i] {
				if o.Process == op.Process {
					v.begin = k
				}
			}
		}
		if err := json.Unmarshal(value, &v); err != nil {
			panic(err)
		}
		p = append(p, v)
	}
	return p
}

// log returns the log of a node before op i. Entries without a record have the term 0.
func (p plainTrust) log(who string, i int) (log []plainEntry) {
	for _, op := range p[:i] {
		switch {
		case op.client || op.who != who:
		case op.f == "truncate":
			log = log[:min(len(log), op.Idx)]
		case op.f == "append":
			log = slices.Clip(log[:min(len(log), op.Idx-1)])
			for len(log) < op.Idx-1 {
				log = append(log, plainEntry{})
			}
			log = append(log, plainEntry{op.Term, op.Op})
		}
	}
	return log
}

// term returns the greatest term in which a node acted before op i.
func (p plainTrust) term(who string, i int) (term int) {
	for _, op := range p[:i] {
		if !op.client && op.who == who {
			term = max(term, op.Term)
		}
	}
	return term
}

// leads returns the term in which a node leads before op i, or 0.
func (p plainTrust) leads(who string, i int) (term int) {
	for _, op := range p[:i] {
		switch {
		case op.client || op.who != who || op.f == "append":
		case op.f == "leader":
			term = op.Term
		case op.Term > term:
			term = 0
		}
	}
	return term
}

// applied returns the record by which an entry was applied first, before op i, or -1.
func (p plainTrust) applied(idx, i int) int {
	return slices.IndexFunc(p[:i], func(op plainOp) bool { return op.f == "apply" && op.Idx == idx })
}

func (p plainTrust) position(who string, i int) (position int) {
	for _, op := range p[:i] {
		if op.f == "apply" && op.who == who {
			position = max(position, op.Idx)
		}
	}
	return position
}

// shown returns the latest entry in the state that clients had seen before op i.
func (p plainTrust) shown(i int) (shown int) {
	for k, op := range p[:i] {
		if op.client && op.op.Type == histories.OK {
			shown = max(shown, op.Idx)
			if by := p.entryOf(op.Op, k); op.Op != "" && by >= 0 {
				shown = max(shown, p[by].Idx)
			}
		}
	}
	return shown
}

// entryOf returns the first record before op i by which an operation was applied, or -1.
func (p plainTrust) entryOf(op string, i int) int {
	return slices.IndexFunc(p[:i], func(o plainOp) bool {
		return o.f == "apply" && o.Op == op && p.applied(o.Idx, i) == slices.IndexFunc(p[:i], func(b plainOp) bool { return b.f == "apply" && b.Idx == o.Idx && b.Op == op })
	})
}

// value returns the register after an entry, and whether all entries up to there are known.
func (p plainTrust) value(idx int) (value string, known bool) {
	value = "null"
	for k := 1; k <= idx; k++ {
		by := p.applied(k, len(p))
		if by < 0 && k == 1 {
			continue
		}
		if by < 0 {
			return "", false
		}
		var does [][3]any
		if json.Unmarshal(p[by].Does, &does); len(does) > 0 {
			value = fmt.Sprint(does[0][2])
		}
	}
	return value, true
}

// requested compares the effects with the requests of clients, if any write has an answer.
func (p plainTrust) requested(found map[string]bool) {
	if !slices.ContainsFunc(p, func(op plainOp) bool { return op.client && op.Op != "" && p.entryOf(op.Op, op.op.Index) >= 0 }) {
		return
	}
	effects := map[string]int{}
	for i, op := range p {
		if op.f == "apply" && p.applied(op.Idx, i) < 0 && string(op.Does) != "[]" {
			effects[string(op.Does)]++
		}
	}
	for does, n := range effects {
		requests := 0
		for _, op := range p {
			if op.client && op.op.Type == histories.Invoke && op.f == "write" && does == fmt.Sprintf(`[["w","k",%s]]`, op.op.Value) {
				requests++
			}
		}
		found["phantom-write"] = found["phantom-write"] || requests == 0
		found["applied-twice"] = found["applied-twice"] || requests > 0 && n > requests
	}
}

func (p plainTrust) kinds() map[string]bool {
	found := map[string]bool{}
	p.requested(found)
	members := p[0].Members
	for i, op := range p {
		switch {
		case op.client && op.op.Type == histories.OK && op.Op != "":
			by := p.entryOf(op.Op, i)
			if by < 0 { // without apply records, the history does not show what was applied
				found["early-ack"] = found["early-ack"] || slices.ContainsFunc(p, func(o plainOp) bool { return o.f == "apply" })
				continue
			}
			reused := slices.ContainsFunc(p[:i], func(o plainOp) bool {
				return o.client && o.op.Type == histories.OK && o.Op == op.Op && p.entryOf(op.Op, o.op.Index) >= 0
			})
			if reused {
				found["id-reused"] = true
			} else if string(p[by].Does) != fmt.Sprintf(`[["w","k",%s]]`, op.op.Value) {
				found["wrong-outcome"] = true
			}
		case op.client && op.op.Type == histories.OK:
			want, known := p.value(op.Idx)
			if later := p.shown(op.begin); later > op.Idx {
				newest, both := p.value(later)
				found["stale-read"] = found["stale-read"] || !known || !both || newest != want
			}
			if known && string(op.op.Value) != want {
				found["wrong-value"] = true
			}
		case op.client:
		case op.f == "leader" || op.f == "vote":
			if op.Term < p.term(op.who, i) {
				found["term-regressed"] = true
			}
			if op.f == "leader" {
				votes := 0
				for _, m := range members {
					if k := slices.IndexFunc(p[:i], func(o plainOp) bool { return o.f == "vote" && o.who == m && o.Term == op.Term }); k >= 0 && p[k].For == op.who {
						votes++
					}
				}
				if 2*votes <= len(members) {
					found["minority-elected"] = true
				}
			} else if log := p.log(op.who, i); op.For != op.who && len(log) > 0 {
				newer := false
				for _, o := range p[:i] {
					if o.f == "append" && o.who == op.For {
						newer = newer || o.Term > log[len(log)-1].term || o.Term == log[len(log)-1].term && o.Idx >= len(log)
					}
				}
				if !newer {
					found["stale-vote"] = true
				}
			}
		case op.f == "commit" && op.Idx > 0:
			log, have := p.log(op.who, i), 0
			if leads := p.leads(op.who, i); op.Idx > len(log) || log[op.Idx-1].term == 0 || log[op.Idx-1].term != leads {
				continue
			}
			for _, m := range members {
				if l := p.log(m, i); len(l) >= op.Idx && (l[op.Idx-1].term == 0 || l[op.Idx-1].term == log[op.Idx-1].term) {
					have++
				}
			}
			if 2*have <= len(members) {
				found["under-replicated"] = true
			}
		case op.f == "apply":
			p.apply(i, found)
		}
	}
	return found
}

// apply judges the apply record i.
func (p plainTrust) apply(i int, found map[string]bool) {
	op := p[i]
	committed, knows := 0, false
	for _, o := range p[:i] {
		if o.f == "commit" {
			committed, knows = max(committed, o.Idx), knows || o.who == op.who
		}
	}
	if knows && op.Idx > committed {
		found["applied-uncommitted"] = true
	}
	position := p.position(op.who, i)
	if position > 0 && op.Idx <= position {
		found["applied-twice"] = true
	}
	for k := position + 1; position > 0 && k < op.Idx; k++ {
		if p.applied(k, len(p)) >= 0 {
			found["entry-skipped"] = true
		}
	}
	if p.applied(op.Idx, i) >= 0 {
		return
	}
	if string(op.Does) == "[]" {
		return
	}
	kind := ""
	for k, o := range p[:i] { // the first entry with this operation that had effects, or else any
		if o.f == "apply" && o.Op == op.Op && p.applied(o.Idx, k) < 0 {
			if string(o.Does) == "[]" {
				kind = "applied-twice"
				continue
			}
			kind = map[bool]string{true: "applied-twice", false: "id-reused"}[string(o.Does) == string(op.Does)]
			break
		}
	}
	if kind != "" {
		found[kind] = true
	}
}

func TestTrustAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		g := newTrustRun(r)
		for range r.IntN(3) {
			g.mistake()
		}
		h := checkertest.History(t, g.ops)
		for i := range g.ops {
			g.ops[i].Index = i
		}
		res, want := Check(Options{}).Check(t.Context(), h), newPlainTrust(g.ops).kinds()
		got := checkertest.Kinds(res)
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		for _, kind := range trustKinds {
			seen[fmt.Sprint(kind, " ", want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("found %v %s, but %s is %v by definition%s", res.Anomalies, res.Why, kind, want[kind], checkertest.ShowJSON(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range trustKinds {
		if n := seen[kind+" true"]; n < checkertest.Due(20) {
			t.Errorf("%s was found %d times: want %d", kind, n, checkertest.Due(20))
		}
	}
}

// trustKinds are the anomalies that plainTrust defines.
var trustKinds = []string{
	"id-reused", "applied-twice", "phantom-write", "early-ack", "under-replicated", "stale-vote", "minority-elected", "term-regressed",
	"entry-skipped", "applied-uncommitted", "wrong-outcome", "wrong-value", "stale-read",
}

// newTrustRun returns a run without crashes and snapshots, in which the records and answers have
// all fields.
func newTrustRun(r *rand.Rand) *run {
	g := &run{r: r, full: true}
	if r.IntN(20) == 0 {
		g.bug = "applies too early"
	}
	for i := range 3 {
		g.nodes = append(g.nodes, &member{name: fmt.Sprint("n", i+1), up: true})
		g.record(g.nodes[i], "snapshot", `{"idx":0,"hash":"0","members":["n1","n2","n3"]}`)
	}
	for range 30 + r.IntN(60) {
		if g.step(); r.IntN(4) == 0 {
			g.answer()
		}
	}
	return g
}

// request returns the invocation of the write that entry op stands for, or its completion.
func request(op string, t histories.Type) histories.Op {
	n, _ := strconv.Atoi(op[1:])
	return histories.Op{Process: histories.Process(n), Type: t, F: "write", Key: checkertest.Raw(`"k"`), Value: checkertest.Raw("%d", n)}
}

// answer acknowledges a write, or lets a client read the register.
func (g *run) answer() {
	m := g.nodes[0]
	for _, n := range g.nodes { // the node that is most up to date answers reads
		if n.applied > m.applied {
			m = n
		}
	}
	if m.applied > len(m.log) {
		return // the node applied entries too early, and has truncated them since
	}
	if g.acked < m.applied && g.r.IntN(2) == 0 {
		op := request(m.log[g.acked].op, histories.OK)
		op.Ext = map[string]json.RawMessage{"op": checkertest.Raw("%q", m.log[g.acked].op)}
		g.ops, g.acked = append(g.ops, op), g.acked+1
		return
	}
	read := histories.Op{Process: histories.Process(len(g.ops)), Type: histories.Invoke, F: "read", Key: checkertest.Raw(`"k"`)}
	g.ops = append(g.ops, read)
	read.Type, read.Value = histories.OK, checkertest.Raw("null")
	if m.applied > 0 {
		read.Value = checkertest.Raw("%s", m.log[m.applied-1].op[1:])
	}
	read.Ext = map[string]json.RawMessage{"idx": checkertest.Raw("%d", m.applied)}
	g.ops = append(g.ops, read)
}

// mistake drops a record, or changes a number or the node in it.
func (g *run) mistake() {
	i := len(g.nodes) + g.r.IntN(len(g.ops)-len(g.nodes))
	op := &g.ops[i]
	swap := func(raw json.RawMessage, name string) json.RawMessage {
		return checkertest.Raw("%s", checkertest.SwapNumber(g.r, string(raw), name))
	}
	switch {
	case op.Process.Client() && op.Type == histories.OK && op.Ext["idx"] != nil:
		op.Ext = map[string]json.RawMessage{"idx": checkertest.Raw("%d", g.r.IntN(8))}
	case op.Process.Client() && op.Type == histories.OK:
		for _, o := range g.ops {
			if o.Process.Client() && o.Ext["op"] != nil && g.r.IntN(2) == 0 {
				op.Ext = o.Ext
			}
		}
	case op.Process.Client():
	case g.r.IntN(3) == 0:
		g.ops = slices.Delete(g.ops, i, i+1)
	case g.r.IntN(3) == 0:
		op.Process = histories.Named(g.nodes[g.r.IntN(len(g.nodes))].name)
	case op.F == "apply" && g.r.IntN(4) == 0:
		does := []string{`[["w","k",0]]`, `[["w","k",0]]`, `[]`}[g.r.IntN(3)]
		op.Value = checkertest.Raw(`{"idx":%d,"op":%s,"does":%s}`, newPlainTrust(g.ops[i : i+1])[0].Idx, mustField(op.Value, "op"), does)
	case op.F == "apply" && g.r.IntN(2) == 0: // another operation of the log
		if o := g.ops[g.r.IntN(len(g.ops))]; o.F == "apply" {
			op.Value = checkertest.Raw(`{"idx":%d,"op":%s,"does":%s}`, newPlainTrust(g.ops[i : i+1])[0].Idx, mustField(o.Value, "op"), mustField(op.Value, "does"))
		}
	case op.F == "apply" || g.r.IntN(2) == 0:
		op.Value = swap(op.Value, "idx")
	default:
		op.Value = swap(op.Value, "term")
	}
}

func mustField(raw json.RawMessage, name string) json.RawMessage {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(raw, &all); err != nil {
		panic(err)
	}
	return all[name]
}
