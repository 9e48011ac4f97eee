package targets

import (
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

func TestLastAcquiresFindTheLeader(t *testing.T) {
	for leader, want := range map[string]int{"n1": objects, "n2": objects, "n3": objects, "none": 0} {
		p := Params{Nodes: []string{"n1", "n2", "n3"}, Clients: 6}
		g, ctx := SystemWorkload("lock").CatchUp(p), gen.NewContext(1, p.Nodes, p.Clients, nil, nil)
		g = g.Update(ctx, gen.Op{Type: histories.OK, F: "locked", Final: true})
		acquired, acquires := map[string]bool{}, 0
		for steps := 0; g != nil && steps < 1000; steps++ {
			op, rest, at := g.Op(ctx)
			if g = rest; op == nil {
				ctx.Time = max(ctx.Time, at)
				continue
			}
			op.Final = true
			done := *op
			if done.Type, done.Error = histories.Fail, "not-leader"; op.Node == leader {
				done.Type, done.Error, acquired[string(op.Key)] = histories.OK, "", true
				acquires++
			}
			g = gen.Tell(gen.Tell(g, ctx, *op), ctx, done)
		}
		// Without a leader they go on until the run ends its final phase, since one may yet be elected.
		if ended := g == nil; ended != (leader != "none") {
			t.Errorf("leader %s: the final acquires have ended: %v", leader, ended)
		}
		if len(acquired) != want || acquires != want {
			t.Errorf("leader %s: %d acquires of %d locks, want %d", leader, acquires, len(acquired), want)
		}
	}
}
