package all

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// promising returns a run whose balancer promises answers within 500 ms.
func promising(fault ...nemesis.Fault) applicationRun {
	r := newApplicationRun(1, fault...)
	r.system.Nodes[0].AnswersWithin = histories.Duration(500 * time.Millisecond)
	return r
}

// duringFaults returns a design that gives the reply r while any fault is in force.
func duringFaults(r reply) design {
	return func(w *applicationWorld, _ histories.Op) reply {
		if len(w.faults) > 0 {
			return r
		}
		return reply{}
	}
}

var hangs = duringFaults(reply{after: time.Hour})

func TestApplicationKeepsItsPromiseToAnswer(t *testing.T) {
	const ms = time.Millisecond
	cutEntry := nemesis.Fault{Kind: nemesis.Partition, Targets: []string{lb}, Params: nemesis.Params{Drop: map[string][]string{lb: {app1, app2}}}}
	for name, c := range map[string]struct {
		nemesis.Fault
		design
		want    checker.Verdict
		claimed bool
	}{
		"a quick 503":             {killDB, correct, checker.Valid, true},
		"a refusal just in time":  {killDB, duringFaults(reply{outcome: histories.Info, err: "timeout", after: 520 * ms}), checker.Valid, true},
		"a slow start of clients": {killDB, duringFaults(reply{outcome: histories.Info, err: "503", start: 3 * time.Second}), checker.Valid, true},
		"no timeout":              {killDB, hangs, checker.Invalid, false},
		"a cut behind the entry":  {cutEntry, hangs, checker.Invalid, false},
		"a late refusal":          {cutDB, duringFaults(reply{outcome: histories.Fail, err: "503", after: 800 * ms}), checker.Invalid, false},
		"a late success":          {cutDB, duringFaults(reply{after: 800 * ms}), checker.Invalid, false},
		"the program hangs":       {killDB, duringFaults(reply{outcome: histories.Info, err: histories.ClientSilent, after: 900 * ms}), checker.Unknown, false},
		"the entry is paused":     {nemesis.Fault{Kind: nemesis.Pause, Targets: []string{lb}}, hangs, checker.Valid, false},
		"clients are cut off":     {nemesis.Fault{Kind: nemesis.Client, Targets: []string{lb}}, hangs, checker.Valid, false},
	} {
		o := promising(c.Fault).at(t, c.design)
		if o.Verdict != c.want || c.want == checker.Invalid && !o.has("late-answer") || lists(o.Checked, "answers of n1 within 500ms (") != c.claimed {
			t.Errorf("%s: %v, checked %q", name, o, o.Checked)
		}
	}
	if o := newApplicationRun(1, killDB).at(t, hangs); o.Verdict != checker.Valid {
		t.Errorf("without a promise: %v", o)
	}
}

func TestLawsHoldForAnApplicationsPromise(t *testing.T) {
	late := promising(killDB).at(t, hangs)
	if o := overloaded(t, late); o.Verdict != checker.Unknown {
		t.Errorf("on an overloaded machine: %v", o)
	}
	if o := overloadedUntil(t, late, histories.Time(2*time.Second)); !o.has("late-answer") {
		t.Errorf("an overload before the fault: %v", o)
	}
	kept := promising(killDB).at(t, correct)
	for n := 1; n < kept.history.Len(); n += 31 {
		cut := obscured(t, kept.history, n, func(int) bool { return false }).WithCompleteness(histories.Unfinished)
		if r := kept.trial.Checker().Check(t.Context(), cut); r.Verdict == checker.Invalid {
			t.Errorf("cut at op %d: %s", n, r.Anomalies[0].Why)
		}
	}
	if o := promising().at(t, correct); o.Verdict != checker.Valid || lists(o.Checked, "answers of") || !lists(o.Unchecked, "no request met a fault") {
		t.Errorf("without faults: %v, checked %q, skipped %q", o, o.Checked, o.Unchecked)
	}
}

func TestApplicationCannotPromiseWhatClientsDoNotSee(t *testing.T) {
	impatient, internal := promising(), newApplicationRun(1)
	impatient.Timeout = 600 * time.Millisecond
	internal.system.Nodes[1].AnswersWithin = 1
	for want, r := range map[string]applicationRun{"pass --timeout 700ms or more": impatient, "service app has answers-within, but serves no clients": internal} {
		if _, err := r.trial(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Two of four nodes are away, but no request needs them.
func TestKilledWorkersExcuseNoOutage(t *testing.T) {
	r, limit := newApplicationRun(1, nemesis.Fault{Kind: nemesis.Kill, Targets: []string{app1, app2}}), 2*time.Second
	r.system, r.MaxOutage = systemOf("web", "worker", "worker", "db"), &limit
	for i := 1; i <= 2; i++ {
		r.system.Nodes[i].Port, r.system.Nodes[i].Portless = 0, true
	}
	if o := r.at(t, duringFaults(unavailable)); !o.has("long-outage") {
		t.Error(o)
	}
}
