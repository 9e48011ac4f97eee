package all

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/shipped/etcd"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

const defaultRecovery = 10 * time.Second

// withDefaultRecovery returns s as a short run without --recovery.
func (s subject) withDefaultRecovery() subject {
	s.Recovery, s.TimeLimit = 0, 3*time.Second
	return s
}

// pause returns the time from the end of the main phase to the first final operation.
func (o outcome) pause() time.Duration {
	return o.history.Time(checker.EndingOf(o.history).From).Duration() - o.trial.Manifest.TimeLimit
}

func TestRecoveryEndsEarlyOnlyWithoutLag(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		s.Recovery = 0
		o := s.run(t, behaviour{})
		strict := slices.Contains([]string{"", "linearizable", "strict-serializable", "strong-serializable"}, o.trial.Manifest.Model)
		early := strict && slices.Contains([]string{"register", "cas", "set", "append", "list-append", "rw-register", "idempotency"}, s.Workload)
		early = early || s.target.Name == etcd.Target.Name || s.Workload == "jobs" // its rereads take the place of the pause
		if o.Verdict != checker.Valid || early && o.pause() > 2*time.Second || !early && o.pause() < defaultRecovery {
			t.Fatalf("%v, after a pause of %v", o, o.pause())
		}
		if !early {
			return
		}
		withholdEvidence(t, o)
		judgesFinalReads := s.Workload != "lock"
		if lost := s.run(t, behaviour{forgets: true}); judgesFinalReads && lost.Verdict != checker.Invalid {
			t.Errorf("data lost before the final reads: %v", lost)
		}
		if s.Workload == "jobs" { // see TestRecoveryTimeIsTheTimeoutOfRedelivery
			return
		}
		s.Recovery = defaultRecovery
		if full := s.run(t, behaviour{}); full.pause() < defaultRecovery || !slices.Equal(full.Checked, o.Checked) {
			t.Errorf("--recovery gives a pause of %v, and checks %q instead of %q", full.pause(), full.Checked, o.Checked)
		}
	})
}

func TestRecoveryWaitsForEveryNode(t *testing.T) {
	s := subjectOf(anySystem(), "set", "", 1).withDefaultRecovery()
	const slow = 5 * time.Second
	atSlowNode := func(op histories.Op) bool {
		since := op.Time.Duration() - s.TimeLimit
		return op.Node == "n3" && since > 0 && since < slow
	}
	reads := 0
	everyFourth := func(op histories.Op) bool {
		if atSlowNode(op) {
			reads++
		}
		return atSlowNode(op) && reads%4 == 0
	}
	for name, b := range map[string]behaviour{
		"loads":     {answer: answering(histories.Fail, "loading", atSlowNode)},
		"hangs":     {answer: answering(histories.Info, "timeout", atSlowNode)},
		"redirects": {answer: answering(histories.Fail, string(system.NotLeader), atSlowNode)},
		"flaps":     {answer: answering(histories.Fail, "503", everyFourth)},
		"lags":      {lag: slow},
	} {
		if pause := s.run(t, b).pause(); pause < slow || pause >= defaultRecovery {
			t.Errorf("a node %s for %v, and the pause is %v", name, slow, pause)
		}
	}
}

// relapse runs s at a store that passes the recovery reads, and has the ailment from the first operation that
// matches begins until a time.
func (s subject) relapse(t *testing.T, a ailment, begins func(histories.Op) bool, until time.Duration) outcome {
	strikes, ill := a.strikes, false
	a.strikes = func(op histories.Op, r *rand.Rand) bool {
		ill = ill || begins(op)
		return ill && strikes(op, r)
	}
	o := s.suffer(t, a, until)
	if !ill || o.pause() >= defaultRecovery {
		t.Fatalf("%s: the store had no relapse after an early recovery: %v", a.name, o)
	}
	return o
}

