package docker

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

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
