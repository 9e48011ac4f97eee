package ledger

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

var nodes = []string{"n1", "n2", "n3"}

func fault(id string, k nemesis.Kind, targets ...string) nemesis.Fault {
	return nemesis.Fault{ID: id, Kind: k, Targets: targets}
}

// begin invokes ops, which must succeed.
func begin(t *testing.T, l *Ledger, ops ...histories.Op) {
	t.Helper()
	for _, op := range ops {
		if _, err := l.Begin(op); err != nil {
			t.Fatal(err)
		}
	}
}

func ids(faults []nemesis.Fault) string {
	var all []string
	for _, f := range faults {
		all = append(all, f.ID)
	}
	return strings.Join(all, " ")
}

func TestBegin(t *testing.T) {
	kill, pause := fault("k", nemesis.Kill, "n1"), fault("p", nemesis.Pause, "n2")
	inject, cure := nemesis.InjectOp, nemesis.CureOp
	l := New(nodes, false, "")
	for i, step := range []struct {
		op     histories.Op
		err    string // "": none
		active string // afterwards
	}{
		{cure(kill), "fault k was never in force", ""},
		{inject(kill), "", "k"},
		{inject(kill), "fault k is in force already", "k"},
		{inject(pause), "", "k p"},
		{inject(fault("x", nemesis.Kill, "n9")), `no node "n9"`, "k p"},
		{inject(fault("m", nemesis.Membership, "n1")), "do not tell who belongs to their group", "k p"},
		{inject(fault("", nemesis.Kill, "n1")), "id is missing", "k p"},
		{histories.Op{Process: kill.Kind.Process(), F: "read", Value: histories.Encode(kill)}, `not "read"`, "k p"},
		{cure(kill), "", "p"},
		{cure(kill), "", "p"}, // a cure can be repeated
		{inject(kill), "", "p k"},
		{cure(pause), "", "k"},
	} {
		f, err := l.Begin(step.op)
		if got := fmt.Sprint(err); (err == nil) != (step.err == "") || !strings.Contains(got, step.err) && err != nil {
			t.Errorf("step %d: error %v, want %q", i, err, step.err)
		}
		if err == nil && len(f.Targets) == 0 {
			t.Errorf("step %d: fault %+v lacks its targets", i, f)
		}
		if got := ids(l.Active); got != step.active {
			t.Errorf("step %d: active %q, want %q", i, got, step.active)
		}
	}
	if _, err := New(nodes, true, "").Begin(inject(fault("m", nemesis.Membership, "n1"))); err != nil {
		t.Errorf("membership, where nodes list the members: %v", err)
	}
}

// The slice of active faults is another one after each change: worlds read the old one without a lock.
func TestActiveIsNotModified(t *testing.T) {
	l := New(nodes, false, "")
	a, b, c := fault("a", nemesis.Kill, "n1"), fault("b", nemesis.Kill, "n2"), fault("c", nemesis.Kill, "n3")
	begin(t, l, nemesis.InjectOp(a), nemesis.InjectOp(b), nemesis.InjectOp(c))
	before := l.Active
	begin(t, l, nemesis.CureOp(a))
	between := l.Active
	begin(t, l, nemesis.InjectOp(a), nemesis.CureOp(b))
	if ids(before) != "a b c" || ids(between) != "b c" || ids(l.Active) != "c a" {
		t.Errorf("active were %q, %q and %q", ids(before), ids(between), ids(l.Active))
	}
	for i := range 5 { // whatever room the slice has
		kept := l.Active
		begin(t, l, nemesis.InjectOp(fault(fmt.Sprint(i), nemesis.Kill, "n1")))
		_ = append(kept, fault("mine", nemesis.Kill, "n1"))
	}
	if got := ids(l.Active); got != "c a 0 1 2 3 4" {
		t.Errorf("active are %q, after a caller has appended to old slices", got)
	}
}

