package docker

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

func TestEventsOfTriggers(t *testing.T) {
	w, err := newWorld(Config{
		Dir: t.TempDir(), Nodes: []string{"n1", "n2"}, Primary: "leader", Triggers: []nemesis.Trigger{{On: nemesis.OnLog, Pattern: `^saved \d+$`}},
		Foreign: &Foreign{System: system.System{Nodes: []system.Node{{Name: "n1"}, {Name: "n2"}}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	write := func(node int, chunks ...string) {
		log, err := w.members[node].guest.openLog()
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		for _, chunk := range chunks {
			if _, err := log.Write([]byte(chunk)); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(0, "saved 1\n") // while the cluster starts
	w.began.Store(1)
	write(1, "not saved 2\n\x1b[1msav", "ed 3\x1b[0m\r\nsaved 4")
	var got []string
	for op, ok := w.out.take(); ok; op, ok = w.out.take() {
		got = append(got, fmt.Sprintf("%s %s %s", op.F, op.Node, op.Value))
	}
	if want := []string{`trigger n2 {"on":"log:^saved \\d+$","line":"saved 3"}`}; !slices.Equal(got, want) {
		t.Errorf("records %q, want %q", got, want)
	}

	for i, c := range []struct {
		node, role string
		isNew      bool
	}{{"n1", "leader", false}, {"n1", "leader", false}, {"n2", "candidate", false}, {"n2", "leader", true}, {"n1", "", false}, {"n1", "leader", true}} {
		if isNew := w.setRole(c.node, histories.Role{Role: c.role}); isNew != c.isNew {
			t.Errorf("step %d: %s as %q is a new leader: %v", i, c.node, c.role, isNew)
		}
	}
}

// faultAtNewLeader expects an event when n2 leads again after a restart, and none for its first term.
// The evidence of a fault at the event has the time since then.
func faultAtNewLeader(t *testing.T, d *driver) {
	d.record(0, "n2", histories.SeenRoleRecord)
	kill := nemesis.Fault{ID: "depose", Kind: nemesis.Kill, Targets: []string{"n2"}}
	if e, _ := d.nemesis(nemesis.InjectOp(kill)); e.Latency != 0 {
		t.Errorf("a fault without a trigger has the latency %v", e.Latency)
	}
	if slices.ContainsFunc(d.history, func(op histories.Op) bool { return op.F == histories.TriggerRecord }) {
		t.Error("the first leader counts as a new one")
	}
	d.nemesis(nemesis.CureOp(kill))
	event := d.record(0, histories.World.String(), histories.TriggerRecord)
	now := d.w.Now()
	on := &nemesis.Trigger{On: nemesis.OnLeader, Node: event.Node, Late: histories.Duration(now - event.Time)}
	inject := nemesis.InjectOp(nemesis.Fault{ID: "strike", Kind: nemesis.Pause, Targets: []string{event.Node}, Params: nemesis.Params{Trigger: on}})
	inject.Time = now
	e, done := d.nemesis(inject)
	if event.Node != "n2" || !e.Verified || e.Latency <= on.Late || e.Latency > histories.Duration(done.Time-event.Time) {
		t.Errorf("after the event at %s and %v, the evidence at %v is %+v", event.Node, event.Time, done.Time, e)
	}
}
