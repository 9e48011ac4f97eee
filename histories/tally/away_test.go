package tally

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

func TestSystemAways(t *testing.T) {
	for _, c := range []struct {
		f, err    string
		successes int // beside three failures
		away      bool
	}{
		{"enqueue", "TCPConnectionFailed", 0, true},
		{"enqueue", "TCPConnectionFailed", 1, true},
		{"enqueue", "TCPConnectionFailed", 3, false},
		{"write", "not-leader", 0, true},
		{"write", "not-leader", 1, false},
		{"cas", "mismatch", 0, false},
		{"acquire", "held", 0, false},
		{"txn", "error 1213", 1, false},
		{"txn", "error 2002", 0, true},
	} {
		var b histories.Builder
		for i := range 3 + c.successes {
			begin := histories.Op{Time: histories.Time(time.Second), Type: histories.Invoke, Process: histories.Process(i), Node: "n1", F: c.f}
			end := begin
			if end.Type = histories.OK; i < 3 {
				end.Type, end.Error = histories.Fail, c.err
			}
			if b.Add(begin) != nil || b.Add(end) != nil {
				t.Fatal("the history is malformed")
			}
		}
		if got := SystemAways(b.History()); slices.Equal(got, []Away{{"n1", time.Second}}) != c.away {
			t.Errorf("%+v: got %v", c, got)
		}
		if got := Aways(b.History()); got != nil {
			t.Errorf("%+v: got %v for torture's own nodes, whose errors are all answers", c, got)
		}
	}
}
