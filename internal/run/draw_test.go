package run_test

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/all"
	"github.com/torture-harness/torture/targets/primary"
	"github.com/torture-harness/torture/targets/raft"
	"github.com/torture-harness/torture/targets/total"
)

// every is a manifest of nothing but all the kinds of faults there are.
func every(seed uint64) store.Manifest {
	m := store.Manifest{Seed: seed}
	for _, k := range nemesis.Kinds {
		m.Nemesis = append(m.Nemesis, string(k))
	}
	return m
}

// A seed draws all of a run that is not given, and nothing that is. What is
// drawn is different from seed to seed, and the same for one.
func TestDrawLeavesWhatIsGiven(t *testing.T) {
	drawn := map[string]map[string]bool{}
	for seed := range uint64(60) {
		m := run.Draw(raft.Target, every(seed))
		if again := run.Draw(raft.Target, every(seed)); !reflect.DeepEqual(m, again) {
			t.Fatalf("seed %d draws two runs:\n%+v\n%+v", seed, m, again)
		}
		text, err := json.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(text, &fields); err != nil {
			t.Fatal(err)
		}
		for name, value := range fields {
			if drawn[name] == nil {
				drawn[name] = map[string]bool{}
			}
			drawn[name][string(value)] = true
		}
		if !slices.Contains([]string{"none", "1", "2", "3"}, m.Budget) || m.Nodes < 3 || m.Nodes > 7 || m.Clients < m.Nodes {
			t.Errorf("seed %d: %d nodes, %d clients and a budget of %s", seed, m.Nodes, m.Clients, m.Budget)
		}
		if _, err := run.NewTrial(raft.Target, m, nil); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}

		given := m
		given.Seed++
		if got := run.Draw(raft.Target, given); got.Nodes != m.Nodes || got.Clients != m.Clients || got.Rate != m.Rate || got.Budget != m.Budget ||
			got.Interval != m.Interval || got.Keys != m.Keys && m.Keys != "" || m.Load != nil && !reflect.DeepEqual(got.Load, m.Load) || got.Conditions != m.Conditions ||
			m.ServiceTime > 0 && (got.ServiceTime != m.ServiceTime || got.SyncTime != m.SyncTime) {
			t.Errorf("seed %d: given\n%+v\nit draws\n%+v", seed, given, got)
		}
	}
	for _, name := range []string{"nodes", "clients", "rate", "load", "keys", "flags", "nemesis", "interval", "budget", "quiet", "conditions", "service-time", "sync-time"} {
		if len(drawn[name]) < 3 {
			t.Errorf("%s: 60 seeds draw %d different ones: %v", name, len(drawn[name]), drawn[name])
		}
	}
}

// Whatever is drawn, the target promises something, and in most runs all that it promises
// by default, if not more.
func TestDrawStaysWithinThePromise(t *testing.T) {
	leases, synced, runs, weaker := 0, 0, 0, 0
	for _, target := range all.Targets() {
		for _, w := range target.Workloads {
			for seed := range uint64(60) {
				m := every(seed)
				m.Workload = w.Name
				m.Nemesis = slices.DeleteFunc(m.Nemesis, func(k string) bool { return !slices.Contains(target.Faults, nemesis.Kind(k)) })
				m = run.Draw(target, m)
				want := target.Guarantees(w.Name, target.Defaults(), m.Nemesis)
				flags := target.Defaults()
				for name, value := range m.Flags {
					flags[name] = value
				}
				got := target.Guarantees(w.Name, flags, m.Nemesis)
				if len(got) == 0 && len(want) > 0 {
					t.Errorf("%s/%s seed %d: %v under %v is promised nothing, by default %q", target.Name, w.Name, seed, m.Flags, m.Nemesis, want)
				}
				if runs++; slices.ContainsFunc(want, func(g string) bool { return !slices.Contains(got, g) }) {
					weaker++
				}
				if flags["reads"] == "lease" {
					leases++
				}
				if flags["sync"] == "quorum" {
					synced++
				}
			}
		}
	}
	if weaker == 0 || weaker > runs/3 {
		t.Errorf("%d of %d runs are promised less than by default: want some, and at most a third", weaker, runs)
	}
	if leases == 0 {
		t.Error("no seed reads by leases, which is promised the same unless clocks are wrong")
	}
	if synced == 0 {
		t.Error("no seed waits for a quorum of copies, by which more is promised")
	}
}

