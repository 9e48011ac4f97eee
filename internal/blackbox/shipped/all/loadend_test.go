package all

import (
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/interim"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// dueAt ends the load at a time.
func dueAt(at time.Duration) loadend.Due {
	return func(now histories.Time) string {
		if now.Duration() < at {
			return ""
		}
		return "lost"
	}
}

func TestEveryMainPhaseEndsEarly(t *testing.T) {
	cluster := systemOf("store", "store", "store")
	for i := range cluster.Nodes {
		cluster.Nodes[i].Internal = false
	}
	for name, change := range map[string]func(*applicationRun){
		"a schedule":     func(r *applicationRun) { r.system = cluster },
		"with overtime":  func(r *applicationRun) { r.system, r.TimeLimitMax = cluster, 3*time.Minute },
		"a sequence":     func(r *applicationRun) { r.system, r.Sequence = cluster, "crash-in-catch-up" },
		"an application": func(*applicationRun) {},
		"a lasting fault": func(r *applicationRun) {
			r.script = newApplicationRun(0, nemesis.Fault{Kind: nemesis.Pause, Targets: []string{db}}).script
		},
	} {
		interrupted := 0 // faults that were in force at the end
		for seed := range uint64(5) {
			at := time.Duration(4+seed) * time.Second
			r := newApplicationRun(seed)
			r.Nemesis, r.TimeLimit, r.due = []string{"kill", "partition", "pause"}, time.Minute, dueAt(at)
			change(&r)
			o := r.at(t, func(*applicationWorld, histories.Op) reply { return reply{} })
			end, early := loadend.Of(o.history)
			if ending := checker.EndingOf(o.history); !early || end.At > at+time.Second || !ending.Judged || o.lasted() > at+3*r.Recovery {
				t.Errorf("%s, seed %d: %+v, %+v, and the run lasts %v", name, seed, end, ending, o.lasted())
			}
			for _, op := range o.history.All() {
				load := op.Process.Client() && !op.Final && op.Ext[histories.Aftermath] == nil
				switch {
				case op.Type != histories.Invoke || op.Time.Duration() <= end.At && op.F != histories.Cure:
				case load || op.F == histories.Inject:
					t.Fatalf("%s, seed %d: op %d, a %s, follows the end at %v", name, seed, op.Index, op.F, end.At)
				case op.F == histories.Cure && op.Time.Duration() >= end.At:
					interrupted++
				}
			}
			if rate, slow := report.Slow(o.trial.Manifest, o.history); slow && r.Sequence == "" && rate < r.Rate/4 {
				t.Errorf("%s, seed %d: the report has a rate of %.0f/s", name, seed, rate)
			}
			if o.Verdict == checker.Invalid {
				t.Errorf("%s: %v", name, o)
			}
		}
		if interrupted == 0 {
			t.Errorf("%s: no fault was in force at any end", name)
		}
	}
}

func TestALoadThatIsOverDoesNotEndEarly(t *testing.T) {
	r := newApplicationRun(1, nemesis.Fault{Kind: nemesis.Pause, Targets: []string{db}})
	r.due = dueAt(r.TimeLimit + 100*time.Millisecond)
	if end, early := loadend.Of(r.at(t, correct).history); early {
		t.Errorf("%+v", end)
	}
}

// The load ends as soon as a hunt could end it. That is when a check follows the violation at once.
func TestAnEarlyEndKeepsTheSymptom(t *testing.T) {
	for _, workload := range []string{"register", "set", "list-append"} {
		for name, b := range map[string]behaviour{"freezes": losing(midway, everywhere), "a follower freezes": losing(midway, toN3).withPrimary()} {
			s := subjectOf(anySystem(), workload, "", 1)
			s.TimeLimit, s.Nemesis = 12*time.Second, []string{"kill"}
			whole := s.run(t, b)
			shown := sort.Search(checker.EndingOf(whole.history).From, func(n int) bool {
				return len(interim.Violations(t.Context(), whole.trial, lawtest.Prefix(whole.history, n))) > 0
			})
			tr, w := s.prepare(t, b)
			tr.Manifest.Nemesis = append(tr.Manifest.Nemesis, "pause") // a kind that never has its turn
			var ops histories.Builder
			ctx := loadend.When(t.Context(), dueAt(whole.history.Time(shown).Duration()+loadend.ShapeTime))
			if err := run.Loop(ctx, tr.Plan(0), w, ops.Add); err != nil {
				t.Fatal(err)
			}
			h := ops.History()
			r := tr.Checker().Check(t.Context(), h)
			_, early := loadend.Of(h)
			if got, want := firstSymptom(h, r), firstSymptom(whole.history, whole.Result); !early || got != want {
				t.Errorf("%s, %s: ended early: %t, with %+v instead of %+v", workload, name, early, got, want)
			}
			if i := slices.IndexFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Part == "stats" }); i >= 0 {
				t.Errorf("%s, %s: %s", workload, name, r.Anomalies[i].Why)
			}
		}
	}
}