func TestRelapseGetsTheWholeTime(t *testing.T) {
	short.Skip(t, "many runs of an application")
	s := subjectOf(anySystem(), "register", "", 1).withDefaultRecovery()
	s.Keys = "uniform:20"
	whole := 2*defaultRecovery + 20*s.Timeout
	for phase, begins := range map[string]func(histories.Op) bool{
		"final reads": func(op histories.Op) bool { return op.Final },
		"canaries":    func(op histories.Op) bool { return !gen.ReadOnly(op) },
	} {
		for _, a := range ailments {
			if o := s.relapse(t, a, begins, whole-2*time.Second); o.Verdict != checker.Valid {
				t.Errorf("%s, from the %s on, for most of its time: %v", a.name, phase, o)
			}
			o := s.relapse(t, a, begins, time.Hour)
			if !o.has("no-recovery") {
				t.Errorf("%s, from the %s on, for good: %v", a.name, phase, o)
			}
			n := 0
			for o.history.Time(n).Duration() < s.TimeLimit+whole-2*time.Second {
				n++
			}
			cut := obscured(t, o.history, n, func(int) bool { return false })
			if r := o.trial.Checker().Check(t.Context(), cut); r.Verdict == checker.Invalid {
				t.Errorf("%s, from the %s on, interrupted: %s", a.name, phase, r.Anomalies[0].Why)
			}
		}
	}
	gone := ailment{"gone", histories.Fail, string(system.Gone), everything}
	inReadBack := func(op histories.Op) bool { return op.Final && string(op.Key) == `"k12"` }
	if o := s.relapse(t, gone, inReadBack, whole-2*time.Second); o.Verdict != checker.Valid {
		t.Errorf("gone for most of the time of the read-back: %v", o)
	}
	if o := s.relapse(t, gone, func(op histories.Op) bool { return op.Final }, time.Hour); !o.has("lost-object") {
		t.Errorf("gone for good: %v", o)
	}
}

func TestStoreThatFailsRecoveryReadsHasNotRecovered(t *testing.T) {
	s := subjectOf(anySystem(), "register", "", 1).withDefaultRecovery()
	for _, a := range ailments {
		if o := s.suffer(t, a, time.Hour); !o.has("no-recovery") {
			t.Errorf("%s: %v", a.name, o)
		}
	}
}

func TestRecoveryIsWholeWithoutAStrictPromise(t *testing.T) {
	unmarked := targets.Promise{Workload: "register", Guarantee: "linearizable per key"}
	for _, promises := range [][]targets.Promise{nil, {unmarked}, {{Workload: "register", NoLag: true}, unmarked}} {
		s := subjectOf(anySystem(), "register", "", 1).withDefaultRecovery()
		s.target.Promises = promises
		if o := s.run(t, behaviour{}); o.pause() < defaultRecovery {
			t.Errorf("%v: a pause of %v", promises, o.pause())
		}
	}
}

func TestRecoveryOfWatchesIsWholeWithStaleReads(t *testing.T) {
	for reads, early := range map[string]bool{"linearizable": true, "serializable": false} {
		s := subjectOf(etcd.Target, "watch", "", 1)
		s.Recovery, s.Flags = 0, map[string]string{"reads": reads}
		if o := s.run(t, behaviour{}); o.Verdict != checker.Valid || (o.pause() < defaultRecovery) != early {
			t.Errorf("--reads %s: %v, after a pause of %v", reads, o, o.pause())
		}
	}
}

func TestFinalWatchesGetTheWholeTime(t *testing.T) {
	s := subjectOf(etcd.Target, "watch", "", 1)
	s.Recovery = 0
	until := s.TimeLimit + 2*defaultRecovery + 20*s.Timeout - 2*time.Second
	hangs := func(op histories.Op) bool { return op.Final && op.F == "watch" && op.Time.Duration() < until }
	if o := s.run(t, behaviour{answer: answering(histories.Info, "timeout", hangs)}); o.Verdict != checker.Valid || o.pause() >= defaultRecovery {
		t.Errorf("%v, after a pause of %v", o, o.pause())
	}
}
