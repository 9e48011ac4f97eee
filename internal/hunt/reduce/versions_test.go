package reduce

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

func TestReverseOrderKeepsTheLeaderLast(t *testing.T) {
	sys := system.System{Nodes: []system.Node{{Name: "n1", Role: "app"}, {Name: "n2", Role: "app"}, {Name: "n3", Role: "worker"}, {Name: "n4", Role: "db"}}}
	targets := func(s Schedule) (all []string) {
		for _, f := range s.Faults() {
			all = append(all, f.Params.Shape+strings.Join(f.Targets, ""))
		}
		return all
	}
	for steps, want := range map[string]string{
		"n1 restart n2 n3 n4": "[n3 restartn1 n2 n1 n4] [app worker]",
		"n1 n2 n4":            "[n1 n2 n4] []",
	} {
		s := Schedule{Reigns: []store.Reign{{Leaders: []string{"n4"}}}}
		for i, step := range strings.Fields(steps) {
			f := nemesis.Fault{ID: fmt.Sprint(i), Kind: nemesis.Upgrade, Targets: []string{step}}
			if step == rollout.Restart {
				f.Targets, f.Params.Shape = []string{"n1"}, step
			}
			s.Ops = append(s.Ops, nemesis.InjectOp(f), nemesis.CureOp(f))
		}
		before := fmt.Sprint(targets(s))
		reversed, order := s.inReverseOrder(sys)
		if got := fmt.Sprint(targets(reversed), order); got != want || fmt.Sprint(targets(s)) != before {
			t.Errorf("%s: got %s, want %s. The original is now %v", steps, got, want, targets(s))
		}
	}
}
