package docker

import (
	"os"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/nemesis"
)

// foreignUpgrade upgrades nodes whose log of data is a declared file, which must not be copied anew.
func foreignUpgrade(t *testing.T, d *driver) {
	strike := func(f nemesis.Fault) {
		d.inject(f)
		d.cure(f)
	}
	d.do("n1", "add", 1)
	strike(nemesis.Fault{ID: "restart", Kind: nemesis.Upgrade, Targets: []string{"n3"}, Params: nemesis.Params{Shape: rollout.Restart}})

	// A kill makes the node look shut down, so only its container shows that the upgrade was skipped.
	kill := nemesis.Fault{ID: "kill", Kind: nemesis.Kill, Targets: []string{"n1"}}
	step := nemesis.Fault{ID: "step", Kind: nemesis.Upgrade, Targets: kill.Targets}
	sabotage := func(s Sabotage) {
		d.w.mu.Lock()
		defer d.w.mu.Unlock()
		d.w.faults.Sabotage = s
	}
	d.inject(kill)
	sabotage(Idle)
	if e, _ := d.nemesis(nemesis.InjectOp(step)); e.Verified {
		t.Errorf("an upgrade without a new container is verified: %+v", e)
	}
	sabotage("")
	d.cure(kill)
	d.cure(step)
	d.sabotaged(step)

	strike(nemesis.Fault{ID: "all", Kind: nemesis.Upgrade, Targets: d.w.Nodes()})
	strike(nemesis.Fault{ID: "power", Kind: nemesis.Power, Targets: d.w.Nodes()})
	if op := d.do("n1", "read", nil); string(op.Value) != "[1]" {
		t.Errorf("read %s %s, want [1]", op.Value, op.Error)
	}
	if err := d.w.Close(); err != nil {
		t.Fatal(err)
	}
	log, err := os.ReadFile(store.Dir(d.w.cluster.Config.Dir).NodePath("n3", store.NodeLogName))
	for text, want := range map[string]int{"listening": 4, "RELEASE=next": 2, "mounted": 2} {
		if strings.Count(string(log), text) != want {
			t.Errorf("want %q %d times in the log of n3 (%v):\n%s", text, want, err, log)
		}
	}
}
