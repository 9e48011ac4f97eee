package all

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/interimtest"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

// provocation is a configuration in which a permitted anomaly appears. The faults come from
// the script or, without one, from the seed. The search begins with the manifest's seed,
// with which the anomaly has appeared before.
type provocation struct {
	manifest store.Manifest
	script   []histories.Op
}

// provocations holds a provocation for each permit, by target and anomaly.
var provocations = map[string]provocation{
	"2pc/blocked":                           {manifest: store.Manifest{Nemesis: []string{"kill"}}},
	"causal/total-order":                    {},
	"chain/stale-read":                      {manifest: store.Manifest{TimeLimit: 8 * time.Second}, script: slowed()},
	"chain/stale-epoch-answer":              {manifest: store.Manifest{TimeLimit: 8 * time.Second}, script: slowed()},
	"chain/overlapping-leases":              {manifest: store.Manifest{TimeLimit: 8 * time.Second}, script: slowed()},
	"primary/stale-read":                    {manifest: store.Manifest{Nemesis: []string{"delay"}}},
	"primary/stale-at-failover":             {manifest: store.Manifest{Seed: 2, Nemesis: []string{"partition"}}},
	"primary/lost-at-failover":              {manifest: store.Manifest{Seed: 2, Nemesis: []string{"partition"}}},
	"primary/split-brain":                   {manifest: store.Manifest{Seed: 7, Nemesis: []string{"partition"}}},
	"primary/back-at-failover":              {manifest: store.Manifest{Seed: 2, Nemesis: []string{"partition"}}},
	"idempotency/duplicate-after-retention": {manifest: store.Manifest{Nemesis: []string{"client"}}},
	"idempotency/cached-error":              {},
	"idempotency/duplicate-effect":          {manifest: store.Manifest{Nemesis: []string{"client"}}},
	"idempotency/different-reply":           {manifest: store.Manifest{Nemesis: []string{"client"}}},
	"idempotency/payload-mismatch-accepted": {},
	"idempotency/refused-after-recovery":    {manifest: store.Manifest{Workload: "service", Nemesis: []string{"kill"}}},
	"raft/stale-read":                       {manifest: store.Manifest{Clients: 300, Rate: 400, TimeLimit: 8 * time.Second}, script: outpaced()},
	"raft/overlapping-leases":               {manifest: store.Manifest{Clients: 300, Rate: 400, TimeLimit: 8 * time.Second}, script: outpaced()},
	"retry/duplicate-effect":                {manifest: store.Manifest{Nemesis: []string{"kill"}}},
	"retry/thundering-herd":                 {manifest: store.Manifest{Clients: 200, Rate: 300, Nemesis: []string{"kill"}}},
	"crdt/stale-read":                       {},
	"crdt/lost-to-concurrent":               {},
	"fifo/causal-order":                     {},
	"fifo/lost-at-disconnect":               {manifest: store.Manifest{Nemesis: []string{"kill"}}},
	"gossip/stale-read":                     {},
	"gossip/lost-to-concurrent":             {},
	"gossip/lost-to-seen":                   {manifest: store.Manifest{Nemesis: []string{"clock"}}},
	"shard-range/scan-not-atomic":           {manifest: store.Manifest{Seed: 11, Workload: "scan", Nemesis: []string{"delay"}}},
	"shard-hash/scan-not-atomic":            {manifest: store.Manifest{Seed: 7, Workload: "scan", Nemesis: []string{"delay"}}},
	"shard-ring/scan-not-atomic":            {manifest: store.Manifest{Seed: 10, Workload: "scan", Nemesis: []string{"delay"}}},
	"breaker/refused-after-recovery":        {manifest: store.Manifest{Nemesis: []string{"kill"}}},
}

// outpaced returns a script that isolates two nodes, possibly with the leader, from three
// whose clocks run twice as fast. These elect a new leader before the old one's lease ends
// by its own clock. Many clients are necessary: most of them wait for writes that cannot
// succeed, and others must still read.
func outpaced() (script []histories.Op) {
	slow, fast := []string{"n1", "n2"}, []string{"n3", "n4", "n5"}
	drop := map[string][]string{}
	for _, a := range slow {
		for _, b := range fast {
			drop[a], drop[b] = append(drop[a], b), append(drop[b], a)
		}
	}
	at := func(t time.Duration, op histories.Op) {
		op.Time = histories.Time(t)
		script = append(script, op)
	}
	drift := nemesis.Fault{ID: "drift", Kind: nemesis.Clock, Targets: fast, Params: nemesis.Params{Shape: "drift", Drift: 1}}
	cut := nemesis.Fault{ID: "cut", Kind: nemesis.Partition, Params: nemesis.Params{Drop: drop}}
	at(4000*time.Millisecond, nemesis.InjectOp(drift))
	at(4200*time.Millisecond, nemesis.InjectOp(cut))
	at(6000*time.Millisecond, nemesis.CureOp(cut))
	at(6100*time.Millisecond, nemesis.CureOp(drift))
	return script
}

