package all

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

var (
	killDB = nemesis.Fault{Kind: nemesis.Kill, Targets: []string{db}}
	cutDB  = nemesis.Fault{Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{db: {app1, app2}}}}
)

func TestOutageOfADependencyIsConclusive(t *testing.T) {
	for _, fault := range []nemesis.Fault{killDB, cutDB} {
		o := newApplicationRun(1, fault).at(t, correct)
		if o.Verdict != checker.Valid || !lists(o.Checked, string(fault.Kind)+" faults on ") || !lists(o.Checked, "db: ") || !lists(o.Checked, "availability under load") {
			t.Errorf("%s: %v, checked %q", fault.Kind, o, o.Checked)
		}
		if lists(o.Checked, "every node") || !lists(o.Checked, "recovery of n1 after") {
			t.Errorf("%s: checked %q: want only the recovery of the node that got requests", fault.Kind, o.Checked)
		}
		if o.lasted() > 23*time.Second {
			t.Errorf("%s: the run took %v", fault.Kind, o.lasted())
		}
	}
}

func TestOutageIsVacuousElsewhere(t *testing.T) {
	stored, cluster, replica := newApplicationRun(1, killDB), newApplicationRun(1, killDB), newApplicationRun(1, killDB)
	stored.Version = store.ManifestVersion
	cluster.system = systemOf("db1", "db2", "db3", "db4", "db5")
	replica.system = systemOf("lb", "app", "app", "db", "db")
	for name, r := range map[string]applicationRun{"an earlier revision": stored, "a cluster": cluster, "one of two replicas": replica} {
		if o := r.at(t, correct); o.Verdict != checker.Vacuous || !strings.Contains(o.Why, "succeeded during kill faults") {
			t.Errorf("%s: %v", name, o)
		}
	}
}

func TestVacuousResultClaimsNoVerdict(t *testing.T) {
	o := subjectOf(anySystem(), "register", "", 1).run(t, behaviour{})
	o.Result = checker.All("", o.trial.Stats(), checker.All("empty")).Check(t.Context(), o.history)
	if o.Parts[0].Verdict != checker.Valid || lists(o.Checked, "for a verdict") {
		t.Errorf("%v, checked %q", o, o.Checked)
	}
}

// The workload's checker judges the requests of the aftermath, so they must continue the main phase.
func TestEveryWorkloadGoesOnAfterAnOutage(t *testing.T) {
	short.Skip(t, "runs of every workload")
	for _, w := range anySystem().Workloads {
		r := newApplicationRun(1, killDB)
		r.Workload, r.Rate = w.Name, 100
		refuses := func(w *applicationWorld, op histories.Op) reply {
			if r := correct(w, op); r.outcome != 0 {
				return reply{outcome: histories.Fail, err: "503"}
			}
			return reply{}
		}
		if o := r.at(t, refuses); o.Verdict != checker.Valid || !lists(o.Checked, "availability under load") {
			t.Errorf("%s: %v, skipped %q", w.Name, o, o.Unchecked)
		}
	}
}

func TestOutagesNeedNoOvertime(t *testing.T) {
	for seed := range uint64(5) {
		r := newApplicationRun(seed)
		r.Nemesis, r.Aim, r.TimeLimitMax = []string{"kill", "partition", "loss"}, "db", time.Minute
		r.TimeLimit = 20 * time.Second
		o := r.at(t, correct)
		if overtime := o.trial.Manifest.Extension(o.history); o.Verdict != checker.Valid || overtime > 0 {
			t.Errorf("%v, after %v of overtime", o, overtime)
		}
	}
}

// The runs resemble those that a hunt draws.
func TestRandomFaultsOfACorrectApplicationAreConclusive(t *testing.T) {
	short.Skip(t, "many runs of an application")
	kinds := []string{"partition", "kill", "stop", "pause", "loss", "delay", "bandwidth", "duplicate", "reorder"}
	seeds, extended := 60*max(1, *rounds), 0
	for seed := range uint64(seeds) {
		r, random := newApplicationRun(seed), rand.New(rand.NewPCG(seed, 1))
		for _, i := range random.Perm(len(kinds))[:1+random.IntN(3)] {
			r.Nemesis = append(r.Nemesis, kinds[i])
		}
		r.Interval = time.Duration(400+random.IntN(2600)) * time.Millisecond
		r.TimeLimit, r.TimeLimitMax = 20*time.Second, time.Minute
		o := r.at(t, correct)
		if o.Verdict != checker.Valid {
			t.Errorf("%v: %v", r.Nemesis, o)
		}
		if o.trial.Manifest.Extension(o.history) > 0 {
			extended++
		}
	}
	if extended*10 > seeds {
		t.Errorf("%d of %d runs had overtime", extended, seeds)
	}
}

