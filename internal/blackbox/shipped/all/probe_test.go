package all

import (
	"bytes"
	"errors"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	checkers "github.com/torture-harness/torture/checker/all"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/probe"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/targets"
)

// Only the operations of the ordinary load meet this defect, since test requests have other values.
func TestDefectThatOnlyTheRecoveryProbeMeetsIsFound(t *testing.T) {
	testValue := regexp.MustCompile(`2\d{9}`)
	for _, workload := range []string{"register", "cas", "set", "append", "list-append", "rw-register"} {
		s := subjectOf(anySystem(), workload, "", 1)
		if workload == "list-append" || workload == "rw-register" {
			s.Model = "strict-serializable"
		}
		s.Rate = 100
		forgetful := func(tx *transaction, op histories.Op) any {
			if tx.now < afterLoad || gen.ReadOnly(op) || testValue.Match(op.Value) || op.F == "cas" {
				return services[workload](tx, op)
			}
			if op.F == "txn" {
				return op.Value
			}
			return nil
		}
		if o := s.run(t, behaviour{service: forgetful}); o.Verdict != checker.Invalid || o.Anomalies[0].Part == "recovery" {
			t.Errorf("%s: %v", workload, o)
		}
	}
}

// The probe's writes would turn a loss into a stale read, or hide that only one node has it.
func TestRecoveryProbeKeepsTheSymptomOfAnEarlierDefect(t *testing.T) {
	for _, workload := range []string{"register", "set", "append"} {
		for name, b := range map[string]behaviour{"freezes": losing(midway, everywhere), "a follower freezes": losing(midway, toN3).withPrimary()} {
			o := subjectOf(anySystem(), workload, "", 1).run(t, b)
			before, probed := catchup.BeforeCanaries(o.history)
			if got, want := firstSymptom(o.history, o.Result), firstSymptom(before, o.trial.Checker().Check(t.Context(), before)); !probed || got != want {
				t.Errorf("%s, %s: checked the probe: %t, with %+v instead of %+v", workload, name, probed, got, want)
			}
		}
	}
}

// wrongInProbe returns a store for s that serves the requests of the recovery check with wrong, and all others correctly.
func (s subject) wrongInProbe(wrong service) behaviour {
	finalsBegan := false
	return behaviour{service: func(tx *transaction, op histories.Op) any {
		if finalsBegan = finalsBegan || op.Final; finalsBegan && !op.Final {
			return wrong(tx, op)
		}
		return services[s.Workload](tx, op)
	}}
}

// failsInProbe reports whether the workload's checker has found an anomaly that ends in the recovery check.
func (o outcome) failsInProbe() bool {
	return o.Verdict == checker.Invalid && o.Anomalies[0].Part != "recovery" && slices.Contains(o.Checked, probe.Results) &&
		slices.Max(o.Anomalies[0].Ops) >= catchup.FirstCanary(o.history)
}

// ofFile returns the result of torture check for the history file of o, in the directory of a complete run.
func (o outcome) ofFile(t *testing.T) checker.Result {
	var file bytes.Buffer
	for i := range o.history.Len() {
		file.Write(append(histories.AppendJSON(nil, o.history.WithCompleteness(histories.Complete).Marked(i)), '\n'))
	}
	dir := store.Dir(t.TempDir())
	if err := errors.Join(
		dir.Save(store.ManifestName, o.trial.Manifest),
		dir.SaveFile(store.HistoryName, file.Bytes()),
		dir.Save(store.ResultName, map[string]any{"state": store.Complete}),
	); err != nil {
		t.Fatal(err)
	}
	judge := filecheck.Judge{Checkers: checkers.Checkers(), Store: t.TempDir(), Warn: t.Logf}
	checked, err := judge.Check(t.Context(), filepath.Join(string(dir), store.HistoryName), nil, filecheck.Options{Order: filecheck.OrderBoth})
	if err != nil {
		t.Fatal(err)
	}
	return checked.Input.Result
}

