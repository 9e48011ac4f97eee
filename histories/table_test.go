package histories_test

import (
	"testing"

	"github.com/torture-harness/torture/histories"
)

// Thousands of calls are open at once, each with a key of its own, and complete in reverse.
func TestManyKeysAndOpenCalls(t *testing.T) {
	const n = 3000
	var b histories.Builder
	for round := range 2 {
		for i := range 2 * n {
			op := histories.Op{Process: histories.Process(64 * i), Type: histories.Invoke, F: "write", Key: histories.Encode(i)}
			if i >= n {
				op = histories.Op{Process: histories.Process(64 * (2*n - 1 - i)), Type: histories.OK}
			}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		h, first := b.History(), round*2*n
		if len(h.Keys()) != n {
			t.Fatalf("got %d keys, want %d", len(h.Keys()), n)
		}
		for i := range n {
			j := h.Pair(first + i)
			if j != first+2*n-1-i || h.KeyID(j) != i || string(h.Key(j)) != string(histories.Encode(i)) {
				t.Fatalf("op %d: completed by op %d, with key %s", first+i, j, h.Key(j))
			}
		}
	}
}