// slowed returns a script that isolates the tail of a chain, whose clock is slow. The tail
// still believes in its lease when the others continue without it.
func slowed() []histories.Op {
	drop := map[string][]string{"n6": {"n1", "n2", "n3", "n4", "n5"}}
	for _, other := range drop["n6"] {
		drop[other] = []string{"n6"}
	}
	drift := nemesis.InjectOp(nemesis.Fault{ID: "drift", Kind: nemesis.Clock, Targets: []string{"n6"}, Params: nemesis.Params{Shape: "drift", Drift: -0.8}})
	cut := nemesis.InjectOp(nemesis.Fault{ID: "cut", Kind: nemesis.Partition, Params: nemesis.Params{Drop: drop}})
	drift.Time, cut.Time = histories.Time(2*time.Second), histories.Time(3*time.Second)
	return []histories.Op{drift, cut}
}

// Every permitted anomaly appears within 200 runs. The run is then valid and reports it. An
// anomaly that never appears need not be permitted: the target could promise more.
func TestPermits(t *testing.T) {
	short.Skip(t, "the search for anomalies in many runs")
	for _, target := range Targets() {
		for _, p := range target.Permits {
			t.Run(target.Name+"/"+p.Anomaly+"/"+flagsOf(p.When), func(t *testing.T) {
				how, ok := provocations[target.Name+"/"+p.Anomaly]
				if !ok {
					t.Fatal("provocations, in targets/all/permits_test.go, does not say how to provoke it")
				}
				how.manifest.Flags = p.When
				from := max(how.manifest.Seed, *first)
				for n := range uint64(200) {
					how.manifest.Seed = from + n
					trial, err := run.NewTrial(target, how.manifest, how.script)
					if err != nil {
						t.Fatal(err)
					}
					h, r, err := trial.Simulate(context.Background())
					if err != nil {
						t.Fatal(err)
					}
					if !has(r.Permitted, p.Anomaly) {
						continue
					}
					i := slices.IndexFunc(r.Permitted, func(a checker.Anomaly) bool { return a.Kind == p.Anomaly })
					t.Logf("in run %d: %s", n+1, r.Permitted[i].Why)
					interimtest.NoFalseAlarm(t, trial, h, r.Verdict)
					if r.Verdict != checker.Valid {
						t.Errorf("seed %d: %v %s%s", how.manifest.Seed, r.Verdict, r.Why, anomalies(r))
					}
					return
				}
				t.Errorf("no run of 200 shows it")
			})
		}
	}
}

func has(all []checker.Anomaly, kind string) bool {
	return slices.ContainsFunc(all, func(a checker.Anomaly) bool { return a.Kind == kind })
}

// A permit does not excuse other anomalies, and none outside of its flags and faults.
func TestPermitsExcuseNothingElse(t *testing.T) {
	short.Skip(t, "the search for anomalies in many runs")
	primary, err := Targets().Named("primary")
	if err != nil {
		t.Fatal(err)
	}
	_, r := simulate(t, primary, store.Manifest{Seed: *first, Bug: "replica-accepts-writes", Nemesis: []string{"delay"}})
	if r.Verdict != checker.Invalid || !has(r.Anomalies, "replica-wrote") || has(r.Anomalies, "stale-read") || !has(r.Permitted, "stale-read") {
		t.Errorf("%v %v, permitted %d%s", r.Verdict, run.Kinds(r), len(r.Permitted), anomalies(r))
	}
	raft, err := Targets().Named("raft")
	if err != nil {
		t.Fatal(err)
	}
	m := store.Manifest{Bug: "local-reads", Flags: map[string]string{"reads": "lease"}}
	m.Seed = *first
	for range 10 { // without clock faults
		m.Nemesis = []string{"partition"}
		if _, r := simulate(t, raft, m); has(r.Permitted, "stale-read") {
			t.Errorf("seed %d: a stale read is permitted although no clock was touched", m.Seed)
		} else if has(r.Anomalies, "stale-read") {
			return
		}
		m.Seed++
	}
	t.Errorf("no stale read in 10 runs of raft with local reads")
}

// A permit does not cover anomalies from before the first of its faults.
func TestPermitsFromTheFaultOn(t *testing.T) {
	raft, err := Targets().Named("raft")
	if err != nil {
		t.Fatal(err)
	}
	trial, err := run.NewTrial(raft, store.Manifest{Flags: map[string]string{"reads": "lease"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	drift := nemesis.InjectOp(nemesis.Fault{ID: "clock-1", Kind: nemesis.Clock, Targets: []string{"n1"}, Params: nemesis.Params{Shape: "drift", Drift: 1}})
	call := func(f, asked, answer string) []histories.Op {
		op := histories.Op{Type: histories.Invoke, F: f, Key: []byte(`"k0"`), Value: []byte(asked)}
		done := op
		done.Type, done.Value = histories.OK, []byte(answer)
		return []histories.Op{op, done}
	}
	stale := slices.Concat(call("write", "1", "1"), call("write", "2", "2"), call("read", "null", "1"), call("read", "null", "2"))
	for _, test := range []struct {
		name string
		ops  []histories.Op
		want bool
	}{
		{"before", append([]histories.Op{drift}, stale...), true},
		{"after", append(slices.Clone(stale), drift), false},
		{"none", stale, false},
	} {
		var b histories.Builder
		for _, op := range test.ops {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		r := trial.Checker().Check(t.Context(), b.History())
		if has(r.Permitted, "stale-read") != test.want || has(r.Anomalies, "stale-read") == test.want {
			t.Errorf("a clock fault %s: permitted %+v, anomalies %+v", test.name, r.Permitted, r.Anomalies)
		}
	}
}
