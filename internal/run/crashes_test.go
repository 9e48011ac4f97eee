package run_test

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/crdt"
)

// Swarm runs often have both kinds of crashes, but never one that the user has left out.
func TestSwarmDrawsBothCrashes(t *testing.T) {
	both, either := 0, 0
	for seed := range uint64(300) {
		m := store.Manifest{Seed: seed, Budget: "1", Nemesis: []string{"delay", "kill", "loss", "pause", "power"}}
		kinds := run.Draw(crdt.Target, m).Nemesis
		if kill, power := slices.Contains(kinds, "kill"), slices.Contains(kinds, "power"); kill && power {
			both++
		} else if kill || power {
			either++
		}
		m.Nemesis = m.Nemesis[:4]
		if slices.Contains(run.Draw(crdt.Target, m).Nemesis, "power") {
			t.Fatalf("seed %d adds power to %v", seed, m.Nemesis)
		}
	}
	if both < either {
		t.Errorf("%d runs have both kinds of crashes, and %d only one: want more with both", both, either)
	}
}

// A missing sync is an anomaly only in a run that can lose power. A run with series of crashes
// replays by its schedule.
func TestMissingSyncNeedsPower(t *testing.T) {
	for _, kinds := range [][]string{{"kill"}, {"kill", "power"}} {
		m := store.Manifest{Bug: "start-before-sync", World: "sim", Nemesis: kinds, Rate: 30, Interval: 300 * time.Millisecond, TimeLimit: 10 * time.Second, Recovery: time.Second}
		simulate := func(script []histories.Op) (crashes []string, h histories.History, anomalies []string) {
			tr, err := run.NewTrial(crdt.Target, m, script)
			if err != nil {
				t.Fatal(err)
			}
			h, r, err := tr.Simulate(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, op := range h.All() {
				if op.F == histories.CrashRecord {
					crashes = append(crashes, op.Time.String()+op.Process.String()+string(op.Value))
				}
			}
			return crashes, h, run.Kinds(r)
		}
		crashes, h, anomalies := simulate(nil)
		if slices.Contains(anomalies, "acted-before-sync") != slices.Contains(kinds, "power") {
			t.Errorf("%v: anomalies %v", kinds, anomalies)
		}
		if again, _, _ := simulate(run.Schedule(h)); len(crashes) == 0 || !slices.Equal(again, crashes) {
			t.Errorf("%v: the replay crashes at\n%v, want\n%v", kinds, again, crashes)
		}
	}
}
