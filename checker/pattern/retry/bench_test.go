package retry

import (
	"fmt"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func BenchmarkCheck(b *testing.B) {
	const calls, base = 250_000, 10_000
	var h histories.Builder
	add := func(i int, f, format string, args ...any) {
		err := h.Add(histories.Op{Process: histories.Named("c1"), Type: histories.Info, F: f, Time: histories.Time(i), Value: checkertest.Raw(format, args...)})
		if err != nil {
			b.Fatal(err)
		}
	}
	for i := range calls {
		at, wait := 3*base*i, base+i*7919%base // the waits are spread evenly
		add(at, "attempt", `{"call":"n1.1.%d","n":0}`, i)
		add(at, "attempt-end", `{"call":"n1.1.%d","n":0,"result":"busy","wait":%d}`, i, wait)
		add(at+wait, "attempt", `{"call":"n1.1.%d","n":1}`, i)
		add(at+2*base, "attempt-end", `{"call":"n1.1.%d","n":1,"result":"ok"}`, i)
	}
	b.Run(fmt.Sprintf("records=%d", 4*calls), func(b *testing.B) {
		checkertest.Bench(b, Check(Options{Base: base, Jitter: base, Limit: 5}), h.History(), checker.Valid)
	})
}
