package classic

import (
	"fmt"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// Each benchmark has a million calls.
func BenchmarkClassic(b *testing.B) {
	const n = 1_000_000
	// all returns a list with the values that the first n-1 calls wrote.
	all := func(format string) string {
		var values []string
		for i := range n - 1 {
			values = append(values, fmt.Sprintf(format, i))
		}
		return string(list(values))
	}
	// writeAll returns calls that write values, and then read them all.
	writeAll := func(write, format, read string) func(int) (string, string, string) {
		return func(i int) (string, string, string) {
			if i == n-1 {
				return read, all(format), ""
			}
			return write, fmt.Sprintf(format, i), ""
		}
	}
	alternate := func(i int) (string, string, string) { return queueOperations[i%2], fmt.Sprint(i / 2), "" }
	for _, test := range []struct {
		name, checker string
		want          checker.Verdict
		call          func(i int) (f, value, key string)
	}{
		{"", "queue", checker.Valid, alternate},
		{"", "total-queue", checker.Valid, alternate},
		{"/drain", "total-queue", checker.Valid, writeAll("enqueue", "%d", "drain")},
		{"/all-missing", "total-queue", checker.Unknown, func(i int) (string, string, string) { return "enqueue", fmt.Sprint(i), "" }},
		{"/one-element", "total-queue", checker.Valid, func(i int) (string, string, string) { return queueOperations[i%2], "7", "" }},
		{"/keys", "total-queue", checker.Valid, func(i int) (string, string, string) { return queueOperations[i%2], "7", fmt.Sprint(i / 2) }},
		{"", "unique-ids", checker.Valid, func(i int) (string, string, string) { return "generate", fmt.Sprint(i), "" }},
		{"/all-illegal", "g2", checker.Invalid, func(i int) (string, string, string) { return "insert", fmt.Sprintf("[%d,[null,%d]]", i/2, i), "" }},
		{"", "long-fork", checker.Valid, func(i int) (string, string, string) {
			return "txn", fmt.Sprintf([]string{`[["w",%[1]d,1]]`, `[["r",%d,1],["r",%d,null]]`, `[["w",%[2]d,1]]`, `[["r",%d,1],["r",%d,1]]`}[i%4], i/4*2, i/4*2+1), ""
		}},
		{"", "causal-reverse", checker.Valid, writeAll("write", "%d", "read")},
		{"", "causal-register", checker.Valid, func(i int) (string, string, string) {
			return []string{"read-init", "write", "read", "write", "read"}[i%5], fmt.Sprint((i%5 + 1) / 2), fmt.Sprint(i / 5)
		}},
		{"", "monotonic", checker.Valid, writeAll("add", `[%[1]d,%[1]d,"n1",0]`, "read")},
		{"", "sequential-subkeys", checker.Valid, func(i int) (string, string, string) {
			return []string{"write", "read"}[i%2], fmt.Sprintf([]string{`%d`, `[%[1]d,[null,"%[1]d_1","%[1]d_0"]]`}[i%2], i/2), ""
		}},
		{"", "dirty-reads", checker.Valid, writeAll("write", "%d", "strong-read")},
	} {
		b.Run(test.checker+test.name, func(b *testing.B) {
			var h histories.Builder
			for i := range n {
				f, value, key := test.call(i)
				op := histories.Op{Process: histories.Process(i % 10), F: f, Value: []byte(value)}
				if key != "" {
					op.Key = []byte(key)
				}
				for _, op.Type = range []histories.Type{histories.Invoke, ok} {
					if err := h.Add(op); err != nil {
						b.Fatal(err)
					}
				}
			}
			checkertest.Bench(b, byName(b, test.checker, ""), h.History(), test.want)
		})
	}
}
