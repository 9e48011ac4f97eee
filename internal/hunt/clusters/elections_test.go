package clusters

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/results/conduct"
)

func TestFirstFailoverDecidesOnBriefWaitsForALeader(t *testing.T) {
	for name, c := range map[string]struct {
		election, away time.Duration
		wantsBrief     bool
	}{
		"a quick election":         {2 * time.Second, 3 * time.Second, true},
		"a lease of 20 s":          {14 * time.Second, 15 * time.Second, false},
		"a shard without replicas": {0, sequence.LeaseMax, false},
	} {
		for _, first := range []uint64{0, 300, 7001} {
			q := NewQueue(planOfDatabase(t, 3), shareFrom(first))
			m, ops := q.Manifest(q.Next()), injection("partition", "n1", true)
			ops[0].Ext = map[string]json.RawMessage{"sequence": histories.Encode(map[string]any{"election": c.election})}
			for _, node := range []string{"n2", "n3"} {
				for _, event := range []histories.Type{histories.Invoke, histories.OK} {
					ops = append(ops, histories.Op{Time: histories.Time(c.away), Type: event, F: "add", Node: node})
				}
			}
			q.Done(hunt.Seed{Seed: m.Seed, Verdict: checker.Valid}, &conduct.Outcome{Manifest: m, State: store.Complete, History: historyOf(t, ops)})
			brief := count(model{}.hunt(t, q, 40), func(m store.Manifest) bool {
				l := q.laneOf(m.Seed).lead
				return l.elects && !l.awaitsLease
			})
			if (brief > 0) != c.wantsBrief {
				t.Errorf("%s, from seed %d: %d of 40 runs wait briefly for a leader", name, first, brief)
			}
		}
	}
}
