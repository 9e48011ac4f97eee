package run_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets/total"
)

// A broadcast is answered when it has been to the sequencer, n1, and back: from another
// region that takes twice as long as a message to there, and from the same no longer
// than in one rack.
func TestLatency(t *testing.T) {
	short.Skip(t, "more runs than one")
	for latency, way := range map[string]time.Duration{"": 0, "lan": time.Millisecond, "wan": 40 * time.Millisecond, "geo": 120 * time.Millisecond} {
		tr, err := run.NewTrial(total.Target, store.Manifest{Seed: 1, Latency: latency, TimeLimit: 10 * time.Second}, nil)
		if err != nil {
			t.Fatal(err)
		}
		h, r, err := tr.Simulate(context.Background())
		if err != nil || r.Verdict != checker.Valid {
			t.Fatalf("%q: %s, %v", latency, r.Verdict, err)
		}
		for c := range h.Spans() {
			node := h.Node(c.Begin)
			if h.F(c.Begin) != "broadcast" || c.Outcome != histories.OK {
				continue
			}
			least := 2 * way
			if node == "n1" || node == "n4" {
				least = 0
			}
			if took := (h.Time(c.End) - h.Time(c.Begin)).Duration(); took < least || took > least+90*time.Millisecond {
				t.Errorf("%q: op %d at %s took %v, want about %v", latency, c.Begin, node, took, least)
				break
			}
		}
	}
	if _, err := run.NewTrial(total.Target, store.Manifest{Latency: "moon"}, nil); err == nil || !strings.Contains(err.Error(), "lan, wan, geo") {
		t.Errorf("error %v, want one that says what there is", err)
	}
}
