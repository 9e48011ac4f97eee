package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/heal"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A pacedRun is a world with a client, for a plan with a Pace.
type pacedRun struct {
	*world
	plan    Plan
	inForce []Fault
	// serves reports whether the client's operation succeeds.
	serves func(now histories.Time) bool
	// cureTime returns how long the cure of a fault takes.
	cureTime func(Fault) time.Duration
	unseen   Kind // its faults are never seen in force
}

func pacedPlan(nodes int, kinds ...Kind) Plan {
	return Plan{
		Kinds: kinds, Interval: 3 * time.Second, Containers: true, Cluster: group(nodes), TimeLimit: time.Minute,
		Pace: &Pace{Patience: 10 * time.Second},
	}
}

func newPacedRun(t *testing.T, seed uint64, p Plan) *pacedRun {
	r := &pacedRun{world: newWorld(t, seed, p), plan: p}
	r.serves = func(histories.Time) bool { return true }
	r.cureTime = func(Fault) time.Duration { return 300 * time.Millisecond }
	r.clients = 1
	r.check = func(_ histories.Time, inForce []Fault, _ map[string]bool) { r.inForce = inForce }
	r.latency = func(_ *rand.Rand, op histories.Op) time.Duration {
		switch op.F {
		case histories.Cure:
			id := must(histories.Decode[Fault](op)).ID
			return r.cureTime(r.inForce[slices.IndexFunc(r.inForce, func(f Fault) bool { return f.ID == id })])
		case histories.Inject:
			return 300 * time.Millisecond
		}
		return 50 * time.Millisecond
	}
	r.outcome = func(_ *rand.Rand, op histories.Op) histories.Type {
		if op.Process.Client() && !r.serves(op.Time) {
			return histories.Fail
		}
		return histories.OK
	}
	return r
}

// under reports whether a fault of kind k may be in force.
func (r *pacedRun) under(k Kind) bool {
	return slices.ContainsFunc(r.inForce, func(f Fault) bool { return f.Kind == k })
}

// verifying adds the evidence to the completed injections that its generator learns of.
type verifying struct {
	gen.Generator
	unseen Kind
}

func (v verifying) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := v.Generator.Op(ctx)
	if rest == nil {
		return op, nil, at
	}
	return op, &verifying{rest, v.unseen}, at
}

func (v verifying) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	if ev.F == histories.Inject && ev.Type == histories.OK {
		ev.Value = histories.Encode(Evidence{Verified: must(histories.Decode[Fault](ev)).Kind != v.unseen})
	}
	return &verifying{v.Generator.Update(ctx, ev), v.unseen}
}

// A lease is a fault from its injection to the start and the end of its cure.
type lease struct {
	Fault
	process          histories.Process
	from, cure, over time.Duration
}

// play returns the faults of the run, and the time of the client's last operation.
func (r *pacedRun) play() (all []lease, lastOp time.Duration) {
	work := gen.Clients(gen.Repeat(gen.Of(gen.Op{F: "read"})))
	for _, op := range r.run(&verifying{r.plan.With(work), r.unseen}, time.Hour) {
		f, _ := histories.Decode[Fault](op)
		i := slices.IndexFunc(all, func(l lease) bool { return l.ID == f.ID })
		switch at, invoke := op.Time.Duration(), op.Type == histories.Invoke; {
		case op.Process.Client() && invoke:
			lastOp = at
		case op.F == histories.Inject && invoke:
			all = append(all, lease{Fault: f, process: op.Process, from: at})
		case op.F == histories.Cure && invoke:
			all[i].cure = at
		case op.F == histories.Cure:
			all[i].over = at
		}
	}
	return all, lastOp
}

func kindsAt(all []lease, at time.Duration) (n int) {
	for _, l := range all {
		if l.from <= at && at < l.cure {
			n++
		}
	}
	return n
}

