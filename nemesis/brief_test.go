package nemesis

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A restarted is a fault of a kind that restarts its victims. others are the faults in
// force at its injection, without brief restarts.
type restarted struct {
	Fault
	lasted time.Duration
	others []Fault
}

// restarts plays the plan with many seeds. It returns each fault that restarts its
// victims, and fails if the others exceed the budget.
func restarts(t *testing.T, p Plan) (all []restarted) {
	for seed := range uint64(short.Rounds(*seeds)) {
		w := newWorld(t, seed, p)
		w.primaries = func(histories.Time) []string { return []string{"n3"} }
		ops := w.run(p.Generator(), time.Hour)
		lasted, begun := map[string]time.Duration{}, map[string]histories.Time{}
		for _, op := range ops {
			switch f := must(histories.Decode[Fault](op)); {
			case op.F == histories.Inject && op.Type == histories.OK:
				begun[f.ID] = op.Time
			case op.F == histories.Cure && op.Type == histories.Invoke:
				lasted[f.ID] = (op.Time - begun[f.ID]).Duration()
			}
		}
		var long []Fault // those in force that count against the budget
		for _, op := range ops {
			f := must(histories.Decode[Fault](op))
			switch {
			case op.F == histories.Inject && op.Type == histories.Invoke:
				if slices.Contains(briefKinds, f.Kind) {
					all = append(all, restarted{f, lasted[f.ID], slices.Clone(long)})
				}
				if !slices.Contains(briefKinds, f.Kind) || lasted[f.ID] > p.BriefRestart {
					long = append(long, f)
				}
				if !p.Budget.Allows(p.Cluster, long...) {
					t.Fatalf("seed %d: at %s these faults exceed the budget of %s: %+v", seed, op.Time, p.Budget, long)
				}
			case op.F == histories.Cure && op.Type == histories.OK:
				long = slices.DeleteFunc(long, func(g Fault) bool { return g.ID == f.ID })
			}
		}
	}
	return all
}

// Brief restarts strike the nodes that the budget protects: those that bridge a partition
// or lead, a majority, and all at once. Everything else stays within the budget.
func TestBriefRestartsExceedTheBudget(t *testing.T) {
	p := Plan{Kinds: []Kind{Kill, Power, Stop, Partition, Loss}, Interval: 1500 * time.Millisecond, Cluster: group(5), TimeLimit: time.Minute}
	p.BriefRestart = time.Second
	all := restarts(t, p)
	seen := map[string]int{}
	for _, f := range all {
		if p.Budget.Allows(p.Cluster, append(f.others, f.Fault)...) {
			continue
		}
		seen["beyond the budget"]++
		seen[string(f.Kind)]++
		if f.lasted > p.BriefRestart {
			t.Fatalf("%s strikes %v for %s, beyond the budget: want at most %s", f.ID, f.Targets, f.lasted, p.BriefRestart)
		}
		if f.lasted < p.BriefRestart/10 {
			seen["a tenth of the time"]++
		}
		seen[fmt.Sprintf("of %d", len(f.Targets))]++
		bridges := clusterState{Cluster: p.Cluster, inForce: f.others}.bridging()
		if len(f.Targets) == 1 && slices.Contains(bridges, f.Targets[0]) {
			seen["bridging"]++
		}
	}
	for _, want := range []string{"kill", "power", "stop", "a tenth of the time", "of 3", "of 5", "bridging"} {
		if seen[want] == 0 {
			t.Errorf("no brief restart %s among %d restarts: %v", want, len(all), seen)
		}
	}
	if share := float64(seen["beyond the budget"]) / float64(len(all)); share < 0.1 || share > 0.3 {
		t.Errorf("%.2f of all restarts exceed the budget: want 0.1 to 0.3", share)
	}
}

// A limit for a role, or of no node at all, also holds for brief restarts. So does the
// user's aim. In containers, a restart that is too short to be observed does not happen.
func TestBriefRestartsKeepToStrictLimits(t *testing.T) {
	p := Plan{Kinds: []Kind{Kill, Partition}, Interval: 1500 * time.Millisecond, Cluster: committee, TimeLimit: time.Minute}
	p.BriefRestart = time.Second
	beyond := func(p Plan) (n int) {
		for _, f := range restarts(t, p) {
			if !p.Budget.Allows(p.Cluster, append(f.others, f.Fault)...) {
				n++
			}
			if p.Budget.String() == "chair=none" && slices.Contains(f.Targets, "n1") {
				t.Errorf("budget %s: %s strikes %v", p.Budget, f.ID, f.Targets)
			}
			if p.Aim.String() != "" && !slices.Equal(f.Targets, []string{"n2"}) {
				t.Errorf("aim %s: %s strikes %v", p.Aim, f.ID, f.Targets)
			}
		}
		return n
	}
	chair := p
	chair.Budget = must(ParseBudget("chair=none", committee))
	if beyond(chair) == 0 {
		t.Error("a limit for the chair prevents brief restarts of other nodes")
	}
	aimed := p
	aimed.Aim = must(ParseAim("kill=n2", committee))
	if beyond(aimed) == 0 {
		t.Error("a brief restart of n2 never exceeds the budget")
	}
	for _, name := range []string{"no declaration", "containers"} {
		calm := p
		if name == "containers" {
			calm.Containers, calm.BriefRestart = true, 600*time.Millisecond
		} else {
			calm.BriefRestart = 0
		}
		if n := beyond(calm); n > 0 {
			t.Errorf("%s: %d restarts exceed the budget", name, n)
		}
	}
	calm := p
	calm.Kinds, calm.Budget = []Kind{Kill, Loss}, must(ParseBudget("none", committee))
	if calm.Validate() == nil {
		t.Error("a budget of none allows kills")
	}
}

// briefKinds are the kinds of faults that have brief restarts.
var briefKinds = []Kind{Kill, Stop, Power}
