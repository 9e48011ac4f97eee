package commit

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A transaction needs the new owner of its object from a second after that has got it.
func TestFindsParticipantsOfMovedObjects(t *testing.T) {
	at := func(second int) histories.Time { return histories.Time(time.Duration(second) * time.Second) }
	record := func(second int, node, f, value string) histories.Op {
		return histories.Op{Time: at(second), Process: histories.Named(node), Type: histories.Info, F: f, Value: json.RawMessage(value)}
	}
	txn := func(second int, typ histories.Type) histories.Op {
		return histories.Op{Time: at(second), Type: typ, F: "txn", Node: "n1", Value: json.RawMessage(`[["r",7,null]]`)}
	}
	h := checkertest.History(t, []histories.Op{
		record(0, "n4", "map", `{"epoch":2,"assign":{"a":"n2","b":"n3"},"ranges":{"a":[0,7],"b":[7,null]}}`),
		txn(2, histories.Invoke), txn(2, histories.Fail),
		record(3, "n3", "own", `{"epoch":2,"shard":"b"}`),
		txn(3, histories.Invoke), txn(3, histories.Fail),
		txn(5, histories.Invoke), txn(5, histories.Fail),
	})
	nodes := []string{"n1", "n2", "n3", "n4"}
	var got []int
	for call := range h.Spans() {
		if needed, known := placed(h, timeline.Of(h).Contact(nodes), placementsOf(h, nodes, map[string]int{"7": -1}), call, 0); known {
			got = append(append(got, call.Begin), needed...)
		}
	}
	if want := []int{6, 2}; !slices.Equal(got, want) {
		t.Errorf("got the op and its participants %v, want %v", got, want)
	}
}