var dozen = []Kind{Bandwidth, Client, Clock, Delay, Duplicate, Kill, Loss, Partition, Pause, Power, Reorder, Stop}

// With turns, few kinds are in force most of the time and many for a while. Each kind keeps most of
// its faults.
func TestKindsTakeTurns(t *testing.T) {
	const seeds = 20
	paced, unpaced := map[Kind]int{}, map[Kind]int{}
	few, many, samples := 0, 0, 0
	for seed := range short.Rounds(uint64(seeds)) {
		p := pacedPlan(5, dozen...)
		all, _ := newPacedRun(t, seed, p).play()
		for _, l := range all {
			paced[l.Kind]++
		}
		for at := time.Duration(0); at < p.TimeLimit; at += time.Second / 4 {
			if samples++; kindsAt(all, at) <= groupMax {
				few++
			} else if kindsAt(all, at) >= 7 {
				many++
			}
		}
		p.Pace = nil
		w := newWorld(t, seed, p)
		w.latency = latency(300 * time.Millisecond)
		for _, op := range w.run(p.Generator(), time.Hour) {
			if op.F == histories.Inject && op.Type == histories.Invoke {
				unpaced[must(Decode(op)).Kind]++
			}
		}
	}
	if few < samples*3/4 || many < samples/10 {
		t.Errorf("of %d moments, %d have few kinds and %d many: want three quarters and a tenth", samples, few, many)
	}
	for _, k := range dozen {
		if t.Log(k, paced[k], unpaced[k]); paced[k] < unpaced[k]*3/4 {
			t.Errorf("%s: %d faults with turns, %d without", k, paced[k], unpaced[k])
		}
	}
}

func TestPacedScheduleKeepsToItsBudget(t *testing.T) {
	for seed := range short.Rounds(uint64(30)) {
		r := newPacedRun(t, seed, pacedPlan(3+int(seed%4), dozen...))
		r.check = func(now histories.Time, inForce []Fault, _ map[string]bool) {
			if r.inForce = inForce; !r.plan.Budget.Allows(r.plan.Cluster, inForce...) {
				t.Fatalf("seed %d: at %v the faults exceed the budget: %+v", seed, now, inForce)
			}
		}
		if all, last := r.play(); len(r.inForce) > 0 || len(all) < len(dozen) || last < 59*time.Second || last >= time.Minute {
			t.Errorf("seed %d: %d faults, %d never cured, last operation at %v", seed, len(all), len(r.inForce), last)
		}
	}
}

// A cluster needs four seconds to serve after a restart of all nodes. Most crashes wait for that,
// and no two in a row strike earlier.
func TestFaultsWaitForService(t *testing.T) {
	const boot = 4 * time.Second
	early, total := 0, 0
	for seed := range short.Rounds(uint64(10)) {
		p := pacedPlan(3, Kill, Power)
		p.Aim, p.Budget, p.TimeLimit = must(ParseAim("all", p.Cluster)), unlimited, 3*time.Minute
		r := newPacedRun(t, seed, p)
		down := histories.Time(0)
		r.serves = func(now histories.Time) bool {
			if len(r.inForce) > 0 {
				down = now
			}
			return now > down.Add(boot)
		}
		all, _ := r.play()
		for i, row := 1, 0; i < len(all); i++ {
			if total++; all[i].from > all[i-1].over+boot {
				row = 0
			} else if early, row = early+1, row+1; row > 1 {
				t.Errorf("seed %d: %s is the second fault in a row that does not wait", seed, all[i].ID)
			}
		}
	}
	if early < total/10 || early > total*2/5 {
		t.Errorf("%d of %d faults strike during a recovery: want a minority", early, total)
	}
}

func TestWaitForServiceIsBounded(t *testing.T) {
	r := newPacedRun(t, 1, pacedPlan(3, Kill))
	r.serves = func(histories.Time) bool { return false }
	all, _ := r.play()
	for i := 1; i < len(all); i++ {
		if pause := all[i].from - all[i-1].over; pause > r.plan.Pace.Patience {
			t.Errorf("%s waits for %v", all[i].ID, pause)
		}
	}
	if len(all) < 4 {
		t.Errorf("only %d faults", len(all))
	}
}

