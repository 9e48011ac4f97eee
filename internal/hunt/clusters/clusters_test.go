package clusters

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// planOf returns the plan for three nodes of a user's system, and the function that checks its runs.
func planOf(t *testing.T, given store.Manifest) (*Plan, func(store.Manifest) error) {
	return planOfServices(t, given, "store", "store", "store")
}

// planOfServices is like planOf for a node of each role. Only the first role takes clients.
func planOfServices(t *testing.T, given store.Manifest, roles ...string) (*Plan, func(store.Manifest) error) {
	s := system.System{Name: "store", Client: &system.Program{Command: "client", Dir: t.TempDir()}}
	for i, role := range roles {
		s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: role, Internal: role != roles[0], Image: system.Image{Ref: "store"}, Port: 1, Data: []string{"/data"}})
	}
	return planOfSystem(t, given, s, Variables{})
}

// planOfSystem is like planOf for the system s.
func planOfSystem(t *testing.T, given store.Manifest, s system.System, variables Variables) (*Plan, func(store.Manifest) error) {
	target, place := targets.OfSystem(s), containers.Options{}.Place()
	given.World = place.Name
	for _, n := range s.Nodes {
		given.Services = append(given.Services, n.Role)
	}
	if given.Nemesis == nil {
		for _, k := range target.Faults {
			given.Nemesis = append(given.Nemesis, string(k))
		}
	}
	check := func(m store.Manifest) error {
		_, err := run.NewTrial(target, m, nil, place)
		return err
	}
	p, err := NewPlan(target, variables, given, false, check)
	if err != nil {
		t.Fatal(err)
	}
	return p, check
}

func TestSeedsDrawWithinThePromises(t *testing.T) {
	p, check := planOf(t, store.Manifest{})
	kinds, rates := map[string]bool{}, map[float64]bool{}
	for seed := range uint64(300) {
		m := p.Manifest(seed)
		if err := check(m); err != nil || m.Seed != seed || len(m.Nemesis) > kindsMax || m.Workload != "register" || m.Writeback == "strict" || !reflect.DeepEqual(m, p.Manifest(seed)) {
			t.Fatalf("seed %d: %+v, %v", seed, m, err)
		}
		for _, k := range m.Nemesis {
			kinds[k], rates[m.Rate] = true, true
		}
	}
	if len(kinds) != len(targets.SystemFaults) || kinds["clock"] || len(rates) < 10 {
		t.Errorf("kinds %v, rates %v", kinds, rates)
	}
}

func TestGivenSettingsStay(t *testing.T) {
	for _, given := range []store.Manifest{
		{Workload: "set,cas", Nemesis: []string{"kill", "partition"}, Budget: "minority", Rate: 70, Interval: time.Second, TimeLimit: 9 * time.Second},
		{Workload: "set,cas", Nemesis: []string{"delay", "kill", "power"}, Aim: "n2", Triggers: []string{"disk"}, Writeback: "strict"},
	} {
		p, check := planOf(t, given)
		workloads := map[string]bool{}
		for seed := range uint64(100) {
			m := p.Manifest(seed)
			workloads[m.Workload] = true
			foreign := slices.ContainsFunc(m.Nemesis, func(k string) bool { return !slices.Contains(given.Nemesis, k) })
			changed := m.Budget != given.Budget || given.Aim != "" && m.Aim != given.Aim || !slices.Equal(m.Triggers, given.Triggers) ||
				given.Rate != 0 && (m.Rate != 70 || m.Interval != time.Second || m.TimeLimit != 9*time.Second || m.TimeLimitMax != 0) ||
				slices.Contains(m.Nemesis, "power") && m.Writeback != "strict"
			if err := check(m); err != nil || foreign || changed {
				t.Fatalf("seed %d: %+v, %v", seed, m, err)
			}
		}
		if !reflect.DeepEqual(workloads, map[string]bool{"set": true, "cas": true}) {
			t.Errorf("workloads %v", workloads)
		}
	}
}

func TestDefectThatMayBeFoundIsNotUntried(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	for _, l := range p.leads {
		for _, d := range l.defects() {
			q := NewQueue(p, hunts.Share{})
			before := q.Coverage()
			q.Done(hunt.Seed{Verdict: checker.Invalid, Symptoms: []hunt.Symptom{{Anomaly: "lost", Faults: []string{string(l.needs)}}}}, nil)
			after := q.Coverage()
			if !slices.Contains(before.Lacked, d.Name()) || slices.Contains(after.Lacked, d.Name()) || after.Had != nil || after.Lacked == nil {
				t.Errorf("%s: %+v before a find, and %+v after it", d, before, after)
			}
		}
	}
}

func TestHuntSaysWhichDefectsItsCheckersWouldOverlook(t *testing.T) {
	for _, c := range []struct {
		workloads string
		want      bool
	}{{"bank", true}, {"bank,set", false}, {"eventual-set", false}} {
		p, _ := planOf(t, store.Manifest{Workload: c.workloads})
		q := NewQueue(p, shareFrom(0))
		if before := q.Coverage().Overlooked; before != nil {
			t.Errorf("%s: without a run, the hunt overlooks %q", c.workloads, before)
		}
		for range 6 {
			m := q.Manifest(q.Next())
			q.Done(hunt.Seed{Seed: m.Seed}, &conduct.Outcome{Manifest: m})
		}
		got := q.Coverage()
		for d, want := range map[workload.Defect]bool{workload.CutOffAnswers: c.want, workload.NoSync: c.want, workload.BadShutdown: false} {
			if !slices.Contains(got.Lacked, d.Name()) || slices.Contains(got.Overlooked, d.Name()) != want {
				t.Errorf("%s, %s: the hunt lacks %q, and overlooks %q", c.workloads, d, got.Lacked, got.Overlooked)
			}
		}
	}
}

func TestHuntClaimsOnlyWhatItsRunsExposed(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	q := NewQueue(p, hunts.Share{Stride: 1, Seeds: 30})
	for i := range 29 {
		q.Done(hunt.Seed{Seed: q.Next()}, []*conduct.Outcome{nil, {Verdict: checker.Valid}, {Verdict: checker.Invalid}}[i%3])
	}
	if c := q.Coverage(); c.Had != nil {
		t.Errorf("verdicts alone give %+v", c)
	}
	q.Done(hunt.Seed{Seed: q.Next()}, &conduct.Outcome{Verdict: checker.Valid, Exposed: []string{"bad-shutdown", "memory-only"}})
	if c := q.Coverage(); !slices.Equal(c.Had, []string{"state kept only in memory", "failures of an orderly shutdown"}) {
		t.Errorf("coverage %+v", c)
	}
}
