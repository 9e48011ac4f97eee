package realsystem

import (
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestCatchUpSparesReadOnlyNodes(t *testing.T) {
	s := system.System{Nodes: []system.Node{{Name: "n1"}, {Name: "n2", ReadOnly: true}}}
	for f, want := range map[string]string{"send": "n1", "poll": "n2"} {
		w := targets.Workload{CatchUp: func(targets.Params) gen.Generator { return gen.Of(gen.Op{F: f, Node: "n2"}) }}
		op, _, _ := sparingReadOnly(w, s).CatchUp(targets.Params{}).Op(gen.NewContext(0, s.Serving(), 2, nil, nil))
		if op.Node != want {
			t.Errorf("a final %s for n2 goes to %s: want %s", f, op.Node, want)
		}
	}
}
