package generators

import (
	"encoding/json"
	"strconv"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

func TestBurstsKeepTheMeanRate(t *testing.T) {
	const ops, perSecond = 6000, 100
	inThrees := Map(func(op Op) Op {
		if n, _ := strconv.Atoi(string(op.Value)); n%3 < 2 {
			op.Ext = map[string]json.RawMessage{Burst: json.RawMessage("true")}
		}
		return op
	}, Count("submit", 0))
	g, ctx := Rate(perSecond, inThrees), NewContext(1, []string{"n1"}, 1, nil, nil)
	for n := 0; n < ops; {
		var op *Op
		var at histories.Time
		switch op, g, at = Ask(g, ctx); {
		case op != nil:
			n++
		case n%3 != 0:
			t.Fatalf("operation %d waits within its burst", n)
		default:
			ctx.Time = at
		}
	}
	if got, want := ctx.Time.Duration(), ops/perSecond*time.Second; (got - want).Abs() > want/20 {
		t.Errorf("%d operations took %v, want about %v", ops, got, want)
	}
}
