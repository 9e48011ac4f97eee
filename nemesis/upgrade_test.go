package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func upgradePlan(nodes int, others ...Kind) Plan {
	p := pacedPlan(nodes, append(slices.Clip(others), Upgrade)...)
	p.Upgrades, p.MinOps, p.Pace.Overtime = append([]string{"migrate"}, p.Nodes...), 10, 2*time.Minute
	return p
}

func stepsOf(all []lease) []lease {
	return slices.DeleteFunc(slices.Clone(all), func(l lease) bool { return l.Kind != Upgrade })
}

func TestUpgradeTakesAllStepsAmongOtherFaults(t *testing.T) {
	short.Skip(t, "many long schedules")
	for seed := range uint64(30) {
		p := upgradePlan([]int{3, 5}[seed%2], [][]Kind{nil, {Kill, Partition, Pause}, dozen}[seed%3]...)
		r := newPacedRun(t, seed, p)
		r.primaries = func(histories.Time) []string { return []string{"n2"} }
		r.check = func(now histories.Time, inForce []Fault, _ map[string]bool) {
			if r.inForce = inForce; !p.Budget.Allows(p.Cluster, inForce...) || len(inForce) > 1 && slices.ContainsFunc(inForce, Fault.migrates) {
				t.Fatalf("seed %d: at %v, these faults overlap: %v", seed, now, inForce)
			}
		}
		all, lastOp := r.play()
		steps := stepsOf(all)
		if len(steps) != len(p.Nodes)+3 {
			t.Fatalf("seed %d: want a migration, each node and two restarts: %v", seed, steps)
		}
		var replaced []string
		for i, step := range steps {
			haltsLatest := func(l lease) bool {
				return l.Kind.halting() && l.from < step.from && step.from < l.over && slices.Contains(l.Targets, replaced[len(replaced)-1])
			}
			if replaced != nil && slices.ContainsFunc(all, haltsLatest) {
				t.Errorf("seed %d: %v begins while the latest victim is halted", seed, step)
			}
			if step.Params.Shape == rollout.Replace {
				replaced = append(replaced, step.Targets...)
			}
			if i > 0 && step.from < steps[i-1].over {
				t.Errorf("seed %d: %v begins before %v is over", seed, step, steps[i-1])
			}
		}
		if want := append(without(p.Nodes, []string{"n2"}), "n2"); !slices.Equal(replaced, want) {
			t.Errorf("seed %d: replaced %v, want %v", seed, replaced, want)
		}
		first, leader, last := steps[0], steps[len(steps)-2], steps[len(steps)-1]
		if !first.migrates() || first.from < p.TimeLimit/4 || leader.Params.Shape != rollout.Replace || last.Params.Shape != rollout.Restart || lastOp < last.over {
			t.Errorf("seed %d: a phase lacks its load or its restart; the load ends at %v: %v", seed, lastOp, steps)
		}
		whileMixed := func(l lease) bool {
			return l.Kind != Upgrade && l.Kind.Disabling() && first.over <= l.from && l.from < leader.from
		}
		if len(p.Kinds) > 1 && !slices.ContainsFunc(all, whileMixed) {
			t.Errorf("seed %d: no other fault takes a node of the mixed cluster out of service", seed)
		}
	}
}

func TestEachMixtureOfVersionsGetsACalm(t *testing.T) {
	short.Skip(t, "many long schedules")
	overlapped := 0
	for seed := range uint64(30) {
		all, _ := newPacedRun(t, seed, upgradePlan(3, [][]Kind{{Kill, Partition, Pause}, dozen}[seed%2]...)).play()
		steps := stepsOf(all)
		for i, step := range steps[:len(steps)-1] {
			calmFrom, longest := step.over, time.Duration(0)
			for _, l := range all {
				if l.from <= steps[i+1].from {
					longest, calmFrom = max(longest, l.from-calmFrom), max(calmFrom, l.over)
				}
				if l.Kind != Upgrade && l.from < step.from && step.from < l.over {
					overlapped++
				}
			}
			if step.Params.Shape != rollout.Restart && longest < stagePause {
				t.Errorf("seed %d: the longest calm after %v lasts %v", seed, step, longest)
			}
		}
	}
	if overlapped < 30 {
		t.Errorf("only %d steps begin under another fault", overlapped)
	}
}

func TestFollowUpsStrikeTheStartOfANewVersion(t *testing.T) {
	short.Skip(t, "many long schedules")
	struck := map[Kind]int{}
	for seed := range uint64(25) {
		all, _ := newPacedRun(t, seed, upgradePlan(3, table[Upgrade].followUps...)).play()
		for _, step := range stepsOf(all) {
			for _, l := range all {
				if step.cure <= l.from && l.from < step.over && slices.Equal(l.Targets, step.Targets) {
					struck[l.Kind]++
				}
			}
		}
	}
	if struck[Kill] == 0 || struck[Power] == 0 || struck[Pause] == 0 {
		t.Errorf("want each kind during some start: %v", struck)
	}
}

func TestUpgradeStopsIfTheSystemDoesNotServe(t *testing.T) {
	r, migrated := newPacedRun(t, 1, upgradePlan(3, Kill)), false
	r.serves = func(histories.Time) bool {
		migrated = migrated || r.under(Upgrade)
		return !migrated
	}
	all, lastOp := r.play()
	if steps := stepsOf(all); len(steps) != 1 || all[len(all)-1].from > steps[0].over+15*time.Second || lastOp > 90*time.Second {
		t.Errorf("want only the migration, then calm, and an early end, not one at %v: %v", lastOp, all)
	}
}

