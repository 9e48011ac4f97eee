package docker

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// A fault of any kind is not verified if it is acknowledged but not carried out, or
// carried out on another node. A cure is not verified if the fault continues.
func TestSabotage(t *testing.T) {
	defer func(d time.Duration) { cluster.DefaultRecovery = d }(cluster.DefaultRecovery)
	cfg := config(t, 3)
	cfg.Timeout = 300 * time.Millisecond
	d := start(t, cfg)
	d.do("n2", "write", "not synced") // so that a power loss has something to discard
	sabotage := func(s Sabotage) {
		d.w.cluster.Working.Wait()
		d.w.mu.Lock()
		defer d.w.mu.Unlock()
		d.w.faults.Sabotage = s
	}
	faults := slices.Concat(oneOfEach, aimed)
	for _, k := range nemesis.Kinds {
		if !slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Kind == k }) {
			t.Errorf("no fault of kind %s is tried", k)
		}
	}
	for _, f := range faults {
		t.Run(f.ID, func(t *testing.T) {
			d.at(t)
			for _, s := range []Sabotage{Idle, Elsewhere} {
				one := f
				one.ID += "-" + string(s)
				if s == Elsewhere && f.Kind == nemesis.Maintenance {
					continue // only the node could report what was done
				}
				sabotage(s)
				if e, done := d.nemesis(nemesis.InjectOp(one)); e.Verified || done.Type != histories.Info {
					t.Errorf("inject: %s: %+v", done.Type, e)
				}
				sabotage("")
				d.cure(one)
			}
			cluster.DefaultRecovery = 300 * time.Millisecond // do not wait long for a node that is not cured
			d.inject(f)
			sabotage(Uncured)
			if e, done := d.nemesis(nemesis.CureOp(f)); e.Verified || done.Type != histories.Info {
				t.Errorf("cure: %s: %+v", done.Type, e)
			}
			sabotage("")
			cluster.DefaultRecovery = 10 * time.Second
			d.cure(f)
		})
	}
	d.at(t)
}
