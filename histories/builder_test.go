package histories_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/torture-harness/torture/histories"
)

// After Reset, a Builder makes the same history as a new one.
func TestReset(t *testing.T) {
	long := histories.Encode(make([]int, 2000))
	before := []histories.Op{
		{Process: 1, Type: histories.Invoke, F: "write", Key: []byte(`"a"`), Value: long, Node: "n1", Lamport: 3},
		{Process: 2, Type: histories.Invoke, F: "txn", Value: []byte(`[["r",1,null]]`)},
		{Process: 2, Type: histories.OK, F: "txn", Value: []byte(`[["r",1,` + string(long) + `]]`), Error: "none", Ext: map[string]json.RawMessage{"idx": []byte("1")}},
	}
	after := []histories.Op{
		{Process: 1, Type: histories.Invoke, F: "read"},
		{Process: 2, Type: histories.Invoke, F: "txn", Value: []byte(`[["r",1,null]]`)},
		{Process: 2, Type: histories.OK, F: "txn", Value: []byte(`[["r",1,` + string(long) + `]]`)},
		{Process: 3, Type: histories.Invoke, F: "read", Key: []byte(`"b"`)},
		{Process: 4, Type: histories.Invoke, F: "read", Key: []byte(`"a"`)},
	}
	var b histories.Builder
	for _, ops := range [][]histories.Op{before, after, nil, before} {
		b.Reset()
		for _, op := range ops {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		got := b.History()
		want, _ := histories.Of(ops...)
		if got.Len() != want.Len() {
			t.Fatalf("got %d ops, want %d", got.Len(), want.Len())
		}
		for i := range want.Len() {
			if !reflect.DeepEqual(got.At(i), want.At(i)) || got.KeyID(i) != want.KeyID(i) || got.Pair(i) != want.Pair(i) {
				t.Errorf("op %d: got %+v, want %+v", i, got.At(i), want.At(i))
			}
		}
	}
}
