package clusters

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A model decides the results of a hunt's runs. With the zero value, all runs are valid, and all nodes take writes.
type model struct {
	unseen    string                    // a kind of fault that is never verified
	fails     func(store.Manifest) bool // reports whether the run loses a write
	known     bool                      // --known lists that loss
	writers   []string
	snapshots func(store.Manifest) int // returns how many the run takes
	damage    []histories.Op           // the records of each run with corruptions
}

// hunt returns the first runs of q. The faults of a survey strike each node, and all others only the first one.
func (w model) hunt(t *testing.T, q *Queue, runs int) (all []store.Manifest) {
	for range runs {
		m := q.Manifest(q.Next())
		nodes, l := q.plan.cluster().Nodes, q.laneOf(m.Seed).lead
		var ops []histories.Op
		writers := w.writers
		if writers == nil {
			writers = nodes
		}
		for _, node := range writers {
			ops = append(ops, histories.Op{Type: histories.Invoke, F: "write", Node: node}, histories.Op{Type: histories.OK, F: "write", Node: node})
		}
		if !l.survey {
			nodes = nodes[:1]
		}
		for _, kind := range m.Nemesis {
			for _, node := range nodes {
				ops = append(ops, injection(kind, node, kind != w.unseen)...)
			}
		}
		if slices.Contains(m.Nemesis, "corrupt") {
			ops = append(ops, w.damage...)
		}
		s := hunt.Seed{Seed: m.Seed, Verdict: checker.Valid}
		if w.fails != nil && w.fails(m) {
			s.Verdict, s.Known, s.Symptoms = checker.Invalid, w.known, []hunt.Symptom{{Anomaly: "lost", Faults: m.Nemesis}}
		}
		o := &conduct.Outcome{Manifest: m, History: historyOf(t, ops), Exposed: []string{string(l.defect)}}
		if w.snapshots != nil {
			o.Reached.Events = map[string]int{"snapshot": w.snapshots(m)}
		}
		q.Done(s, o)
		all = append(all, m)
	}
	return all
}

func injection(kind, node string, verified bool) []histories.Op {
	f := nemesis.Fault{ID: kind + "-" + node, Kind: nemesis.Kind(kind), Targets: []string{node}}
	return []histories.Op{
		{Type: histories.Invoke, Process: f.Kind.Process(), F: histories.Inject, Value: histories.Encode(f)},
		{Type: histories.OK, Process: f.Kind.Process(), F: histories.Inject, Value: histories.Encode(nemesis.Evidence{Verified: verified})},
	}
}