// The first restart takes 36 s. Meanwhile other nodes are paused and cut off. They are killed too
// if the budget has room for that.
func TestSlowRestartHoldsNothingUp(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		during := map[Kind]int{}
		for seed := range uint64(10) {
			p := pacedPlan(nodes, Kill, Partition, Pause)
			p.Separate, p.Aim = true, must(ParseAim("one", p.Cluster))
			r := newPacedRun(t, seed, p)
			r.cureTime = func(f Fault) time.Duration {
				if f.ID == "kill-1" {
					return 36 * time.Second
				}
				return time.Second / 4
			}
			all, _ := r.play()
			slow := all[slices.IndexFunc(all, func(l lease) bool { return l.ID == "kill-1" })]
			var script []histories.Op
			for _, l := range all {
				if l.from > slow.cure && l.from < slow.over && !slices.Equal(l.Targets, slow.Targets) {
					during[l.Kind]++
				}
				op := InjectOp(l.Fault)
				op.Type, op.Process = histories.Invoke, l.process
				script = append(script, op)
			}
			if len(r.inForce) > 0 {
				t.Errorf("seed %d: never cured: %+v", seed, r.inForce)
			}
			for _, l := range all {
				if !slices.Contains(ScriptProcesses(script), l.process) {
					t.Errorf("seed %d: a replay lacks the process %s", seed, l.process)
				}
			}
		}
		if during[Pause] < 10 || during[Partition] < 10 || nodes == 3 && during[Kill] > 0 || nodes == 5 && during[Kill] < 10 {
			t.Errorf("%d nodes: faults of other nodes during the slow restart: %v", nodes, during)
		}
	}
}

func TestOvertime(t *testing.T) {
	const limit, most = time.Minute, 3 * time.Minute
	// starve lets nothing succeed under a pause before that time.
	starve := func(r *pacedRun, until time.Duration) {
		r.serves = func(now histories.Time) bool { return now.Duration() > until || !r.under(Pause) }
	}
	for name, c := range map[string]struct {
		prepare  func(*pacedRun)
		from, to time.Duration // range of the last operation
	}{
		"nothing lacks":        {func(*pacedRun) {}, limit - time.Second, limit},
		"a kind catches up":    {func(r *pacedRun) { starve(r, 80*time.Second) }, 80 * time.Second, 90 * time.Second},
		"it never does":        {func(r *pacedRun) { starve(r, time.Hour) }, most - time.Second, most},
		"clients pause":        {func(r *pacedRun) { starve(r, time.Hour); r.plan.Pace.Quiet = 10 * time.Second }, most - 11*time.Second, most - 10*time.Second},
		"the user set a limit": {func(r *pacedRun) { starve(r, time.Hour); r.plan.Pace.Overtime = 0 }, limit - time.Second, limit},
		"a kind has no effect": {func(r *pacedRun) { starve(r, time.Hour); r.unseen = Loss }, limit - time.Second, limit},
		"a fault does not end": {func(r *pacedRun) {
			starve(r, time.Hour)
			outcome := r.outcome
			r.outcome = func(random *rand.Rand, op histories.Op) histories.Type {
				if op.F == histories.Cure && op.Process == Loss.Process() {
					return histories.Info
				}
				return outcome(random, op)
			}
		}, limit - time.Second, limit},
		"too little in all": {func(r *pacedRun) { r.plan.Kinds, r.plan.Pace.Enough = dozen, 1400; r.nemeses = r.plan.Processes() }, 69 * time.Second, 71 * time.Second},
		"a node has failed": {func(r *pacedRun) {
			starve(r, time.Hour)
			r.failed = func(now histories.Time, node string) bool { return node == "n2" && now.Duration() > limit/2 }
		}, limit - time.Second, limit},
		"operations after a halt of all serving nodes count": {func(r *pacedRun) {
			starve(r, time.Hour)
			r.plan.Pace.Serving, r.plan.Aim = []string{"n1"}, must(ParseAim("pause=n1", r.plan.Cluster))
		}, limit - time.Second, limit},
	} {
		t.Run(name, func(t *testing.T) {
			p := pacedPlan(5, Loss, Pause)
			p.MinOps, p.Pace.Overtime = 20, most-limit
			r := newPacedRun(t, 3, p)
			c.prepare(r)
			all, last := r.play()
			if last < c.from || last > c.to {
				t.Errorf("clients work until %v, want %v to %v", last, c.from, c.to)
			}
			for _, l := range all {
				if l.from > limit && l.from < last && (l.Kind != Pause && r.plan.Pace.Enough == 0 || kindsAt(all, l.from) > 1) {
					t.Errorf("%s at %v: want only pauses after the limit, one at a time", l.ID, l.from)
				}
			}
		})
	}
}

