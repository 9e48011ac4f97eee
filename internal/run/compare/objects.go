package compare

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// The objects whose linearizability can be judged.
const (
	registers = "registers"
	lists     = "lists"
	counters  = "counters"
)

// searchBudget limits the search for an order of an object's calls. A history that needs more
// has no answer.
const searchBudget = 1 << 14

// shape is what the operations of a history say about its objects.
type shape struct {
	ops      []string // names of the clients' operations, sorted, without those of torture itself
	siblings bool     // reads return lists of concurrent values, although single values are written
	numbers  bool     // all reads return numbers
}

// shapeOf returns the shape of h.
func shapeOf(h histories.History) shape {
	names := map[string]bool{}
	arrays, others, written := 0, 0, 0
	s := shape{numbers: true}
	for c := range h.Spans() {
		f := h.F(c.Begin)
		if slices.Contains(checker.OwnOperations, f) {
			continue
		}
		names[f] = true
		list := func(i int) bool { return bytes.HasPrefix(bytes.TrimSpace(h.Value(i)), []byte("[")) }
		switch {
		case f == "write" && list(c.Begin):
			written++
		case f == "read" && c.Outcome == histories.OK:
			if list(c.End) {
				arrays++
			} else if v := h.Value(c.End); len(v) > 0 && string(v) != "null" {
				others++
			}
			var n json.Number
			s.numbers = s.numbers && json.Unmarshal(h.Value(c.End), &n) == nil
		}
	}
	s.ops = slices.Sorted(maps.Keys(names))
	s.siblings = arrays > 0 && others == 0 && written == 0
	return s
}

// only reports whether all operations are among those named, and need is one of them.
func (s shape) only(need string, others ...string) bool {
	return slices.Contains(s.ops, need) && !slices.ContainsFunc(s.ops, func(f string) bool { return f != need && !slices.Contains(others, f) })
}

// ofRegisters reports whether the objects are registers.
func (s shape) ofRegisters() bool { return s.only("write", "read", "cas", "delete") }

// linearizable answers whether the objects of h are linearizable. Since transactions span
// lists, all lists together are one object: this is strict serializability.
func linearizable(ctx context.Context, h histories.History) Answer {
	s := shapeOf(h)
	a := Answer{Check: []string{"--checker", "linearizable"}}
	limit := linear.Options{Budget: searchBudget}
	var c checker.Checker
	switch {
	case s.ofRegisters():
		a.Of = registers
		o := linear.RegisterOptions{Mismatch: "mismatch", Siblings: s.siblings}
		if slices.Contains(s.ops, "cas") {
			a.Check = append(a.Check, "--option", "mismatch=mismatch")
		}
		if s.siblings {
			a.Check = append(a.Check, "--option", "siblings=true")
		}
		c = linear.Linearizable(linear.Register(o), limit)
	case s.only("add", "read") && s.numbers:
		a.Of = counters
		a.Check = append(a.Check, "--option", "model=counter")
		c = linear.Linearizable(linear.Counter(), limit)
	case s.only("txn"):
		a.Of = lists
		a.Check = []string{"--checker", "list-append"}
		c = txn.ListAppend(txn.Options{})
	default:
		return Answer{Holds: Absent, Why: "there are no registers, lists or counters: clients use " + cmp.Or(strings.Join(s.ops, ", "), "nothing")}
	}
	return a.judged(ctx, c, h)
}

// staleness measures the reads of registers.
func staleness(ctx context.Context, h histories.History) *Staleness {
	r := object.Staleness(object.StalenessOptions{}).Check(ctx, plain(h))
	delta, measured := r.Stats["delta-ms"].(map[string]float64)
	if !measured {
		return nil
	}
	s := &Staleness{}
	s.Reads, _ = r.Stats["reads"].(int)
	s.Stale, _ = r.Stats["stale-reads"].(int)
	s.P99 = time.Duration(delta["0.99"] * float64(time.Millisecond))
	s.Most = time.Duration(delta["1"] * float64(time.Millisecond))
	return s
}

// plain returns a copy of h in which each register holds a single value. A deletion writes
// null. A list with one value becomes that value, and an empty one null. Reads of several
// concurrent values are left out.
func plain(h histories.History) histories.History {
	siblings := shapeOf(h).siblings
	var b histories.Builder
	for _, op := range h.All() {
		var values []json.RawMessage
		switch {
		case !op.Process.Client():
		case slices.Contains(checker.OwnOperations, op.F):
			op.Process, op.Type = histories.World, histories.Info
		case op.F == "delete":
			op.F, op.Value = "write", json.RawMessage("null")
		case siblings && op.F == "read" && op.Type == histories.OK && json.Unmarshal(op.Value, &values) == nil:
			switch len(values) {
			case 0:
				op.Value = json.RawMessage("null")
			case 1:
				op.Value = values[0]
			default:
				op.Type, op.Value = histories.Info, nil
			}
		}
		if b.Add(op) != nil {
			return h // cannot happen: h is a history, too
		}
	}
	return b.History()
}

// converging answers whether all nodes return the same data at the end of h, long after the
// last fault. It compares the reads of the final phase, up to the first test request that follows one.
func converging(h histories.History) Answer {
	type answer struct{ node, value string }
	type question struct{ f, key, value string }
	latest := map[question][]answer{}
	var order []question
	ops := 0
	for c := range h.Spans() {
		if catchup.IsTest(h, c.Begin) && ops > 0 {
			break
		}
		if !h.Final(c.Begin) || c.Outcome != histories.OK || !readOnly(h, c.Begin) {
			continue
		}
		ops++
		q := question{h.F(c.Begin), string(h.Key(c.Begin)), string(h.Value(c.Begin))}
		if latest[q] == nil {
			order = append(order, q)
		}
		latest[q] = slices.DeleteFunc(latest[q], func(a answer) bool { return a.node == h.Node(c.Begin) })
		latest[q] = append(latest[q], answer{h.Node(c.Begin), string(h.Value(c.End))})
	}
	compared, orders := 0, false
	for _, q := range order {
		all := latest[q]
		for _, a := range all[1:] {
			compared++
			switch {
			case a.value == all[0].value:
			case sameElements(a.value, all[0].value):
				orders = true
			default:
				what := strings.TrimSpace(q.f + " " + strings.Trim(q.key, `"`))
				return Answer{Holds: No, Ops: ops, Why: fmt.Sprintf("in the end, %s returns %s at %s, but %s at %s", what, clip(all[0].value), all[0].node, clip(a.value), a.node)}
			}
		}
	}
	switch {
	case compared == 0:
		return Answer{Holds: Absent, Why: "no two nodes can be asked for the same data"}
	case orders:
		return Answer{Holds: Yes, Ops: ops, Why: "the same elements, in different orders"}
	}
	return Answer{Holds: Yes, Ops: ops}
}

// sameElements reports whether two JSON arrays have the same elements in any order.
func sameElements(a, b string) bool {
	var x, y []json.RawMessage
	if json.Unmarshal([]byte(a), &x) != nil || json.Unmarshal([]byte(b), &y) != nil || len(x) != len(y) {
		return false
	}
	slices.SortFunc(x, func(a, b json.RawMessage) int { return bytes.Compare(a, b) })
	slices.SortFunc(y, func(a, b json.RawMessage) int { return bytes.Compare(a, b) })
	return slices.EqualFunc(x, y, func(a, b json.RawMessage) bool { return bytes.Equal(a, b) })
}

// clip shortens a value for a sentence.
func clip(s string) string {
	if len(s) > 80 {
		return s[:80] + "…"
	}
	return s
}
