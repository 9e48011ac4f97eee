package run

import (
	"context"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/targets/gossip"
)

// A cancelled context fails each simulation, so only a remembered outcome can succeed.
func TestShrinkerPlaysEachScriptOnce(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := &shrinker{ctx: ctx, target: gossip.Target, played: map[playID]playOutcome{}}
	tr, err := NewTrial(gossip.Target, store.Manifest{TimeLimit: 200 * time.Millisecond}, nil)
	if err != nil {
		t.Fatal(err)
	}
	whole, _, err := tr.Simulate(ctx)
	if err != nil {
		t.Fatal(err)
	}
	s.manifest = tr.Manifest
	m, script := s.until(histories.Time(time.Second)), Schedule(whole)[:2]
	first, _, err := s.play(m, script)
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if again, _, err := s.play(m, script); err != nil || !sameOps(again, first) {
		t.Errorf("the same script has %d ops and the error %v: want the %d ops of its first play", again.Len(), err, first.Len())
	}
	if _, _, err := s.play(m, script[:1]); err == nil {
		t.Error("another script got a remembered outcome")
	}
	m.Seed++
	if _, _, err := s.play(m, script); err == nil {
		t.Error("another seed got a remembered outcome")
	}
}

func TestFirstAnomalyTime(t *testing.T) {
	h, err := histories.Of(histories.Op{Process: 10, Type: histories.Invoke, F: "read", Time: 10}, histories.Op{Process: 20, Type: histories.Invoke, F: "read", Time: 20}, histories.Op{Process: 30, Type: histories.Invoke, F: "read", Time: 30})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		anomalies []checker.Anomaly
		want      histories.Time
	}{
		{[]checker.Anomaly{{Ops: []int{0, 2}}, {Ops: []int{1, 0}}}, 20},
		{[]checker.Anomaly{{Ops: []int{2}}, {}}, 0},
	} {
		s := &shrinker{best: &Shrunk{Manifest: store.Manifest{End: 40}, History: h, Result: checker.Result{Anomalies: c.anomalies}}}
		if got := s.firstAnomalyTime(); got != c.want {
			t.Errorf("anomalies %v: got %v, want %v", c.anomalies, got, c.want)
		}
	}
}
