package health

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// inTurn returns a history with the given ops, one a second.
func inTurn(t *testing.T, ops ...histories.Op) histories.History {
	var b histories.Builder
	for i, op := range ops {
		op.Index, op.Time = i, histories.Time(time.Duration(i)*time.Second)
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

// afterFault returns a history with a verified fault of n1 and n2, and then reads at n1 and n3.
// The operations before succeed ahead of the fault.
func afterFault(t *testing.T, kind, toll string, before ...histories.Op) histories.History {
	p, value := histories.Named("nemesis/"+kind), json.RawMessage(`{"id":"f","kind":"`+kind+`","targets":["n1","n2"],"verified":true`+toll+`}`)
	var ops []histories.Op
	for _, op := range append(before, []histories.Op{{Process: p, F: histories.Inject, Value: value}, {Process: p, F: histories.Cure, Value: value}, {F: "read", Node: "n1"}, {F: "read", Node: "n3"}}...) {
		for _, op.Type = range []histories.Type{histories.Invoke, histories.OK} {
			ops = append(ops, op)
		}
	}
	return inTurn(t, ops...)
}

func TestToll(t *testing.T) {
	for _, c := range []struct {
		kind, toll string
		o          StatsOptions
		want       checker.Verdict
		looked     string
	}{
		{"partition", ``, StatsOptions{}, checker.Valid, ""},
		{"partition", `,"dropped":0`, StatsOptions{}, checker.Vacuous, ""},
		{"partition", `,"dropped":7`, StatsOptions{}, checker.Valid, "that partitions took effect: they dropped 7 packets"},
		{"power", `,"lost":0`, StatsOptions{MinOps: 1, Serving: []string{"n1", "n2"}}, checker.Valid, "the effect of power losses: they discarded 0 unsynced bytes"},
		{"power", ``, StatsOptions{MinOps: 1, Serving: []string{"n1", "n2", "n3"}}, checker.Vacuous, ""},
		{"power", `,"lost":0,"written":9`, StatsOptions{}, checker.Valid, "the effect of power losses: they discarded 0 unsynced bytes"},
		{"power", `,"lost":5,"written":0`, StatsOptions{}, checker.Vacuous, "no other file was seen to change either"},
		{"power", `,"lost":0,"written":0,"elsewhere":{"n2":["/db/a"],"n1":["/db/b","/db/a"]}`, StatsOptions{}, checker.Vacuous, "n1, n2 wrote to /db/a, /db/b instead"},
		{"power", ``, StatsOptions{MinOps: 1}, checker.Vacuous, ""},
		{"power", `,"lost":0,"lost-names":2`, StatsOptions{}, checker.Valid, "power losses undid 2 unsynced changes of directories"},
		{"disk", `,"affected":0`, StatsOptions{}, checker.Vacuous, "params.file matches"},
		{"disk", `,"affected":3`, StatsOptions{MinOps: 1, Serving: []string{"n1", "n2"}}, checker.Valid, "that disk faults took effect: they failed or delayed 3 system calls"},
		{"kill", ``, StatsOptions{MinOps: 1, Serving: []string{"n1", "n4"}}, checker.Valid, ""},
		{"reply-loss", ``, StatsOptions{MinOps: 1, Serving: []string{"n1", "n2"}}, checker.Valid, ""},
		{"reply-loss", ``, StatsOptions{MinOps: 1, Serving: []string{"n1", "n2", "n3"}}, checker.Vacuous, ""},
		{"loss", ``, StatsOptions{MinOps: 1, Serving: []string{"n1", "n2"}}, checker.Vacuous, ""},
	} {
		r := Stats(c.o).Check(t.Context(), afterFault(t, c.kind, c.toll, histories.Op{F: "write", Node: "n1"}))
		if r.Verdict != c.want || c.looked != "" && !slices.Contains(r.Checked, c.looked) && !strings.HasSuffix(r.Why, c.looked) {
			t.Errorf("%+v: %s %s %q", c, r.Verdict, r.Why, r.Checked)
		}
	}
}

func TestPowerLossBeforeAnyWriteBlamesNoDirectory(t *testing.T) {
	for f, want := range map[string]string{"dequeue": "no write of a client succeeded", "enqueue": "no node wrote to a data directory"} {
		r := Stats(StatsOptions{}).Check(t.Context(), afterFault(t, "power", `,"lost":0,"written":0`, histories.Op{F: f, Node: "n1"}))
		if r.Verdict != checker.Vacuous || !strings.Contains(r.Why, want) {
			t.Errorf("after %s: %s %s, want %q", f, r.Verdict, r.Why, want)
		}
	}
}

func TestSilentClientBlamesNoNode(t *testing.T) {
	for why, blamed := range map[string]bool{"timeout": true, histories.ClientSilent: false} {
		h := inTurn(t,
			histories.Op{Type: histories.Invoke, F: "read", Node: "n1", Final: true},
			histories.Op{Type: histories.Info, F: "read", Node: "n1", Final: true, Error: why})
		if r := Recovery(RecoveryOptions{Nodes: []string{"n1"}}).Check(t.Context(), h); (r.Verdict == checker.Invalid) != blamed {
			t.Errorf("%s: %s", why, r.Verdict)
		}
	}
}

func TestExitsUnderAFailingDisk(t *testing.T) {
	crash := func(kind string) histories.Op {
		return histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord, Value: histories.Encode(histories.Crash{Kind: kind})}
	}
	r := Panics().Check(t.Context(), inTurn(t, crash("failed-disk"), crash("repaired-disk"), crash("exit 1")))
	if len(r.Anomalies) != 1 || r.Anomalies[0].Ops[0] != 2 || !slices.Equal(r.Unchecked, []string{"exits of n1 under a failing disk: a node may give up on it"}) {
		t.Errorf("anomalies %v, unchecked %q: want only the last crash blamed, and the first named", r.Anomalies, r.Unchecked)
	}
}

func TestExitsOfRemovedMembers(t *testing.T) {
	exit := histories.Op{Process: histories.Named("n2"), Type: histories.Info, F: histories.CrashRecord, Value: histories.Encode(histories.Crash{Kind: histories.CrashRemoved})}
	r := Panics().Check(t.Context(), inTurn(t, exit))
	if len(r.Anomalies) > 0 || !slices.Equal(r.Unchecked, []string{"exits and fatal log lines of n2 while out of the group: a removed member may end"}) {
		t.Errorf("anomalies %v, unchecked %q: want no anomaly, and the exit named", r.Anomalies, r.Unchecked)
	}
}
