package clusters

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/system"
)

// planOfDatabase returns the plan for a database with that many servers, and a built-in client.
func planOfDatabase(t *testing.T, servers int) *Plan { return planOfWorkload(t, servers, "") }

// planOfWorkload is planOfDatabase with a workload that the user has named.
func planOfWorkload(t *testing.T, servers int, name string) *Plan {
	s := system.System{Name: "db", Database: "postgres://app@/app"}
	for i := range servers {
		n := system.Node{Name: fmt.Sprint("n", i+1), Role: "db", Image: system.Image{Ref: "db"}, Port: 5432, Data: []string{"/data"}}
		if servers > 1 {
			n.Leader = &system.Probe{Port: 8008, Path: "/primary"}
		}
		s.Nodes = append(s.Nodes, n)
	}
	given := store.Manifest{System: true, Workload: name}
	if servers == 1 {
		given.Budget, given.Nemesis = atAll, []string{"kill", "power", "stop"}
	}
	p, _ := planOfSystem(t, given, s, Variables{})
	return p
}

func TestDatabaseBeginsWithItsLikeliestLosses(t *testing.T) {
	for servers, want := range map[int][]string{
		1: {" [power]"},
		3: {"failover [partition]", " [power]"},
	} {
		p := planOfDatabase(t, servers)
		for _, first := range []uint64{0, 7, 1000, 123456789} {
			q := NewQueue(p, shareFrom(first))
			for i, wanted := range want {
				short := q.Coverage().Shortfall
				if short == nil || len(short.Untested) != len(want)-i {
					t.Fatalf("%d servers, after %d runs: the shortfall is %v", servers, i, short)
				}
				m := model{}.hunt(t, q, 1)[0]
				got := fmt.Sprint(m.Sequence, " ", m.Nemesis)
				if got != wanted || m.Workload != p.target.WorkloadOf("", "") {
					t.Errorf("%d servers, from seed %d: run %d is %q with %s, want %q with the default workload", servers, first, i+1, got, m.Workload, wanted)
				}
			}
			if short := q.Coverage().Shortfall; short != nil {
				t.Errorf("%d servers, in the end: %v", servers, short)
			}
		}
	}
}

func TestLikeliestLossesReachSeveralShards(t *testing.T) {
	p := planOfWorkload(t, 3, "set")
	for first := range uint64(10) {
		for _, m := range (model{}).hunt(t, NewQueue(p, shareFrom(first*1000)), len(likeliestLosses)) {
			if !slices.Contains(m.Variants, variant.SeveralSets) {
				t.Errorf("seed %d has a single set", m.Seed)
			}
		}
	}
}

func TestWhichFailoversCountAsTested(t *testing.T) {
	for name, c := range map[string]struct {
		verdict  checker.Verdict
		state    store.State
		verified bool
		tested   bool
	}{
		"no replica takes over": {checker.Vacuous, store.Complete, true, true},
		"no cut is seen":        {checker.Vacuous, store.Complete, false, false},
		"overload":              {checker.Unknown, store.Complete, true, false},
		"the hunt's time ends":  {checker.Vacuous, store.Interrupted, true, false},
	} {
		q := NewQueue(planOfDatabase(t, 3), shareFrom(0))
		m, needed := q.Manifest(q.Next()), q.Coverage().Shortfall.Needs
		q.Done(hunt.Seed{Seed: m.Seed, Verdict: c.verdict}, &conduct.Outcome{Manifest: m, State: c.state, History: historyOf(t, injection("partition", "n1", c.verified))})
		coverage, defect := q.Coverage(), workload.LossyFailover.Name()
		again := q.Manifest(q.Next()).Sequence == "failover"
		if slices.Contains(coverage.Had, defect) != c.tested || slices.Contains(coverage.Shortfall.Untested, defect) == c.tested || again == c.tested {
			t.Errorf("%s: tested are %q, the shortfall is %v, and another failover follows: %v", name, coverage.Had, coverage.Shortfall, again)
		}
		inVain := !c.tested && c.state == store.Complete
		if (coverage.Shortfall.Needs > needed) != inVain {
			t.Errorf("%s: the hunt needs %v, and needed %v before the run", name, coverage.Shortfall.Needs, needed)
		}
	}
}

func TestShardWithoutReplicasIsTestedAfterAWholeLease(t *testing.T) {
	for away, tested := range map[time.Duration]bool{sequence.LeaseMax: true, 10 * time.Second: false} {
		q := NewQueue(planOfDatabase(t, 3), shareFrom(0))
		m, ops := q.Manifest(q.Next()), injection("partition", "n1", true)
		for _, node := range []string{"n2", "n3"} {
			for _, event := range []histories.Type{histories.Invoke, histories.OK} {
				ops = append(ops, histories.Op{Time: histories.Time(away), Type: event, F: "add", Node: node})
			}
		}
		q.Done(hunt.Seed{Seed: m.Seed, Verdict: checker.Vacuous}, &conduct.Outcome{Manifest: m, State: store.Complete, History: historyOf(t, ops)})
		if had := q.Coverage().Had; slices.Contains(had, workload.LossyFailover.Name()) != tested {
			t.Errorf("away for %v: tested are %q", away, had)
		}
	}
}

// Two leads aim at a lossy failover, each with its own kind of fault.
func TestFoundFailoverIsNotUntried(t *testing.T) {
	q := NewQueue(planOfDatabase(t, 3), shareFrom(0))
	q.Done(hunt.Seed{Seed: q.Next(), Verdict: checker.Invalid, Symptoms: []hunt.Symptom{{Anomaly: "lost", Faults: []string{"partition"}}}}, nil)
	if lacked := q.Coverage().Lacked; slices.Contains(lacked, workload.LossyFailover.Name()) {
		t.Errorf("the hunt lists %q as untested", lacked)
	}
}