// Each fault sets the recovery back to its start, and it takes longer than Pace.Patience.
func TestOvertimeWaitsForASlowRecovery(t *testing.T) {
	const recovery = 25 * time.Second
	for seed := range short.Rounds(uint64(10)) {
		p := pacedPlan(1, Power)
		p.MinOps, p.TimeLimit, p.Pace.Overtime, p.Pace.Serving, p.Budget = 20, 20*time.Second, 40*time.Second, p.Nodes, must(ParseBudget("all", p.Cluster))
		r := newPacedRun(t, seed, p)
		var struck histories.Time
		servedAgain := 0
		r.serves = func(now histories.Time) bool {
			if r.under(Power) {
				struck = now
			}
			recovered := struck > 0 && now >= struck.Add(recovery)
			if recovered {
				servedAgain++
			}
			return struck == 0 || recovered
		}
		if r.play(); servedAgain < p.MinOps {
			t.Errorf("seed %d: %d operations have succeeded after a fault", seed, servedAgain)
		}
	}
}

// Nothing succeeds while n1 is paused, as with a primary whose lease outlasts each fault.
func TestOvertimeLeavesOnlyADrawnAim(t *testing.T) {
	for _, leavesAim := range []bool{false, true} {
		p := pacedPlan(3, Pause)
		p.MinOps, p.Pace.Overtime, p.Pace.LeavesAim, p.Aim = 20, 2*time.Minute, leavesAim, must(ParseAim("pause=n1", p.Cluster))
		r := newPacedRun(t, 1, p)
		r.serves = func(histories.Time) bool {
			return !slices.ContainsFunc(r.inForce, func(f Fault) bool { return f.Targets[0] == "n1" })
		}
		all, _ := r.play()
		i := slices.IndexFunc(all, func(l lease) bool { return l.Targets[0] != "n1" })
		if (i >= 0) != leavesAim || i >= 0 && all[i].from < p.TimeLimit {
			t.Errorf("the schedule may leave its aim: %t: got %v", leavesAim, all)
		}
	}
}

func TestFirstFaultWaitsForEachKindOfOperation(t *testing.T) {
	const swapsFrom = 6 * time.Second
	p := pacedPlan(3, Loss, Power)
	p.MinOps, p.Interval, p.Pace.Serving = 20, 500*time.Millisecond, p.Nodes
	r := newPacedRun(t, 1, p)
	r.outcome = func(_ *rand.Rand, op histories.Op) histories.Type {
		if op.F == "cas" && op.Time.Duration() < swapsFrom {
			return histories.Fail
		}
		return histories.OK
	}
	work := gen.Clients(gen.Mix(gen.Repeat(gen.Of(gen.Op{F: "read"})), gen.Repeat(gen.Of(gen.Op{F: "cas"}))))
	ops := r.run(&verifying{p.With(work), ""}, time.Hour)
	first := ops[slices.IndexFunc(ops, func(op histories.Op) bool { return op.F == histories.Inject })].Time.Duration()
	if first < swapsFrom || first > swapsFrom+time.Second {
		t.Errorf("the first fault is at %v, want just after %v", first, swapsFrom)
	}
}

