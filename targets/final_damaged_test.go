package targets

import (
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

func TestFinalOperationsEndAtADamagedNode(t *testing.T) {
	w := Workload{Final: func(Params, string) []FinalOp { return []FinalOp{{Op: gen.Op{F: "read"}}} }}
	p := Params{Nodes: []string{"n1"}, Recovery: 3 * time.Second}
	for _, c := range []struct {
		player histories.Player
		want   int // attempts, one each second
	}{
		{histories.Player{Failed: true}, 10},
		{histories.Player{Damaged: true}, 3},
		{histories.Player{Damaged: true, Failed: true}, 0},
	} {
		c.player.Node = "n1"
		ctx := gen.NewContext(1, p.Nodes, 1, nil, nil).WithRoles([]histories.Player{c.player})
		attempts := 0
		for g := w.FinalPhase(p); attempts < 10; attempts++ {
			ctx.Time = ctx.Time.Add(time.Second)
			op, rest, _ := gen.Ask(g, ctx)
			if op == nil {
				break
			}
			g, op.Type = gen.Tell(rest, ctx, *op), histories.Fail
			g = gen.Tell(g, ctx, *op)
		}
		if attempts != c.want {
			t.Errorf("%+v: %d attempts, want %d", c.player, attempts, c.want)
		}
	}
}