// firstSymptom returns the symptom by which a hunt groups the run.
func firstSymptom(h histories.History, r checker.Result) symptom.Key {
	for _, s := range hunt.Symptoms(h, r) {
		if s.Follows == nil {
			return symptom.Key{Story: symptom.Story(s.Anomaly, s.Shape), Shape: s.Shape}
		}
	}
	return symptom.Key{}
}

// afterCrash runs s at a store whose node n1 crashes for good in the middle of the load. The other nodes behave as b says.
// due may be nil.
func (s subject) afterCrash(t *testing.T, b behaviour, due loadend.Due) outcome {
	others := b.answer
	b.faultless, b.answer = !b.incurable, func(op histories.Op) (histories.Type, string) {
		switch {
		case op.Node == "n1" && op.Time >= cured:
			return histories.Fail, outage.EndedByItself
		case others != nil:
			return others(op)
		}
		return histories.OK, ""
	}
	tr, w := s.prepare(t, b)
	w.after(cured.Duration(), func() {
		w.roles = slices.Clone(w.roles)
		w.roles[0].Failed = true
		w.ready = append(w.ready, histories.Op{
			Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord, Value: histories.Encode(histories.Crash{Kind: "exit 1"}),
		})
	})
	var ops histories.Builder
	if err := run.Loop(loadend.When(t.Context(), due), tr.Plan(0), w, ops.Add); err != nil {
		t.Fatal(err)
	}
	h := ops.History()
	return outcome{tr.Checker().Check(t.Context(), h), tr, h}
}

func TestNothingWaitsForACrashedNode(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		s = s.withDefaultRecovery()
		o, healthy := s.afterCrash(t, behaviour{}, nil), s.run(t, behaviour{faultless: true})
		if serving := o.trial.System.Serving(); len(serving) > 1 && (!slices.Equal(run.Kinds(o.Result), []string{"unplanned-crash"}) || o.lasted() > healthy.lasted()+2*time.Second) {
			t.Errorf("%v, with %q, after %v; a healthy store takes %v", o, run.Kinds(o.Result), o.lasted(), healthy.lasted())
		}
	})
}

func TestAuditEndsIfItsOnlyNodeHasCrashed(t *testing.T) {
	o := subjectOf(targets.OfSystem(systemOf("app", "worker", "db")), "idempotency", "", 1).withDefaultRecovery().afterCrash(t, behaviour{}, nil)
	for _, op := range o.history.All() {
		if op.Final && op.F == "submit" {
			t.Fatalf("op %d sends a request to the crashed node", op.Index)
		}
	}
}

func TestSurvivorsOfACrashHaveTheirTime(t *testing.T) {
	s := subjectOf(anySystem(), "set", "", 1).withDefaultRecovery()
	until := func(end time.Duration) func(histories.Op) bool {
		return func(op histories.Op) bool { return op.Time >= cured && op.Time.Duration() < end }
	}
	leaderless := func(d time.Duration) behaviour {
		return behaviour{forgets: true, answer: answering(histories.Fail, "not-leader", until(d))}
	}
	atCrash := dueAt(cured.Duration())
	for _, due := range []loadend.Due{nil, atCrash} {
		if o := s.afterCrash(t, behaviour{answer: answering(histories.Info, "timeout", until(time.Hour))}, due); !o.has("no-recovery") {
			t.Errorf("the survivors are silent: %v", o)
		}
		if o := s.afterCrash(t, leaderless(cured.Duration()+defaultRecovery-time.Second), due); !o.has("lost") {
			t.Errorf("a new leader has lost its data: %v", o)
		}
	}
	if o := s.afterCrash(t, leaderless(s.TimeLimit+2*defaultRecovery-2*time.Second), nil); !o.has("lost") {
		t.Errorf("a late leader has lost its data: %v", o)
	}
	if o := s.afterCrash(t, leaderless(time.Hour), atCrash); o.lasted() > cured.Duration()+defaultRecovery+time.Second {
		t.Errorf("a run that has its find waits until %v for a leader", o.lasted())
	}
	stuck := behaviour{incurable: true, answer: answering(histories.Fail, "loading", until(time.Hour))}
	if o := s.afterCrash(t, stuck, atCrash); o.lasted() > cured.Duration()+defaultRecovery+time.Second {
		t.Errorf("a run without a heal waits until %v for the survivors", o.lasted())
	}
	if o := s.afterCrash(t, stuck, nil); o.has("no-recovery") || o.lasted() < 2*defaultRecovery {
		t.Errorf("the whole wait of %v can prove something without a heal: %v", o.lasted(), o)
	}
}
