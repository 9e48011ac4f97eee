package chain

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A result is what a client got from a node.
type result struct {
	op     int    // index of the completion
	seq    uint64 // the value is that of the log up to this position
	update bool   // the operation is itself the next entry of the log
}

// objects are the registers and lists that clients change, by the JSON texts of their keys. A
// list has no closing bracket.
type objects struct{ registers, lists map[string][]byte }

// checkValues replays the committed updates. It reports the anomaly wrong-value if a client got
// another result than the log gives. If a list has an element twice that the log has once, that
// is also applied-twice.
func (c *check) checkValues() {
	if !c.compared {
		c.Skipped("results of operations: no append record shows the request")
		return
	}
	c.Looked("agreement of results with the log")
	slices.SortFunc(c.results, func(a, b result) int { return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(a.op, b.op)) })
	o := objects{map[string][]byte{}, map[string][]byte{}}
	seq := uint64(0)
	for k, r := range c.results {
		for ; seq < r.seq; seq++ {
			e := c.committed.Get(seq + 1)
			request := c.requestOf.Get(uint64(e.op)) - 1
			if e.record == 0 || request < 0 {
				c.Skipped(fmt.Sprintf("%d results after log position %d: no record shows the next update", len(c.results)-k, seq))
				return
			}
			o.apply(c.parts[request])
		}
		c.checkResult(o, r)
	}
}

// checkResult compares the result r with the objects o before it.
func (c *check) checkResult(o objects, r result) {
	begin := c.h.Pair(r.op)
	if begin < 0 {
		begin = r.op
	}
	q, got := requestParts{c.h.F(begin), c.h.Key(begin), c.h.Value(begin)}, c.h.Value(r.op)
	switch q.f {
	case "read":
		if list := o.lists[text(q.key)]; list == nil && !same(o.registers[text(q.key)], got) {
			c.reportValue(r, q.key, o.registers[text(q.key)], got)
		} else if list != nil && !sameList(list, got) {
			c.reportValue(r, q.key, closed(list), got)
		}
	case "cas":
		if pair, _ := jsontext.Parts(q.value); r.update && !same(o.registers[text(q.key)], pair[0]) {
			c.With(fact.Nodes.Are(c.answering(r.op))).
				Addf("wrong-value", []int{r.op}, "%s acknowledged the cas %.80s of %s in op %d, but the log up to %d gives %.80s", c.answering(r.op), q.value, objectName(q.key), r.op, r.seq, text(o.registers[text(q.key)]))
		}
	case "txn":
		own := objects{map[string][]byte{}, map[string][]byte{}}
		jsontext.Elements(got, func(m []byte) {
			part, _ := jsontext.Parts(m)
			list := own.lists[text(part[1])]
			if list == nil {
				list = slices.Clip(o.lists[text(part[1])])
			}
			if string(part[0]) == `"append"` {
				own.lists[text(part[1])] = longer(list, part[2])
			} else if !sameList(list, part[2]) {
				c.reportValue(r, part[1], closed(list), part[2])
			}
		})
	}
}

// reportValue reports that a client read got from the object under key, but that the log gives
// want.
func (c *check) reportValue(r result, key, want, got []byte) {
	c.With(fact.Nodes.Are(c.answering(r.op))).
		Addf("wrong-value", []int{r.op}, "%s read %.80s from %s in op %d, but the log up to %d gives %.80s", c.answering(r.op), text(got), objectName(key), r.op, r.seq, text(want))
	if again := repeated(got); again != "" && repeated(want) == "" {
		c.With(fact.Nodes.Are(c.answering(r.op))).
			Addf("applied-twice", []int{r.op}, "%s read %s twice from %s in op %d, but the log up to %d has it once", c.answering(r.op), again, objectName(key), r.op, r.seq)
	}
}

// answering returns the name of the node that answered a client in op i.
func (c *check) answering(i int) string {
	if by := c.h.Ext(i, "by"); !jsontext.Null(by) {
		return display.Name(string(by))
	}
	return records.NodeOf(c.h, i)
}

// objectName returns the key of a register or list. The workload's only set has no key.
func objectName(key []byte) string {
	if jsontext.Null(key) {
		return "the set"
	}
	return display.Name(string(key))
}

// apply makes the changes of an update.
func (o objects) apply(q requestParts) {
	key := text(q.key)
	switch q.f {
	case "write":
		o.registers[key] = q.value
	case "add":
		o.lists[key] = longer(o.lists[key], q.value)
	case "cas":
		if pair, _ := jsontext.Parts(q.value); same(o.registers[key], pair[0]) {
			o.registers[key] = pair[1]
		}
	case "txn":
		jsontext.Elements(q.value, func(m []byte) {
			if part, _ := jsontext.Parts(m); string(part[0]) == `"append"` {
				o.lists[text(part[1])] = longer(o.lists[text(part[1])], part[2])
			}
		})
	}
}

// longer returns a list with one more element. Neither has a closing bracket.
func longer(list, element []byte) []byte {
	if list == nil {
		return append([]byte{'['}, element...)
	}
	return append(append(list, ','), element...)
}

// closed returns a list with its closing bracket.
func closed(list []byte) []byte {
	if list == nil {
		return nil
	}
	return append(slices.Clip(list), ']')
}

// same reports whether two values are equal. An empty list equals null.
func same(a, b []byte) bool {
	if string(a) == "[]" {
		a = nil
	}
	if string(b) == "[]" {
		b = nil
	}
	return bytes.Equal(a, b) || jsontext.Text(a) == jsontext.Text(b)
}

// sameList reports whether got is the list, which has no closing bracket.
func sameList(list, got []byte) bool {
	return len(got) == len(list)+1 && bytes.HasPrefix(got, list) || same(closed(list), got)
}

// text returns raw as a string, or null if it is empty.
func text(raw []byte) string {
	if len(raw) == 0 {
		return "null"
	}
	return string(raw)
}

// repeated returns an element that a list has twice, or "".
func repeated(list []byte) (again string) {
	seen := map[string]bool{}
	jsontext.Elements(list, func(e []byte) {
		if seen[string(e)] {
			again = string(e)
		}
		seen[string(e)] = true
	})
	return again
}

// noteResult notes the result of the client's operation that ended with op i. Exactly one of the
// arguments update and seq, the further fields of the answer, is not null.
func (c *check) noteResult(i int, update, seq []byte) {
	if !c.compared || c.h.Type(i) != histories.OK {
		return
	}
	if jsontext.Null(update) {
		if n, ok := records.Optional(c.Findings, i, "seq", seq); ok && n >= 0 {
			c.results = append(c.results, result{i, uint64(n), false})
		}
	} else if at := c.committedAt.Get(uint64(c.ops.Of(update))); at.record > 0 {
		c.results = append(c.results, result{i, at.seq - 1, true})
	}
}
