package reach

import (
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/nemesis"
)

func TestCountsOfRunsAddUp(t *testing.T) {
	ops := []histories.Op{logevent.Op("n1", "snapshot"), logevent.Op("n2", "snapshot")}
	for _, seen := range [][2]string{{"n1", "leader"}, {"n1", ""}, {"n1", "leader"}, {"n2", "leader"}, {"n1", ""}} {
		ops = append(ops, histories.Op{Process: histories.Named(seen[0]), Type: histories.Info, F: histories.SeenRoleRecord, Value: histories.Encode(histories.Role{Role: seen[1]})})
	}
	for _, point := range []*nemesis.Point{nil, {Side: "after", Call: "write", File: "missed"}, {Side: "before", Call: "sync", File: "log", Node: "n1"}} {
		op := histories.Op{Process: nemesis.Kill.Process(), Type: histories.Invoke, F: histories.Inject}
		done := op
		done.Type, done.Value = histories.OK, histories.Encode(nemesis.Evidence{Verified: true, Point: point})
		ops = append(ops, op, done)
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	var sum Counts
	for _, h := range []histories.History{h, {}, h} {
		sum.Add(Of(h, []string{"snapshot", "catch-up"}))
	}
	reached, never := sum.Phrases()
	if reached != "snapshot (4), change of leader (2), 1 crash point" || never != "catch-up" || sum.CrashPoints["before sync log"] != 2 {
		t.Errorf("reached %q, and never %q: %+v", reached, never, sum)
	}
}