func historyOf(t *testing.T, ops []histories.Op) histories.History {
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func shareFrom(first uint64) hunts.Share { return hunts.Share{First: first, Stride: 1, Seeds: 1000} }

func count(runs []store.Manifest, match func(store.Manifest) bool) int {
	return len(slices.DeleteFunc(slices.Clone(runs), func(m store.Manifest) bool { return !match(m) }))
}

func hasPower(m store.Manifest) bool { return slices.Contains(m.Nemesis, "power") }

func TestEachSeedComesOnce(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	for _, share := range []hunts.Share{{Stride: 1, Seeds: 1}, {First: 1000, Stride: 3, Seeds: 200}, {First: 1, Stride: uint64(len(p.cycle)), Seeds: 20}} {
		var seeds []uint64
		for _, m := range (model{fails: hasPower, writers: []string{"n1"}}).hunt(t, NewQueue(p, share), share.Seeds) {
			seeds = append(seeds, m.Seed)
		}
		slices.Sort(seeds)
		for i, seed := range seeds {
			if seed != share.Seed(i) {
				t.Fatalf("%+v has the seeds %v", share, seeds)
			}
		}
	}
}

func TestSeedsWithoutLeadsComeInOrder(t *testing.T) {
	p, _ := planOf(t, store.Manifest{Workload: "register,set", Nemesis: []string{}})
	for i, m := range (model{}).hunt(t, NewQueue(p, shareFrom(7)), 20) {
		if m.Seed != uint64(7+i) {
			t.Fatalf("run %d has the seed %d", i, m.Seed)
		}
	}
}

func TestEarlyRunsTryEachFaultAtEachService(t *testing.T) {
	p, _ := planOfServices(t, store.Manifest{Workload: idempotency}, "lb", "app", "app", "db", "bank")
	for first := uint64(0); first < 5000; first += 333 {
		q := NewQueue(p, shareFrom(first))
		if never := q.Coverage().NeverRan; !slices.Contains(never, hunts.Fault{Kind: "delay", At: "app"}) || slices.Contains(never, hunts.Fault{Kind: "client", At: "db"}) {
			t.Fatalf("before the first run, these faults never ran: %v", never)
		}
		if (model{}).hunt(t, q, 2*len(p.surveys())); q.Coverage().NeverRanText() != "" {
			t.Errorf("from seed %d, these faults never ran: %s", first, q.Coverage().NeverRanText())
		}
	}
}

func TestPowerLossesAreWantedOnlyWhereDataIs(t *testing.T) {
	s := system.System{Name: "store", Client: &system.Program{Command: "client", Dir: t.TempDir()}, Nodes: []system.Node{
		{Name: "n1", Role: "api", Image: system.Image{Ref: "api"}, Port: 1},
		{Name: "n2", Role: "db", Image: system.Image{Ref: "db"}, Port: 1, Internal: true, Data: []string{"/data"}},
	}}
	p, _ := planOfSystem(t, store.Manifest{Nemesis: []string{"power"}, Budget: "1"}, s, Variables{})
	if got, want := p.wantedFaults(), []hunts.Fault{{Kind: "power"}, {Kind: "power", At: "db"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFaultWithoutEffectIsReportedAndGivenUp(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	q := NewQueue(p, shareFrom(0))
	runs := model{unseen: "reorder"}.hunt(t, q, 60)
	surveys := count(runs, func(m store.Manifest) bool {
		return q.laneOf(m.Seed).lead.survey && slices.Contains(m.Nemesis, "reorder")
	})
	if never := q.Coverage().NeverRanText(); never != "reorder" || surveys != leadTries {
		t.Errorf("%q never ran, after %d surveys with it", never, surveys)
	}
}

func TestToleratedFlipBringsMoreCorruptions(t *testing.T) {
	record := func(f string, value any) histories.Op {
		return histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: f, Value: histories.Encode(value)}
	}
	flip := record(corruption.DamageRecord, corruption.Damage{Shape: corruption.Flip})
	truncation := record(corruption.DamageRecord, corruption.Damage{Shape: corruption.Truncate})
	refusal := record(corruption.RefusalRecord, corruption.Refusal{Restored: true})
	p, _ := planOf(t, store.Manifest{Nemesis: []string{"kill", "partition", "power", "corrupt"}})
	for name, c := range map[string]struct {
		model
		want int
	}{
		"tolerated flip":     {model{damage: []histories.Op{flip, truncation, refusal}}, urgentTries},
		"refused flip":       {model{damage: []histories.Op{flip, refusal, truncation}}, 1},
		"other defect found": {model{damage: []histories.Op{flip}, fails: func(m store.Manifest) bool { return !slices.Contains(m.Nemesis, "corrupt") }}, urgentTries},
		"defect found":       {model{damage: []histories.Op{flip}, fails: func(store.Manifest) bool { return true }}, 1},
	} {
		q := NewQueue(p, shareFrom(0))
		aimed := func(m store.Manifest) bool { return q.laneOf(m.Seed).lead.defect == workload.UnnoticedDamage }
		if got := count(c.hunt(t, q, len(p.leads)), aimed); got != c.want {
			t.Errorf("%s: %d runs aim at corruption, want %d", name, got, c.want)
		}
	}
}

func TestVictimsCountByTheirRoleAtTheInjection(t *testing.T) {
	seen := func(node, role string) []histories.Op {
		return []histories.Op{{Type: histories.Info, Process: histories.Named(node), F: histories.SeenRoleRecord, Value: histories.Encode(histories.Role{Role: role})}}
	}
	h := historyOf(t, slices.Concat(seen("n1", "leader"), injection("kill", "n1", true), injection("stop", "n2", true),
		[]histories.Op{{Type: histories.Info, Process: histories.Named("n1"), F: histories.CrashRecord}}, injection("pause", "n1", true), injection("power", "n1", false)))
	got := faultsOf(h, nemesis.Cluster{Nodes: []string{"n1", "n2"}, Primary: "leader"})
	want := map[hunts.Fault]bool{}
	for kind, role := range map[string]string{"kill": roleLeader, "stop": roleFollower, "pause": roleFollower} {
		want[hunts.Fault{Kind: kind}], want[hunts.Fault{Kind: kind, At: role}] = true, true
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEachLeadRunsBeforeAnyRunsAgain(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	q := NewQueue(p, shareFrom(1000))
	var lanes []*lane
	for _, m := range (model{}).hunt(t, q, len(q.lanes)) {
		if l := q.laneOf(m.Seed); !l.lead.survey {
			lanes = append(lanes, l)
		}
	}
	for i, l := range lanes[:len(q.lanes)-len(p.surveys())] {
		if slices.Contains(lanes[:i], l) {
			t.Errorf("the lead %+v comes again in place %d", l.lead, i)
		}
	}
}

func TestLeadWithoutAChanceGetsASecondTrySoon(t *testing.T) {
	for hadChance, want := range map[bool]float64{false: secondTry, true: 1} {
		if turn := (&lane{weight: 1, tries: 1, hadChance: hadChance}).turn(1); turn != want {
			t.Errorf("after a run with a chance (%v), the turn is %v, want %v", hadChance, turn, want)
		}
	}
}

func TestLeadsGetTheirShares(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	q := NewQueue(p, shareFrom(0))
	model{}.hunt(t, q, 3*len(p.cycle))
	for _, l := range q.lanes {
		if !l.lead.survey && (l.tries < 3*l.weight || l.tries > 4*l.weight) {
			t.Errorf("the lead %+v with the weight %d has %d runs in three cycles", l.lead, l.weight, l.tries)
		}
	}
}

func TestOtherSeedsBeginWithOtherLeads(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	leads := map[int]bool{}
	for night := range uint64(10) {
		for _, m := range (model{}).hunt(t, NewQueue(p, shareFrom(night*1000000)), 8) {
			leads[p.leadOf(m.Seed)] = true
		}
	}
	if len(leads) < len(p.leads)*3/4 {
		t.Errorf("ten hunts of eight runs have followed %d of %d leads", len(leads), len(p.leads))
	}
}

func TestLaterRunsPreferUntriedPairs(t *testing.T) {
	p, _ := planOf(t, store.Manifest{Workload: "register,set,queue"})
	q := NewQueue(p, shareFrom(0))
	model{}.hunt(t, q, 60)
	unchosen := newExperience() // of the same number of runs of each lead, taken in their order
	for seed := range uint64(1000) {
		if l := q.laneOf(seed); l.tries > 0 {
			l.tries--
			unchosen.begin(featuresOf(p.Manifest(seed)))
		}
	}
	if len(q.pairs) <= len(unchosen.pairs) {
		t.Errorf("the runs have %d pairs, against %d without a choice", len(q.pairs), len(unchosen.pairs))
	}
}

func TestHuntMovesOnAfterAFind(t *testing.T) {
	short.Skip(t, "hunts of many seeds")
	p, _ := planOf(t, store.Manifest{Workload: "register,set"})
	for name, fails := range map[string]func(store.Manifest) bool{
		"power": hasPower,
		"crash": func(m store.Manifest) bool { return hasPower(m) || slices.Contains(m.Nemesis, "kill") },
		"any outage": func(m store.Manifest) bool {
			return slices.ContainsFunc(m.Nemesis, func(k string) bool { return nemesis.Kind(k).Disabling() })
		},
		"workload": func(m store.Manifest) bool { return m.Workload == "set" },
		"variant":  func(m store.Manifest) bool { return slices.Contains(m.Variants, variant.ManyKeys) },
	} {
		for _, known := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " known ", known), func(t *testing.T) {
				usual := count(model{}.hunt(t, NewQueue(p, shareFrom(0)), 60), fails)
				found := count(model{fails: fails, known: known}.hunt(t, NewQueue(p, shareFrom(0)), 60), fails)
				odds := func(n int) float64 { return float64(n) / float64(60-n) }
				if t.Logf("%d of 60 runs, against %d", found, usual); odds(found) > odds(usual)/3 {
					t.Errorf("%d runs show the defect, and %d would without moving on", found, usual)
				}
			})
		}
	}
}

func TestFaultOfAFindStillRuns(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	if runs := (model{fails: hasPower}).hunt(t, NewQueue(p, shareFrom(0)), 150); count(runs[50:], hasPower) == 0 {
		t.Error("no later run has a power loss, which could show a second defect")
	}
}

func TestHuntStopsWaitingForAFailoverThatNeverComes(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	waits := func(writers ...string) (elections, leases int) {
		q := NewQueue(p, shareFrom(0))
		model{writers: writers}.hunt(t, q, 100)
		for _, l := range q.lanes {
			if l.lead.awaitsLease {
				leases += l.tries
			} else if l.lead.elects {
				elections += l.tries
			}
		}
		return elections, leases
	}
	if elections, leases := waits("n1"); elections > 1 || leases != 1 {
		t.Errorf("with a fixed leader, %d runs wait for an election, and %d for a lease", elections, leases)
	}
	if elections, leases := waits("n1", "n2"); elections < 10 || leases < 2 {
		t.Errorf("with a failover, %d runs wait for an election, and %d for a lease", elections, leases)
	}
}