func TestComplete(t *testing.T) {
	seen, unseen := []nemesis.Check{{Node: "n1", OK: true}}, []nemesis.Check{{Node: "n1", OK: true}, {Node: "n1"}}
	for _, c := range []struct {
		name     string
		f        string
		checks   []nemesis.Check
		holders  []string
		failure  error
		want     histories.Type
		err      string
		verified bool
	}{
		{"seen", histories.Inject, seen, nil, nil, histories.OK, "", true},
		{"one check failed", histories.Inject, unseen, nil, nil, histories.Info, "not seen at the victims", false},
		{"nothing was checked", histories.Inject, nil, nil, nil, histories.Info, "not seen at the victims", false},
		{"hidden", histories.Inject, nil, []string{"a", "b"}, nil, histories.Info, "hidden by a, b", false},
		{"hidden in part", histories.Inject, seen, []string{"a"}, nil, histories.OK, "", true},
		{"not enacted", histories.Inject, seen, nil, errors.New("no engine"), histories.Info, "no engine", false},
		{"over", histories.Cure, seen, nil, nil, histories.OK, "", true},
		{"over, and others have the same effect", histories.Cure, nil, []string{"a"}, nil, histories.OK, "", true},
		{"not over", histories.Cure, unseen, nil, nil, histories.Info, "not seen at the victims", false},
		{"cure not enacted", histories.Cure, seen, nil, errors.New("no engine"), histories.Info, "no engine", false},
	} {
		op := histories.Op{Process: nemesis.Kill.Process(), F: c.f, Type: histories.Invoke, Lamport: 5}
		done := New(nodes, false, "").Complete(op, nemesis.Evidence{ID: "k", Kind: nemesis.Kill, Checks: c.checks, Holders: c.holders}, c.failure)[0]
		e, err := histories.Decode[nemesis.Evidence](done)
		if err != nil || done.Type != c.want || done.Error != c.err || e.Verified != c.verified || e.ID != "k" || done.Lamport != 0 || done.Process != op.Process {
			t.Errorf("%s: %+v, evidence %+v, %v; want %s %q, verified: %v", c.name, done, e, err, c.want, c.err, c.verified)
		}
	}
}

// The cluster is healed when no fault is active, and the end of each was observed.
func TestHealed(t *testing.T) {
	l := New(nodes, false, "")
	a, b := fault("a", nemesis.Kill, "n1"), fault("b", nemesis.Kill, "n2")
	for i, step := range []struct {
		op     histories.Op
		over   bool // the evidence is as it should be
		healed bool
	}{
		{nemesis.InjectOp(a), true, false},
		{nemesis.InjectOp(b), true, false},
		{nemesis.CureOp(a), false, false},
		{nemesis.CureOp(b), true, false}, // a may still have its effect
		{nemesis.CureOp(a), true, true},
		{nemesis.InjectOp(a), false, false},
		{nemesis.CureOp(a), true, true},
		{nemesis.InjectOp(a), true, false},
		{nemesis.InjectOp(b), true, false},
		{nemesis.CureOp(a), true, false}, // b is active
		{nemesis.CureOp(b), true, true},
	} {
		f, err := l.Begin(step.op)
		if err != nil {
			t.Fatal(err)
		}
		done := l.Complete(step.op, nemesis.Evidence{ID: f.ID, Kind: f.Kind, Checks: []nemesis.Check{{Node: "n1", OK: step.over}}}, nil)
		if healed := len(done) == 2 && done[1].F == histories.HealRecord && done[1].Process == histories.World; healed != step.healed || len(done) > 2 {
			t.Errorf("step %d, %s %s: %+v; want a heal record: %v", i, step.op.F, f.ID, done, step.healed)
		}
	}
	begin(t, l, nemesis.InjectOp(a), nemesis.InjectOp(b), nemesis.CureOp(a), nemesis.CureOp(b))
	if done := l.Complete(nemesis.CureOp(a), nemesis.Evidence{ID: "a", Checks: []nemesis.Check{{OK: true}}}, nil); len(done) != 1 {
		t.Errorf("healed while a cure is under way: %+v", done[1:])
	}
}

func TestFind(t *testing.T) {
	l := New(nodes, false, "")
	first, second := fault("a", nemesis.Kill, "n1"), fault("a", nemesis.Kill, "n2")
	begin(t, l, nemesis.InjectOp(first), nemesis.CureOp(first), nemesis.InjectOp(second))
	if f, active := l.Find("a"); !active || f.Targets[0] != "n2" {
		t.Errorf("found %+v, active: %v; want the second, which is", f, active)
	}
	begin(t, l, nemesis.CureOp(second))
	if f, active := l.Find("a"); active || f.Targets[0] != "n2" {
		t.Errorf("found %+v, active: %v; want the second, which is not", f, active)
	}
	if f, active := l.Find("b"); active || f.ID != "" {
		t.Errorf("found %+v, which never was", f)
	}
}

func TestOn(t *testing.T) {
	faults := []nemesis.Fault{fault("a", nemesis.Kill, "n1", "n2"), fault("b", nemesis.Pause, "n1"), fault("c", nemesis.Stop, "n1"), fault("d", nemesis.Kill, "n3")}
	if got := ids(On(faults, "n1", Ending...)); got != "a c" {
		t.Errorf("faults that end n1: %q, want a and c", got)
	}
	if got := On(faults, "n2", nemesis.Pause); got != nil {
		t.Errorf("pauses of n2: %v", got)
	}
	if got := ids(Except(faults, "b")); got != "a c d" || !slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.ID == "b" }) {
		t.Errorf("all but b: %q, of %q", got, ids(faults))
	}
}