// afterOutage returns a design that is correct, except that ails decides the requests after the first heal.
func afterOutage(ails func(w *applicationWorld, op histories.Op) bool) design {
	return func(w *applicationWorld, op histories.Op) reply {
		if w.healed > 0 && ails(w, op) {
			return unavailable
		}
		return correct(w, op)
	}
}

// failingShare returns a design in which a share of the requests fails for ever after the first heal.
func failingShare(share float64) design {
	return afterOutage(func(w *applicationWorld, _ histories.Op) bool { return w.rand.Float64() < share })
}

// queueing returns a service whose database works off a queue, at 80 calls a second. A call that waits for
// 300 ms times out, but stays in the queue. The service then tries again, until it has made that many attempts.
func queueing(attempts int, queueMax time.Duration) design {
	var busyUntil histories.Time
	return func(w *applicationWorld, op histories.Op) reply {
		const cost, patience = time.Second / 80, 300 * time.Millisecond
		calls, r := 1, reply{}
		busyUntil = max(busyUntil, w.now)
		if !w.runs(db) {
			busyUntil = busyUntil.Add(cost * 2) // the queue does not advance
		}
		if !w.runs(db) || busyUntil > w.now.Add(patience) {
			calls, r = attempts, unavailable
		}
		busyUntil = min(busyUntil.Add(time.Duration(calls)*cost), w.now.Add(queueMax))
		return r
	}
}

func TestApplicationThatDoesNotRecoverUnderLoad(t *testing.T) {
	short.Skip(t, "many runs of an application")
	const stuck, storm = "so the pause did not help", "suggests a storm of retries"
	writes := afterOutage(func(_ *applicationWorld, op histories.Op) bool { return !gen.ReadOnly(op) })
	for seed := range uint64(3 * max(1, *rounds)) {
		for name, c := range map[string]struct {
			design
			says string
		}{
			"one of two breakers stays open":   {failingShare(0.5), stuck},
			"both breakers stay open":          {failingShare(1), "succeeded before, and 0 of "},
			"some connections are dead":        {failingShare(0.15), "requests a second succeeded before"},
			"writes fail":                      {writes, "no node served any of "},
			"a storm of retries":               {queueing(3, 2*time.Second), storm},
			"a storm that outlasts --recovery": {queueing(3, 15*time.Second), storm},
		} {
			o := newApplicationRun(seed, killDB).at(t, c.design)
			if !o.has("no-recovery") || !strings.Contains(o.String(), c.says) {
				t.Errorf("%s: %v, want %q", name, o, c.says)
			}
			// The main phase, 28 s under load, the pause of 15 s, the recovery, and 5 s each for final operations and canaries.
			if o.lasted() > 70*time.Second {
				t.Errorf("%s: the run took %v", name, o.lasted())
			}
		}
	}
}

func TestStormDiesDownWithoutLoad(t *testing.T) {
	r := newApplicationRun(1, killDB)
	r.Version = store.ManifestVersion // the load of such a run ends with the main phase
	if o := r.at(t, queueing(3, 2*time.Second)); o.Verdict == checker.Invalid {
		t.Errorf("the model is not metastable: %v", o)
	}
}

