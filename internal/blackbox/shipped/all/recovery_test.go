package all

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// An ailment is a way in which a store answers some operations after the last cure.
type ailment struct {
	name    string
	outcome histories.Type
	err     string
	strikes func(histories.Op, *rand.Rand) bool
}

func everything(histories.Op, *rand.Rand) bool      { return true }
func everyWrite(op histories.Op, _ *rand.Rand) bool { return !gen.ReadOnly(op) }
func everyOther(_ histories.Op, r *rand.Rand) bool  { return r.IntN(2) == 0 }

var ailments = []ailment{
	{"refuses writes", histories.Fail, "read-only", everyWrite},
	{"writes hang", histories.Info, "timeout", everyWrite},
	{"all writes conflict", histories.Fail, "conflict", everyWrite},
	{"no leader", histories.Fail, string(system.NotLeader), everything},
	{"no leader for writes", histories.Fail, string(system.NotLeader), everyWrite},
	{"answers nothing", histories.Fail, "loading", everything},
	{"one of two backends fails", histories.Fail, "503", everyOther},
	{"one node refuses writes", histories.Fail, "disk full", func(op histories.Op, r *rand.Rand) bool { return op.Node == "n1" && everyWrite(op, r) }},
}

// suffer runs s at a store that has the ailment from the end of the main phase until a time. So the main
// phase has no sign of it.
func (s subject) suffer(t *testing.T, a ailment, until time.Duration) outcome {
	s.Rate, s.TimeLimit = max(s.Rate, 150), 3*time.Second // enough operations before the first fault
	if s.Workload == "compact" {                          // it has too few writes for a comparison in so short a run
		s.ReadShare = new(0.5)
	}
	r := rand.New(rand.NewPCG(s.Seed, 3))
	return s.run(t, behaviour{answer: answering(a.outcome, a.err, func(op histories.Op) bool {
		since := op.Time.Duration() - s.TimeLimit
		return since > s.Timeout && since < until && a.strikes(op, r)
	})})
}

func (o outcome) has(kind string) bool {
	return o.Verdict == checker.Invalid && slices.ContainsFunc(o.Anomalies, func(a checker.Anomaly) bool { return a.Kind == kind })
}

func TestStoreThatDoesNotServeHasNotRecovered(t *testing.T) {
	short.Skip(t, "whole recovery times")
	eachSubject(t, func(t *testing.T, s subject) {
		for _, a := range ailments {
			if o := s.suffer(t, a, time.Hour); !o.has("no-recovery") {
				t.Errorf("%s: %v", a.name, o)
			}
		}
	})
}

func TestFinalReadsAloneAreNoService(t *testing.T) {
	underLoad := func(op histories.Op) bool { return gen.ReadOnly(op) && !op.Final }
	if o := subjectOf(anySystem(), "register", "", 1).run(t, behaviour{answer: answering(histories.Fail, "503", underLoad)}); !o.has("no-recovery") {
		t.Error(o)
	}
}

func TestSlowRecoveryGetsTheWholeTime(t *testing.T) {
	short.Skip(t, "whole recovery times")
	eachSubject(t, func(t *testing.T, s subject) {
		s.Recovery, s.Timeout = time.Second, 400*time.Millisecond
		for _, a := range ailments {
			if a.outcome == histories.Info && s.Workload == "queue" {
				continue // this store never delivers the element of an unanswered dequeue again
			}
			// Of the 20 timeouts, the last 8 are left for the lease of a lock whose acquire had no answer.
			if o := s.suffer(t, a, 2*s.Recovery+12*s.Timeout); o.Verdict != checker.Valid {
				t.Errorf("%s: %v", a.name, o)
			}
		}
	})
}