// After the time limit, a cure that fails is not repeated if a node has failed for good.
func TestFailedNodeEndsTheCures(t *testing.T) {
	for _, failed := range []bool{false, true} {
		p := pacedPlan(3, Kill)
		p.TimeLimit = 4 * time.Second
		r := newPacedRun(t, 1, p)
		r.failed = func(histories.Time, string) bool { return failed }
		r.cureTime = func(Fault) time.Duration { return 10 * time.Second }
		cures := 0
		r.outcome = func(_ *rand.Rand, op histories.Op) histories.Type {
			if op.F != histories.Cure {
				return histories.OK
			}
			cures++
			return histories.Info
		}
		if r.play(); cures != map[bool]int{false: heal.AttemptsMax, true: 1}[failed] {
			t.Errorf("failed %v: %d attempts to cure", failed, cures)
		}
	}
}

// The first fault of a real system waits for operations, but not for ever.
func TestFirstFaultWaitsForOperations(t *testing.T) {
	for name, c := range map[string]struct{ servesFrom, limit, from, to time.Duration }{
		"at once":     {0, time.Minute, time.Second, 3 * time.Second}, // 20 operations of 50 ms
		"late":        {5 * time.Second, time.Minute, 6 * time.Second, 7 * time.Second},
		"never":       {time.Hour, time.Minute, 10 * time.Second, 10 * time.Second},
		"a short run": {time.Hour, 16 * time.Second, 4 * time.Second, 4 * time.Second},
	} {
		for seed := range short.Rounds(uint64(10)) {
			p := pacedPlan(3, Loss, Power)
			p.MinOps, p.TimeLimit, p.Pace.Serving = 20, c.limit, p.Nodes
			r := newPacedRun(t, seed, p)
			r.serves = func(now histories.Time) bool { return now.Duration() >= c.servesFrom }
			if all, _ := r.play(); all[0].from < c.from-50*time.Millisecond || all[0].from > c.to {
				t.Errorf("%s, seed %d: the first fault is at %v, want %v to %v", name, seed, all[0].from, c.from, c.to)
			}
		}
	}
}

// Each restart takes 30 s. Clients get half of that time afterwards, unless they were served meanwhile.
func TestRespiteAfterSlowCure(t *testing.T) {
	const boot = 30 * time.Second
	for name, c := range map[string]struct{ servesAfter, from, to time.Duration }{
		"service returns with the cure": {boot, boot / 2, boot/2 + time.Second},
		"a little earlier":              {boot - 2*time.Second, 13 * time.Second, boot / 2},
		"at once":                       {0, 0, 5 * time.Second},
	} {
		for seed := range short.Rounds(uint64(10)) {
			p := pacedPlan(3, Power)
			p.Aim, p.Budget, p.TimeLimit = must(ParseAim("all", p.Cluster)), unlimited, 5*time.Minute
			r := newPacedRun(t, seed, p)
			var now, back histories.Time
			r.serves = func(at histories.Time) bool { now = at; return at >= back }
			r.cureTime = func(Fault) time.Duration { back = now.Add(c.servesAfter); return boot }
			all, _ := r.play()
			if len(all) < 5 {
				t.Errorf("%s, seed %d: only %d faults", name, seed, len(all))
			}
			for i := 1; i < len(all); i++ {
				if pause := all[i].from - all[i-1].over; pause < c.from-time.Second/5 || pause > c.to {
					t.Errorf("%s, seed %d: %s waits for %v, want %v to %v", name, seed, all[i].ID, pause, c.from, c.to)
				}
			}
		}
	}
}