// A bug has the flags and the faults that it needs, and room for them.
func TestDrawKeepsWhatABugNeeds(t *testing.T) {
	for _, target := range all.Targets() {
		for _, b := range target.Bugs {
			for seed := range short.Rounds(uint64(30)) {
				m := every(seed)
				m.Bug = b.Name
				m.Nemesis = slices.DeleteFunc(m.Nemesis, func(k string) bool { return !slices.Contains(target.Faults, nemesis.Kind(k)) })
				m = run.Draw(target, m)
				for _, k := range b.Under {
					if !slices.Contains(m.Nemesis, string(k)) {
						t.Errorf("%s %s, seed %d: %v lack %s", target.Name, b.Name, seed, m.Nemesis, k)
					}
				}
				tr, err := run.NewTrial(target, m, nil)
				if err != nil {
					t.Fatalf("%s %s, seed %d: %v", target.Name, b.Name, seed, err)
				}
				want := target.Defaults()
				for name, value := range b.Flags {
					want[name] = value
				}
				if !reflect.DeepEqual(tr.Manifest.Flags, want) {
					t.Errorf("%s %s, seed %d: flags %v, want %v", target.Name, b.Name, seed, tr.Manifest.Flags, want)
				}
			}
		}
	}
}

// Of kinds that the budget has no room for none is drawn; where that would leave
// nothing, there is room for one.
func TestDrawnBudgetHasRoom(t *testing.T) {
	budgets := map[string]int{}
	for seed := range uint64(100) {
		m := run.Draw(total.Target, store.Manifest{Seed: seed, Nemesis: []string{"kill", "loss"}})
		if budgets[m.Budget]++; m.Budget == "none" && slices.Contains(m.Nemesis, "kill") {
			t.Errorf("seed %d: kills with a budget of none", seed)
		}
		if m = run.Draw(total.Target, store.Manifest{Seed: seed, Nemesis: []string{"kill"}}); m.Budget == "none" {
			t.Errorf("seed %d: nothing but kills, and a budget of none", seed)
		}
		if m = run.Draw(primary.Target, store.Manifest{Seed: seed, Nemesis: []string{"kill"}, Budget: "all"}); m.Budget != "all" {
			t.Errorf("seed %d: a budget of %s where all was given", seed, m.Budget)
		}
	}
	if len(budgets) < 3 {
		t.Errorf("drawn budgets %v: want none, 1 and 2 at least", budgets)
	}
}

// Every load has a phase in which there are writes and no lull: else nothing
// could be seen of the logs of some runs.
func TestDrawnLoadsHaveWrites(t *testing.T) {
	reads, lulls := 0, 0
	for seed := range uint64(300) {
		m := run.Draw(primary.Target, every(seed))
		writes := len(m.Load) == 0
		for _, p := range m.Load {
			slowest := slices.MinFunc(m.Load, func(a, b store.Phase) int { return cmp.Compare(a.Rate, b.Rate) })
			switch {
			case p.Reads:
				reads++
			case p.Rate == slowest.Rate && len(m.Load) > 1:
				lulls++
			}
			writes = writes || !p.Reads && p.Rate >= m.Rate/8
		}
		if !writes {
			t.Errorf("seed %d: no writes in %+v, or hardly any, at %v a second", seed, m.Load, m.Rate)
		}
	}
	if reads == 0 || lulls == 0 {
		t.Errorf("%d phases of reads, %d slow ones: want some of either", reads, lulls)
	}
}

// A node that is slow keeps up all the same with the rate that was drawn or given.
func TestDrawnNodesKeepUp(t *testing.T) {
	slow := 0
	for seed := range uint64(300) {
		m := every(seed)
		m.Rate = []float64{0, 5000}[seed%2]
		m = run.Draw(raft.Target, m)
		if m.ServiceTime > 0 {
			slow++
		}
		// An operation costs a leader of seven some twenty events and a few syncs.
		if busy := m.Rate * (20*m.ServiceTime + 4*m.SyncTime).Seconds(); busy > 0.5 {
			t.Errorf("seed %d: at %v operations a second, %v for an event and %v for a sync, the leader is busy for %.2f of its time", seed, m.Rate, m.ServiceTime, m.SyncTime, busy)
		}
	}
	if slow < 60 || slow > 150 {
		t.Errorf("%d of 300 seeds have slow nodes, want a third", slow)
	}
}