// Clients report conflicts in their own words, so only their rate before the faults tells them from a loss of service.
func TestConflictsAreComparedWithThePast(t *testing.T) {
	short.Skip(t, "many whole runs")
	contended := ailment{outcome: histories.Fail, err: "could not serialize access", strikes: func(op histories.Op, r *rand.Rand) bool {
		return !op.Final && everyWrite(op, r) && r.IntN(4) > 0
	}}
	eachSubject(t, func(t *testing.T, s subject) {
		if o := s.suffer(t, contended, time.Hour); !o.has("no-recovery") {
			t.Errorf("only after the faults: %v", o)
		}
		s.Rate *= 4
		if s.Workload == "cas" { // one cas must succeed, and about one in 70 finds its value if most writes fail
			s.TimeLimit *= 4
		}
		r := rand.New(rand.NewPCG(s.Seed, 4))
		always := func(op histories.Op) bool { return contended.strikes(op, r) }
		o := s.run(t, behaviour{answer: answering(contended.outcome, contended.err, always)})
		// A failed release keeps a lock for its whole lease, so that few operations succeed.
		if o.Verdict != checker.Valid && (s.Workload != "lock" || o.Verdict != checker.Vacuous) {
			t.Errorf("throughout: %v", o)
		}
	})
}

// TestWordingOfErrorsDecidesNothing gives each undeclared error a text of its own, from the words of real systems.
func TestWordingOfErrorsDecidesNothing(t *testing.T) {
	short.Skip(t, "many whole runs")
	words := []string{"database is locked", "deadlock", "aborted by user", "HTTP 503", "read-only replica", "timed out", "sold out", "not the leader"}
	eachSubject(t, func(t *testing.T, s subject) {
		for i, a := range []ailment{
			{"most writes fail", histories.Fail, "busy", func(op histories.Op, r *rand.Rand) bool { return everyWrite(op, r) && r.IntN(4) > 0 }},
			{"few requests fail", histories.Fail, "busy", func(_ histories.Op, r *rand.Rand) bool { return r.IntN(50) == 0 }},
			{"one node fails", histories.Info, "busy", func(op histories.Op, _ *rand.Rand) bool { return op.Node == "n1" }},
		} {
			o := s.suffer(t, a, time.Hour)
			for _, rename := range []func(op int) string{
				func(int) string { return words[i] },
				func(op int) string { return fmt.Sprintf("%s (request %d)", words[op%len(words)], op) },
			} {
				var b histories.Builder
				for _, op := range o.history.All() {
					if op.Error == a.err {
						op.Error = rename(op.Index)
					}
					if err := b.Add(op); err != nil {
						t.Fatal(err)
					}
				}
				got := o.trial.Checker().Check(t.Context(), b.History())
				same := func(a, b checker.Anomaly) bool { return a.Kind == b.Kind && slices.Equal(a.Ops, b.Ops) }
				if got.Verdict != o.Verdict || !slices.EqualFunc(got.Anomalies, o.Anomalies, same) || !slices.Equal(got.Checked, o.Checked) {
					t.Errorf("%s: %v, but with the error %q %v", a.name, o, rename(0), outcome{got, o.trial, o.history})
				}
			}
		}
	})
}

// The requests to a starved node time out, so most of them end only after the first fault has begun.
func TestFaultsAreNotBlamedForEarlierFailures(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		s.Rate, s.Timeout = 150, time.Second
		starved := func(op histories.Op) bool { return op.Node == "n3" && !op.Final }
		o := s.run(t, behaviour{answer: answering(histories.Info, "timeout", starved)})
		if o.has("no-recovery") {
			t.Error(o)
		}
	})
}

// Replicas refuse writes in their own words, and the former leader does so after a failover.
func TestFailoverToAReplicaIsRecovery(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		if s.target.Name != "any" {
			t.Skip("its client knows the errors of replicas")
		}
		s.Rate = 150
		o := s.run(t, behaviour{answer: func(op histories.Op) (histories.Type, string) {
			leader := "n2"
			if op.Time > killed {
				leader = "n3"
			}
			switch {
			case op.Node == leader || gen.ReadOnly(op):
				return histories.OK, ""
			case op.Final:
				return histories.Fail, string(system.NotLeader)
			}
			return histories.Fail, "read-only replica of " + leader
		}})
		if o.Verdict != checker.Valid {
			t.Error(o)
		}
	})
}

