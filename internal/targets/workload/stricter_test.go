package workload

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

// Each history is valid under the run's own guarantee. Its last call has a result that keeps the advised
// guarantee, or one that violates it.
func TestNoAdviceOfAGuaranteeThatTheHistoryViolates(t *testing.T) {
	const append1, write1 = `txn [["append",1,1]] [["append",1,1]]`, `txn [["w",1,1]] [["w",1,1]]`
	for _, c := range []struct{ workload, model, calls, keeps, violates, advice string }{
		{"eventual-set", "", "add 1 1; read null", "[1]", "[]", "--workload set"},
		{"register", "causal", "write 1 1; read null", "1", "null", "--model linearizable"},
		{"register", "monotonic-reads", "write 1 1; read null", "1", "null", "--model causal"},
		{"queue", "at-least-once", "enqueue 1 1; dequeue null 1; dequeue null", "null", "1", "--model exactly-once"},
		{"queue", "exactly-once", "enqueue 1 1; enqueue 2 2; dequeue null", "1", "2", "--model fifo"},
		{"list-append", "serializable", append1 + `; txn [["r",1,null]]`, `[["r",1,[1]]]`, `[["r",1,[]]]`, "--model strict-serializable"},
		{"rw-register", "read-committed", write1 + `; txn [["r",1,null]]`, `[["r",1,1]]`, `[["r",1,null]]`, "--model strong-snapshot-isolation"},
		{"list-append", "read-committed", `txn [["append",1,1],["append",2,1]] [["append",1,1],["append",2,1]]; txn [["r",1,null],["r",2,null]]`,
			`[["r",1,[1]],["r",2,[1]]]`, `[["r",1,[1]],["r",2,[]]]`, "--model snapshot-isolation"},
		{"append", "", append1 + `; txn [["r",1,null]]`, `[["r",1,[1]]]`, `[["r",1,[]]]`, "--workload list-append"},
	} {
		for _, result := range []string{c.keeps, c.violates} {
			calls := c.calls + " " + result
			if c.workload == "eventual-set" {
				calls += "; read null [1]"
			}
			_, misses := claimsOf(c.workload, c.model, sequentially(t, calls), three...)
			if advised := strings.Contains(strings.Join(misses, "\n"), c.advice); advised != (result == c.keeps) {
				t.Errorf("%s %s, %s: %q", c.workload, c.model, calls, misses)
			}
		}
	}
}

// sequentially returns the history of one client's calls. Each has its name, its argument and its result.
func sequentially(t *testing.T, calls string) histories.History {
	var b histories.Builder
	n := 0
	for call := range strings.SplitSeq(calls, ";") {
		words := strings.Fields(call)
		for i, typ := range []histories.Type{histories.Invoke, histories.OK} {
			if err := b.Add(histories.Op{Index: n, Time: histories.Time(n), Type: typ, F: words[0], Node: "n1", Value: []byte(words[1+i])}); err != nil {
				t.Fatal(err)
			}
			n++
		}
	}
	return b.History()
}