func TestResultsOfTheRecoveryProbeAreCheckedInEveryWorkload(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		correct := s.run(t, behaviour{})
		if correct.Verdict != checker.Valid || !slices.Contains(correct.Checked, probe.Results) {
			t.Errorf("%v: checked %q", correct, correct.Checked)
		}
		wrong := s.run(t, s.wrongInProbe(func(tx *transaction, op histories.Op) any {
			switch tx.invents = op.F != "compact-before"; {
			case op.F == "generate", op.F == "acquire", s.Workload == "idempotency":
				return 1 // an id or a token that was given out before
			case op.F == "read" && workload.Of("", s.Workload).Registers: // with many keys, the probe may read none of its writes
				return -7
			}
			return services[s.Workload](tx, op)
		}))
		if !wrong.failsInProbe() {
			t.Errorf("invented values: %v", wrong)
		}
		if s.Model != "" || s.target.Builtin {
			return
		}
		same := func(a, b checker.Anomaly) bool { return a.Kind == b.Kind && slices.Equal(a.Ops, b.Ops) }
		for _, o := range []outcome{correct, wrong} {
			if r := o.ofFile(t); r.Verdict != o.Verdict || !slices.EqualFunc(r.Anomalies, o.Anomalies, same) {
				t.Errorf("%v, but its file: %v", o, outcome{Result: r, trial: o.trial})
			}
		}
	})
}

func TestTypicalDefectsShowInTheRecoveryProbe(t *testing.T) {
	twice := func(serve service) service {
		return func(tx *transaction, op histories.Op) any {
			if !returnsData(op) {
				serve(tx, op)
			}
			return serve(tx, op)
		}
	}
	events := func(change func([]watchEvent) []watchEvent) service {
		return func(tx *transaction, op histories.Op) any {
			answer := serveWatches(tx, op)
			if all, ok := answer.([]watchEvent); ok && len(all) > 1 {
				return change(all)
			}
			return answer
		}
	}
	// ownWrites hides from each node the registers that another node has written.
	writers := map[int]string{}
	ownWrites := func(tx *transaction, op histories.Op) any {
		steps := services["long-fork"](tx, op).([][3]raw)
		for i, s := range steps {
			if key := as[int](s[1]); string(s[0]) == `"w"` {
				writers[key] = op.Node
			} else if writers[key] != "" && writers[key] != op.Node {
				steps[i][2] = raw("null")
			}
		}
		return steps
	}
	for _, c := range []struct {
		workload, model, kind string
		wrong                 service
	}{
		{"queue", "exactly-once", "duplicated", twice(serveQueue)},
		{"jobs", "exactly-once", "applied-twice", twice(serveSet)},
		{"kafka", "", "duplicate", twice(serveLogs)},
		{"watch", "", "skipped-change", events(func(all []watchEvent) []watchEvent { return all[1:] })},
		{"watch", "", "reordered-change", events(func(all []watchEvent) []watchEvent { return append(all[1:], all[0]) })},
		{"long-fork", "", "", ownWrites},
		{"lock", "", "mutual-exclusion", func(tx *transaction, op histories.Op) any {
			if op.F == "acquire" {
				tx.put(op.Key, raw("null"))
			}
			return serveLocks(tx, op)
		}},
		{"register", "monotonic-reads", "", func(tx *transaction, op histories.Op) any {
			if op.F == "read" {
				return raw("null")
			}
			return serveRegisters(tx, op)
		}},
	} {
		s := subjectOf(anySystem(), c.workload, c.model, 1)
		if o := s.run(t, s.wrongInProbe(c.wrong)); !o.failsInProbe() || c.kind != "" && !o.has(c.kind) {
			t.Errorf("%s: %v, want %s", c.workload, o, c.kind)
		}
	}
}

// No write of the probe reaches a replica before the run ends.
func TestUnreadWritesOfTheRecoveryProbeAreNoAnomaly(t *testing.T) {
	eachLagging(t, 1, func(t *testing.T, s subject, b behaviour) {
		b.service = s.wrongInProbe(func(tx *transaction, op histories.Op) any {
			tx.arrives = func(written histories.Time) histories.Time { return written.Add(time.Hour) }
			return services[s.Workload](tx, op)
		}).service
		if o := s.run(t, b); o.Verdict != checker.Valid || !slices.Contains(o.Checked, probe.Results) {
			t.Errorf("%v: checked %q", o, o.Checked)
		}
	})
}

