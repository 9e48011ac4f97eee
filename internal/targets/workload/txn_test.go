package workload

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

// overlapping returns a history of groups such as "r1,w1 w2 | r2". All transactions of a group
// overlap. One that ends with ! is aborted, and one with ? is refused.
func overlapping(t *testing.T, groups string) histories.History {
	var b histories.Builder
	n := 0
	for group := range strings.SplitSeq(groups, "|") {
		var begun, ended []histories.Op
		for p, word := range strings.Fields(group) {
			op := histories.Op{Process: histories.Process(p), Type: histories.Invoke, F: "txn", Value: txnValue(strings.TrimRight(word, "!?"))}
			begun = append(begun, op)
			if op.Type, op.Error = histories.OK, map[byte]string{'!': "conflict", '?': histories.NotReceived}[word[len(word)-1]]; op.Error != "" {
				op.Type = histories.Fail
			}
			ended = append(ended, op)
		}
		for _, op := range append(begun, ended...) {
			op.Index, n = n, n+1
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	return b.History()
}

func TestChancesOfIsolation(t *testing.T) {
	for _, c := range []struct{ workload, model, groups, finds, miss string }{
		{"list-append", "serializable", "r1,a1 r1,a1", "lost updates", "write skew (--clients 20 --rate 1e6)"},
		{"list-append", "serializable", "r1,a1 | r1,a1", "", ""},
		{"list-append", "serializable", "a1,r1 r1,a1", "", ""},
		{"list-append", "serializable", "r1,a1 r1,a1!", "dirty reads, lost updates", ""},
		{"list-append", "serializable", "r1,a1 r1,a1?", "", ""},
		{"list-append", "serializable", "r1,a1! r1,a1!", "", ""},
		{"list-append", "read-committed", "r1,a1 r1,a1", "", "lost updates (--model snapshot-isolation)"},
		{"list-append", "read-committed", "r1 a1,a1", "dirty reads", ""},
		{"list-append", "serializable", "r1,r2 a1,a2", "read skew", ""},
		{"list-append", "serializable", "r1,a2 r2,a1", "write skew", ""},
		{"list-append", "snapshot-isolation", "r1,a2 r2,a1!", "dirty reads", "write skew (--model serializable)"},
		{"list-append", "snapshot-isolation", "r1,a2 r2,a1", "", "write skew (" + notKept + ")"},
		{"rw-register", "serializable", "r1,w2 r2,w1", "", ""},
		{"rw-register", "serializable", "r1,r2,w2 r2,r1,w1", "write skew", ""},
		{"long-fork", "prefix", "w1 w2 r1,r2 r1,r2", "long forks", ""},
		{"long-fork", "prefix", "w1 w2 r1,r2 | r1,r2", "", ""},
		{"long-fork", "prefix", "w1 w3 r1,r2 r1,r2", "", ""},
		{"long-fork", "parallel-snapshot-isolation", "w1 w2 r1,r2 r1,r2", "", "long forks (--model snapshot-isolation)"},
	} {
		finds, misses := claimsOf(c.workload, c.model, overlapping(t, c.groups), "n1")
		if strings.Join(finds, ", ") != c.finds || c.miss != "" && !slices.Contains(misses, c.miss) {
			t.Errorf("%+v: finds %q, misses %q", c, finds, misses)
		}
	}
}

func TestChancesOfTransactionsAtACutOffNode(t *testing.T) {
	const stale, lone = "stale reads at a cut-off node", "writes acknowledged by a cut-off node"
	for _, c := range []struct{ workload, model, words, finds string }{
		{"append", "", "txn:n2:a1 txn:n1:r2,r1?", stale},
		{"append", "", "txn:n2:a1 txn:n1:r2?", ""},
		{"list-append", "strict-serializable", "txn:n2:a1 txn:n1:r1,a2?", ""},
		{"list-append", "strict-serializable", "txn:n1:a1? txn:n2:r1,a2", lone},
		{"list-append", "serializable", "txn:n2:a1 txn:n1:r1? txn:n1:a2? txn:n2:r2", ""},
		{"list-append", "serializable", "txn:n1:a1,r1? txn:n2:a1,r1", lone},
		{"rw-register", "strict-serializable", "txn:n1:w1? txn:n2:r1", lone},
		{"rw-register", "strict-serializable", "txn:n1:w1? txn:n2:w1,r1", ""},
		{"rw-register", "serializable", "txn:n1:w1? txn:n2:r1", ""},
	} {
		finds, _ := claimsOf(c.workload, c.model, told(t, "+cut "+c.words+" -cut"), "n1", "n2", "n3")
		if finds = slices.DeleteFunc(finds, func(d string) bool { return d != stale && d != lone }); strings.Join(finds, ", ") != c.finds {
			t.Errorf("%+v: finds %q", c, finds)
		}
	}
}