func TestOverloadDoesNotExcuseAnObjectThatIsGone(t *testing.T) {
	gone := ailment{outcome: histories.Fail, err: string(system.Gone), strikes: everything}
	eachSubject(t, func(t *testing.T, s subject) {
		if slices.Contains(s.Variants, variant.ManyKeys) { // only a key that the load has used is known to have existed
			s.Rate = 600
		}
		if o := overloaded(t, s.suffer(t, gone, time.Hour)); !o.has("lost-object") {
			t.Errorf("gone for good: %v", o)
		}
		if o := s.suffer(t, gone, 5*s.Recovery/2); o.Verdict != checker.Valid {
			t.Errorf("gone while the nodes load their data: %v", o)
		}
	})
	late := ailment{outcome: histories.Info, err: "timeout", strikes: everything}
	if o := overloaded(t, subjectOf(anySystem(), "register", "", 1).suffer(t, late, time.Hour)); o.Verdict != checker.Unknown {
		t.Errorf("timeouts: %v", o)
	}
}

func TestObjectThatOthersServeIsNotLost(t *testing.T) {
	s := subjectOf(anySystem(), "register", "", 1)
	o := s.run(t, behaviour{answer: func(op histories.Op) (histories.Type, string) {
		switch resyncs := op.Time.Duration() < s.TimeLimit+5*s.Recovery/2; {
		case op.Node != "n3":
			return histories.OK, ""
		case op.Final && resyncs:
			return histories.Fail, string(system.Gone)
		}
		return histories.Fail, string(system.NotLeader)
	}})
	if o.Verdict != checker.Valid {
		t.Error(o)
	}
}

func TestInterruptedCanariesKeepAProvenLoss(t *testing.T) {
	o := subjectOf(anySystem(), "queue", "", 1).run(t, behaviour{loses: func(_, _ string, now histories.Time) bool { return now < killed }})
	cut := obscured(t, o.history, o.history.Len()-1, func(int) bool { return false }).WithCompleteness(histories.Unfinished)
	o.Result = o.trial.Checker().Check(t.Context(), cut)
	if !o.has("lost") {
		t.Error(o)
	}
}

// overloaded returns the outcome that o would have on a machine that was overloaded throughout.
func overloaded(t *testing.T, o outcome) outcome {
	return overloadedUntil(t, o, o.history.Time(o.history.Len()-1))
}

func overloadedUntil(t *testing.T, o outcome, end histories.Time) outcome {
	load := histories.Encode(histories.Load{Ready: 40, Processors: 2, For: end.Duration()})
	var ops []histories.Op
	for _, op := range o.history.All() {
		ops = append(ops, op)
	}
	ops = append(ops, histories.Op{Time: end, Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: load})
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	var b histories.Builder
	for i, op := range ops {
		op.Index = i
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	o.history = b.History()
	o.Result = o.trial.Checker().Check(t.Context(), o.history)
	return o
}

func TestInterruptedRecoveryHasNoVerdict(t *testing.T) {
	s := subjectOf(anySystem(), "register", "", 1)
	for _, a := range ailments {
		o := s.suffer(t, a, time.Hour)
		n := checker.EndingOf(o.history).From
		for end := o.history.Time(n).Add(s.Recovery + 18*s.Timeout); o.history.Time(n) < end; {
			n++
		}
		cut := obscured(t, o.history, n, func(int) bool { return false }).WithCompleteness(histories.Unfinished)
		if r := o.trial.Checker().Check(t.Context(), cut); r.Verdict == checker.Invalid {
			t.Errorf("%s: %s", a.name, r.Anomalies[0].Why)
		}
	}
}

func TestOverloadExcusesNoFailureThatOutlastsIt(t *testing.T) {
	s := subjectOf(anySystem(), "register", "", 1)
	s.TimeLimit, s.Timeout = 30*time.Second, 2*time.Second // final reads are tried from 32 s to 74 s
	o := s.run(t, behaviour{answer: answering(histories.Fail, "refused", func(op histories.Op) bool { return op.Final && op.Node == "n2" })})
	for until, want := range map[time.Duration]checker.Verdict{40 * time.Second: checker.Invalid, 48 * time.Second: checker.Unknown} {
		got := overloadedUntil(t, o, histories.Time(until))
		if got.Verdict != want || health.Late(got.history) == "" {
			t.Errorf("overloaded until %v (%q): %v, want %v", until, health.Late(got.history), got, want)
		}
	}
}
