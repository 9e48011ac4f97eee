package hunt

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/downtime"
)

func TestShardsAddUpTheirOutages(t *testing.T) {
	of := func(fault string, seconds float64) downtime.Outage {
		kind, _, _ := strings.Cut(fault, "-")
		return downtime.Outage{Fault: fault, Kind: kind, Duration: time.Duration(seconds * float64(time.Second))}
	}
	var sum Tally
	for seed, outages := range [][]downtime.Outage{
		{of("kill-1", 0.3), of("kill-1", 1.5), of("kill-2", 1)},
		{of("kill-1", 40.123), of("", 0.5)},
		nil,
	} {
		s := Seed{Seed: uint64(seed)}
		s.SetResult(histories.History{}, checker.Result{Verdict: checker.Valid, Stats: map[string]any{downtime.OutagesStat: outages}})
		var shard, stored Tally
		shard.add(s, false)
		if err := json.Unmarshal(histories.Encode(shard), &stored); err != nil {
			t.Fatal(err)
		}
		sum.Add(&stored)
	}
	const want = "\n  kill: median 1.50s, worst 40.12s in seed 1 (3 outages)\n  none: median 0.50s, worst 0.50s in seed 1 (1 outage)"
	if !strings.HasSuffix(sum.String(), want) {
		t.Errorf("got %s", &sum)
	}
}