func TestOtherFaultsWaitForASlowNewVersion(t *testing.T) {
	for seed := range uint64(5) {
		r := newPacedRun(t, seed, upgradePlan(5, Partition, Delay))
		r.cureTime = func(f Fault) time.Duration {
			if f.Kind == Upgrade && f.Params.Shape == rollout.Replace {
				return 20 * time.Second
			}
			return time.Second
		}
		all, _ := r.play()
		if steps := len(stepsOf(all)); steps < 5 || len(all) < steps+5 {
			t.Fatalf("seed %d has too few faults: %v", seed, all)
		}
		for _, step := range stepsOf(all) {
			if i := slices.IndexFunc(all, func(l lease) bool { return step.cure+slowMin < l.from && l.from < step.over }); i >= 0 {
				t.Errorf("seed %d: %v begins while %v is starting", seed, all[i], step)
			}
		}
	}
}

func TestServiceIsComparedWithTheOldCluster(t *testing.T) {
	// A letter is a kind of request. A capital one succeeds.
	after := func(s service, pattern string, inBaseline bool) service {
		for letter := range strings.SplitSeq(strings.Repeat(pattern, 50), "") {
			ev := gen.Op{F: strings.ToUpper(letter), Type: histories.Fail}
			if ev.F == letter {
				ev.Type = histories.OK
			}
			s = s.with(ev, inBaseline, 20)
		}
		return s
	}
	for _, c := range []struct {
		old, mixed string
		served     bool
	}{
		{"RW", "RW", true},
		{"RW", "Rw", false},
		{"RW", "R", false},
		{"RW", "RWwwww", false},
		{"RWwwww", "RWwwww", true},
		{"W", strings.Repeat("w", 500) + strings.Repeat("W", 20), true},
		{strings.Repeat("R", 30) + "C", "Rc", true},
	} {
		if s := after(after(service{}, c.old, true).anew(), c.mixed, false); s.served != c.served {
			t.Errorf("%.40s after %s: served is %v", c.mixed, c.old, s.served)
		}
	}
}

func TestImpossibleUpgrades(t *testing.T) {
	for want, change := range map[string]func(*Plan){
		"takes n1 out of service": func(p *Plan) { p.Budget = must(ParseBudget("1; n1=none", p.Cluster)) },
		"it has no aim":           func(p *Plan) { p.Aim = must(ParseAim("upgrade=n1", p.Cluster)) },
		"they have no trigger":    func(p *Plan) { p.Triggers = map[Kind]Trigger{Upgrade: {On: OnLeader}} },
		"needs a real system":     func(p *Plan) { p.Pace = nil },
	} {
		p := upgradePlan(3)
		change(&p)
		if err := p.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestStepsFollowTheOrderAndLeaveTimeBetweenThem(t *testing.T) {
	p := upgradePlan(4)
	p.Upgrades, p.TimeLimit = []string{"migrate", "n3", "n2", "n4", "n1"}, 20*time.Second
	r := newPacedRun(t, 1, p)
	r.primaries = func(histories.Time) []string { return []string{"n2"} }
	steps, _ := r.play()
	var replaced []string
	for i, step := range steps {
		if step.Params.Shape == rollout.Replace {
			replaced = append(replaced, step.Targets...)
		}
		if !step.Params.Wait || i > 0 && step.from < steps[i-1].over+stagePause {
			t.Errorf("step %d does not wait: %v", i, steps)
		}
	}
	if want := []string{"n3", "n4", "n1", "n2"}; !slices.Equal(replaced, want) {
		t.Errorf("replaced %v, want %v", replaced, want)
	}
}

// wobbling tells its generator that n1 is unsteady during a period.
type wobbling struct {
	gen.Generator
	from, to time.Duration
}

func (w wobbling) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if now := ctx.Time.Duration(); w.from <= now && now < w.to {
		ctx = ctx.WithRoles([]histories.Player{{Node: "n1", Unsteady: true}})
	}
	op, rest, at := w.Generator.Op(ctx)
	if w.Generator = rest; rest == nil {
		return op, nil, at
	}
	return op, &w, at
}

func (w wobbling) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	w.Generator = w.Generator.Update(ctx, ev)
	return &w
}

func TestFaultsWaitForAnUnsteadyNode(t *testing.T) {
	const from, to = 25 * time.Second, 45 * time.Second
	p := upgradePlan(3, Partition)
	work := gen.Clients(gen.Repeat(gen.Of(gen.Op{F: "read"})))
	script := func(wait bool) gen.Generator {
		op := InjectOp(Fault{ID: "step", Kind: Upgrade, Targets: []string{"n2"}, Params: Params{Wait: wait}})
		op.Time = histories.Time(from + time.Second)
		return gen.Any(gen.TimeLimit(p.TimeLimit, work), Script([]histories.Op{op}, histories.Time(p.TimeLimit)))
	}
	for name, c := range map[string]struct {
		faults gen.Generator
		waits  bool
	}{"plan": {p.With(work), true}, "schedule": {script(true), true}, "schedule without wait": {script(false), false}} {
		during, after := 0, 0
		for _, op := range newPacedRun(t, 1, p).run(&verifying{Generator: &wobbling{c.faults, from, to}}, time.Hour) {
			switch at := op.Time.Duration(); {
			case op.F != histories.Inject || op.Type != histories.Invoke || at < from:
			case at < to:
				during++
			default:
				after++
			}
		}
		if (during == 0) != c.waits || during+after == 0 {
			t.Errorf("%s: %d faults while n1 is unsteady, and %d later", name, during, after)
		}
	}
}