// A flag that adds roles to the cluster is drawn only if no size, budget or aim is given.
// The cluster has room for these roles.
func TestDrawnCast(t *testing.T) {
	monitors := 0
	for seed := range uint64(200) {
		m := store.Manifest{Seed: seed, Nemesis: []string{"partition"}}
		drawn := run.Draw(primary.Target, m)
		trial, err := run.NewTrial(primary.Target, drawn, nil)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if n := len(trial.Cast.Of("monitor")); n != map[string]int{"": 0, "off": 0, "monitor": 1}[drawn.Flags["failover"]] {
			t.Fatalf("seed %d: the cast is %v with flags %v", seed, trial.Cast, drawn.Flags)
		} else {
			monitors += n
		}
		for _, given := range []store.Manifest{{Nodes: 5}, {Budget: "1"}, {Aim: "one"}} {
			given.Seed, given.Nemesis = seed, m.Nemesis
			if flags := run.Draw(primary.Target, given).Flags; flags["failover"] != "" {
				t.Fatalf("seed %d: drawn flags %v", seed, flags)
			}
		}
	}
	if monitors < 20 || monitors > 100 {
		t.Errorf("%d of 200 clusters have a monitor, want about a quarter", monitors)
	}
}

// The workload is drawn unless it is given, or a bug has one.
func TestDrawnWorkload(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(200) {
		m := every(seed)
		seen[run.Draw(raft.Target, m).Workload]++
		if m.Workload = "set"; run.Draw(raft.Target, m).Workload != "set" {
			t.Fatalf("seed %d: drawn though it is given", seed)
		}
		m.Workload, m.Bug = "", "retry-applies-twice"
		if tr, err := run.NewTrial(raft.Target, run.Draw(raft.Target, m), nil); err != nil || tr.Workload.Name != "append" {
			t.Fatalf("seed %d: the bug gets the workload %v, %v", seed, tr.Workload.Name, err)
		}
	}
	if len(seen) != len(raft.Target.Workloads) || seen["register"] < 100 {
		t.Errorf("200 seeds draw %v: want all workloads, and register in most", seen)
	}
}

// An aim for one kind of fault keeps that kind in every run. An aim for any kind may fit
// none that a seed draws.
func TestDrawWithAim(t *testing.T) {
	for seed := range uint64(100) {
		for _, aim := range []string{"partition=bridge", "bridge", "kill=primaries; partition = halves"} {
			m := store.Manifest{Seed: seed, Nemesis: []string{"partition", "kill", "loss"}, Aim: aim}
			m = run.Draw(raft.Target, m)
			if _, err := run.NewTrial(raft.Target, m, nil); err != nil {
				t.Fatalf("seed %d, aim %s, faults %v: %v", seed, aim, m.Nemesis, err)
			}
			if aim != "bridge" && !slices.Contains(m.Nemesis, "partition") {
				t.Fatalf("seed %d, aim %s: faults %v", seed, aim, m.Nemesis)
			}
		}
	}
}

// If clients wait longer for answers, more of them keep up the load.
func TestMoreClientsIfTheyWaitLonger(t *testing.T) {
	patient := raft.Target
	patient.Timeout = func(node.Options) time.Duration { return 10 * time.Second }
	for seed := range uint64(20) {
		few, many := run.Draw(raft.Target, every(seed)), run.Draw(patient, every(seed))
		if many.Clients != 10*few.Clients {
			t.Errorf("seed %d: %d clients if they wait for 10 s, and %d if for 1 s", seed, many.Clients, few.Clients)
		}
	}
	tr, err := run.NewTrial(patient, store.Manifest{Nodes: 3}, nil)
	if err != nil || tr.Manifest.Clients != 60 || tr.Manifest.Timeout != 10*time.Second {
		t.Errorf("by default %d clients, which wait for %v, %v", tr.Manifest.Clients, tr.Manifest.Timeout, err)
	}
}

// Some runs have outages that outlast an election by far, and most have short ones.
func TestDrawHasLongOutages(t *testing.T) {
	long := map[string]int{}
	for seed := range uint64(200) {
		for _, kind := range []string{"kill", "loss"} {
			if run.Draw(raft.Target, store.Manifest{Seed: seed, Nemesis: []string{kind}}).Interval >= 3*time.Second {
				long[kind]++
			}
		}
	}
	if long["kill"] < 40 || long["kill"] > 80 || long["loss"] > 0 {
		t.Errorf("runs with long faults among 200: %v, want about 60 with kill and none with loss", long)
	}
}
