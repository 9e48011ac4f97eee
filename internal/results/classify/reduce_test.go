package classify

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
)

// TestSmallestRemovesNeedlessCalls hands Smallest an anomaly that names all calls. The writer of a
// value that is read must stay, although the history would be invalid without it too.
func TestSmallestRemovesNeedlessCalls(t *testing.T) {
	for _, test := range []struct {
		checker checker.Checker
		calls   string // process, f and value of each
		want    []int
	}{
		{
			object.KeyValue(object.KeyValueOptions{}),
			`2 write 7; 0 write 1; 2 read 7; 0 write 2; 1 read 2; 1 read 2; 1 read 1`, []int{1, 3, 4, 6},
		},
		{
			txn.RWRegister(txn.Options{Model: "read-atomic"}),
			`2 txn [["w",3,1]]; 0 txn [["w",1,1],["w",2,1]]; 2 txn [["r",3,1]]; 1 txn [["r",1,1],["r",2,null]]`, []int{1, 3},
		},
		{
			linear.Linearizable(linear.MultiRegister(), linear.Options{}),
			`0 txn [["w",1,1]]; 0 txn [["w",1,2]]; 1 txn [["r",1,1]]`, []int{0, 1, 2},
		},
	} {
		b := histories.Builder{Compact: true}
		var all []int
		for call := range strings.SplitSeq(test.calls, "; ") {
			word := strings.Fields(call)
			if err := b.Add(histories.Op{Process: histories.Process(word[0][0] - '0'), Type: histories.OK, F: word[1], Value: json.RawMessage(word[2])}); err != nil {
				t.Fatal(err)
			}
			all = append(all, len(all))
		}
		r := test.checker.Check(t.Context(), b.History())
		r.Anomalies[0].Ops, r.Anomalies[0].Excerpt = all, nil
		a := Smallest(t.Context(), test.checker, b.History(), r)
		var kept []int
		for _, op := range a.Excerpt {
			kept = append(kept, op.Index)
		}
		if named := slices.Compact(slices.Sorted(slices.Values(a.Ops))); !slices.Equal(kept, test.want) || !slices.Equal(named, test.want) {
			t.Errorf("%s: the excerpt has %v and the anomaly names %v, want %v", test.calls, kept, named, test.want)
		}
	}
}