func TestRecoveryProbeAndLastWritesCreateDifferentKeys(t *testing.T) {
	for _, s := range []subject{subjectOf(anySystem(), "long-fork", "", 1), varied("register", variant.WriteOnce)} {
		s.run(t, behaviour{service: func(tx *transaction, op histories.Op) any {
			answer := services[s.Workload](tx, op)
			for _, v := range tx.writes {
				if tx.data[v.key] != nil {
					t.Errorf("%s: the key %s is written twice", s.Workload, v.key)
				}
			}
			return answer
		}})
	}
}

func TestOwnCheckerNeverMeetsTheResultsOfTheRecoveryProbe(t *testing.T) {
	target := anySystem()
	for i, w := range target.Workloads {
		target.Workloads[i].Checker = func(p targets.Params) checker.Checker { return checker.Func(w.Checker(p).Check) }
	}
	o := subjectOf(target, "queue", "", 1).run(t, behaviour{})
	if _, probed := catchup.BeforeCanaries(o.history); probed || o.Verdict != checker.Valid || slices.Contains(o.Checked, probe.Results) || !hasPrefix(o.Unchecked, probe.Results) {
		t.Errorf("%v; the history has the results: %t; checked %q, and not %q", o, probed, o.Checked, o.Unchecked)
	}
}

// The recovery check's operations are for the workload's checker. They are no load, no read-back and no sign of a node's health.
func TestOtherPartsIgnoreTheOperationsOfTheRecoveryProbe(t *testing.T) {
	eachSubject(t, otherPartsIgnoreTheProbe)
}

func otherPartsIgnoreTheProbe(t *testing.T, s subject) {
	refusesLoad := answering(histories.Fail, "read-only", func(op histories.Op) bool { return op.Time < afterLoad && !gen.ReadOnly(op) })
	for name, b := range map[string]behaviour{"correct": {}, "no write of the load succeeds": {answer: refusesLoad}} {
		if name != "correct" && (s.Workload != "register" || s.Model != "" || s.Variants != nil) {
			continue
		}
		o := s.run(t, b)
		var without histories.Builder
		for i, op := range o.history.All() {
			if catchup.IsCanary(o.history, i) {
				op = histories.Op{Index: i, Time: op.Time, Process: histories.World, Type: histories.Info, F: "nothing"}
			}
			if err := without.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		r := o.trial.Checker().Check(t.Context(), without.History())
		if _, probed := catchup.BeforeCanaries(o.history); !probed || r.Verdict != o.Verdict {
			t.Errorf("%s: checked the probe: %t; %v, but %s without the probe's operations", name, probed, o, r.Verdict)
		}
		if got, want := histories.Encode(o.Parts[1:]), histories.Encode(r.Parts[1:]); !slices.Equal(got, want) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
		if got, want := o.claimsOn(o.history), o.claimsOn(without.History()); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the run claims %q, but %q without the probe's operations", name, got, want)
		}
	}
}

// claimsOn returns the defects that the run of o would claim to have tested for, if its history were h.
func (o outcome) claimsOn(h histories.History) workload.Claims {
	m := o.trial.Manifest
	return workload.Run{
		Workload: m.Workload, Model: m.Model, Variants: m.Variants, Nodes: o.trial.Nodes, Clients: m.Clients,
		TimeLimit: m.TimeLimit, History: h, Result: o.Result,
	}.Claims()
}

func TestRecoveryProbeIsCheckedUnderWeakIsolation(t *testing.T) {
	twice := func(tx *transaction, op histories.Op) any {
		if tx.now > afterLoad && strings.Count(string(op.Value), `"append"`) > 1 { // a test request has only one append
			services["list-append"](tx, op)
		}
		return services["list-append"](tx, op)
	}
	if o := subjectOf(anySystem(), "list-append", "read-committed", 1).run(t, behaviour{service: twice}); o.Verdict != checker.Invalid {
		t.Error(o)
	}
}
