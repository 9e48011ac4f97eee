package drill

import (
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

func TestTimes(t *testing.T) {
	const second = histories.Time(time.Second)
	for name, c := range map[string]struct {
		heal    string
		outcome histories.Type // of the injection, which takes 2 s
		cure    histories.Time
	}{
		"a heal waits for the interval": {"undo", histories.OK, 21 * second},
		"no heal":                       {"", histories.OK, 18 * second},
		"a failed fault":                {"undo", histories.Info, 18 * second},
	} {
		m := store.Manifest{TimeLimit: time.Minute, Interval: 3 * time.Second, Drill: &store.Drill{Fault: "do", Heal: c.heal}}
		g, ctx := Generator(m), gen.NewContext(0, nil, 1, []histories.Process{Kind.Process()}, nil)
		ctx.Time = second
		var times []histories.Time
		for g != nil {
			op, rest, wake := gen.Ask(g, ctx)
			if g = rest; op == nil {
				ctx.Time = wake
				continue
			}
			times, ctx = append(times, ctx.Time), ctx.After(*op)
			g = gen.Tell(g, ctx, *op)
			done := *op
			done.Type, done.Time = c.outcome, ctx.Time+2*second
			ctx = ctx.After(done)
			ctx.Time = done.Time
			g = gen.Tell(g, ctx, done)
		}
		if len(times) != 2 || times[0] != 16*second || times[1] != c.cure {
			t.Errorf("%s: the ops begin at %v, want 16s and %v", name, times, c.cure)
		}
	}
}
