package report

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
)

func TestLineAboutLoad(t *testing.T) {
	const span = 4 * time.Second
	for _, c := range []struct {
		f     string
		value any
		want  string
	}{
		{histories.LoadRecord, histories.Load{Ready: 7, Processors: 2, For: span, Wait: time.Millisecond}, ""},
		{histories.LoadRecord, histories.Load{Ready: 9, Processors: 2, For: span}, "the machine was short of CPU for 4s of 4s (9 runnable threads on 2 CPUs), which slowed the nodes"},
		{
			histories.LoadRecord, histories.Load{Ready: 1, Processors: 2, For: span, Wait: 30 * time.Millisecond},
			"the machine was short of CPU for 4s of 4s (threads waited 30ms for a processor on average, as under a CPU quota), which slowed the nodes",
		},
		{overload.ThrottleRecord, overload.Throttle{For: span / 2}, "a node's own CPU limit, which excuses no anomaly, slowed n2 for 2s of 4s"},
	} {
		var b histories.Builder
		if err := b.Add(histories.Op{Time: histories.Time(span), Process: histories.World, Type: histories.Info, F: c.f, Node: "n2", Value: histories.Encode(c.value)}); err != nil {
			t.Fatal(err)
		}
		if got := load(b.History()); got != c.want {
			t.Errorf("%+v: %q, want %q", c.value, got, c.want)
		}
	}
}
