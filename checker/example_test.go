package checker_test

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// This checker verifies monotonic reads of a counter: no client reads less than it has
// read before.
func ExampleFunc() {
	declaration := checker.Declaration{Name: "monotonic", Kinds: []string{"went-back"}}
	monotonic := checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declaration)
		type read struct{ op, value int }
		last := map[histories.Process]read{}
		for i, op := range h.All() {
			if op.F != "read" || op.Type != histories.OK {
				continue
			}
			value, err := histories.Decode[int](op)
			if err != nil {
				return f.Unknown(err)
			}
			if before, ok := last[op.Process]; ok && value < before.value {
				f.Addf("went-back", []int{before.op, i}, "op %d read %d, but op %d had read %d", i, value, before.op, before.value)
			}
			last[op.Process] = read{i, value}
		}
		return f.Result()
	})

	history, err := histories.Of(
		histories.Op{Process: 0, Type: histories.Invoke, F: "read"},
		histories.Op{Process: 0, Type: histories.OK, F: "read", Value: histories.Encode(5)},
		histories.Op{Process: 0, Type: histories.Invoke, F: "read"},
		histories.Op{Process: 0, Type: histories.OK, F: "read", Value: histories.Encode(3)},
	)
	if err != nil {
		fmt.Println(err)
		return
	}
	result := monotonic.Check(context.Background(), history)
	fmt.Println(result.Verdict)
	for _, a := range result.Anomalies {
		fmt.Printf("%s: %s\n", a.Kind, a.Why)
	}
	// Output:
	// invalid
	// went-back: op 3 read 3, but op 1 had read 5
}