func TestSlowRecoveryUnderLoadIsNoAnomaly(t *testing.T) {
	short.Skip(t, "many whole runs")
	const due = 28 * time.Second
	since := func(w *applicationWorld) time.Duration { return (w.now - w.healed).Duration() }
	flaky := func(w *applicationWorld, op histories.Op) reply {
		if w.rand.IntN(5) == 0 {
			return unavailable
		}
		return correct(w, op)
	}
	for seed := range uint64(3 * max(1, *rounds)) {
		for name, d := range map[string]design{
			"a backlog drains":              queueing(1, time.Minute),
			"a breaker closes just in time": afterOutage(func(w *applicationWorld, _ histories.Op) bool { return since(w) < due-time.Second/2 }),
			"it improves when time is up": afterOutage(func(w *applicationWorld, _ histories.Op) bool {
				return w.rand.Float64() < float64(due+2*time.Second-since(w))/float64(8*time.Second)
			}),
			"a few failures remain": failingShare(0.02),
			"as flaky as before":    flaky,
		} {
			if o := newApplicationRun(seed, killDB).at(t, d); o.Verdict != checker.Valid {
				t.Errorf("%s: %v", name, o)
			}
		}
	}
}

// Each client is busy, so a request follows at once on the answer that shows the improvement and moves the probe's end.
func TestSaturatedApplicationThatRecoversLateIsValid(t *testing.T) {
	o := newApplicationRun(1, killDB).at(t, func(w *applicationWorld, op histories.Op) reply {
		r := correct(w, op)
		if w.healed > 0 && w.now < w.healed.Add(10*time.Second) {
			r = unavailable
		}
		r.after = 400 * time.Millisecond
		return r
	})
	if o.Verdict != checker.Valid {
		t.Error(o)
	}
}

// flakyRun returns a run of an application that fails every tenth request. After a cure, it fails all requests for
// 45 s, and then tenthsAfter of ten.
func flakyRun(t *testing.T, seed uint64, tenthsAfter int) outcome {
	r := newApplicationRun(seed, killDB)
	r.Rate, r.TimeLimit, r.Recovery, r.Timeout = 10, 25*time.Second, 10*time.Second, 2*time.Second
	r.script[0].Time = histories.Time(15 * time.Second)
	return r.at(t, func(w *applicationWorld, op histories.Op) reply {
		tenths := 1
		if w.healed > 0 {
			tenths = tenthsAfter
		}
		breakerOpen := w.healed > 0 && w.now < w.healed.Add(45*time.Second)
		if breakerOpen || w.rand.IntN(10) < tenths {
			return unavailable
		}
		return correct(w, op)
	})
}

// At a low rate, the usual failures occur while the latest requests still include those of the outage.
// Seed 15 has a baseline with few failures.
func TestFlakyApplicationThatRecoversLateIsValid(t *testing.T) {
	for seed := range uint64(10 * max(2, *rounds)) {
		if o := flakyRun(t, seed, 1); o.Verdict == checker.Invalid {
			t.Error(o)
		}
	}
}

func TestFlakyApplicationThatRecoversInPartIsInvalid(t *testing.T) {
	for seed := range uint64(10 * max(1, *rounds)) {
		if o := flakyRun(t, seed, 4); o.Verdict != checker.Invalid {
			t.Error(o)
		}
	}
}

func TestEarlyOutageIsNoBaseline(t *testing.T) {
	for _, at := range []time.Duration{0, 200 * time.Millisecond, time.Second} {
		r := newApplicationRun(1, killDB)
		r.Rate, r.script[0].Time = 10, histories.Time(at)
		if o := r.at(t, failingShare(0.5)); o.Verdict == checker.Valid {
			t.Errorf("fault at %v, and half of the requests fail for ever: %v, checked %q", at, o, o.Checked)
		}
		if o := r.at(t, correct); o.Verdict != checker.Valid {
			t.Errorf("fault at %v, and a correct application: %v", at, o)
		}
	}
}

func TestLawsHoldForAnAftermath(t *testing.T) {
	short.Skip(t, "many whole runs")
	o := newApplicationRun(1, killDB).at(t, failingShare(0.5))
	if got := overloaded(t, o); got.Verdict != checker.Unknown {
		t.Errorf("on an overloaded machine: %v", got)
	}
	for n := o.history.Len() - 1; n > 0; n -= 37 {
		cut := obscured(t, o.history, n, func(int) bool { return false }).WithCompleteness(histories.Unfinished)
		if r := o.trial.Checker().Check(t.Context(), cut); r.Verdict == checker.Invalid {
			t.Errorf("cut at %v: %s", o.history.Time(n), r.Anomalies[0].Why)
		}
	}
}
