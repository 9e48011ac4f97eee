package run

import (
	"cmp"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestASetThatIsOutKeepsAllSetsInUse(t *testing.T) {
	const firstKey, sets, outSet, ops = 1000, 5, 2, 5000
	for _, c := range []struct {
		f, err    string // of the requests that fail at outSet, once it is full
		staysLive bool
	}{{"add", "timeout", true}, {"read", "timeout", true}, {"add", string(system.NotLeader), false}, {"", "", false}} {
		p := targets.Params{FirstKey: firstKey, Variants: []string{variant.SeveralSets}}
		f := &freshSets{g: targets.SystemWorkload("set").Ops(p), firstKey: firstKey, live: make([]liveSet, sets)}
		f.live[outSet].adds = fullSet
		ctx := gen.NewContext(1, []string{"n1"}, 1, nil, nil)
		readsOfRetired := 0
		for range ops {
			op, rest, _ := f.Op(ctx)
			done := *op
			done.Type = histories.OK
			if op.F == c.f && f.position(done) == outSet {
				done.Type, done.Error = histories.Fail, c.err
			}
			if op.F == "read" && f.position(done) < f.retired-sets {
				readsOfRetired++
			}
			f = rest.Update(ctx, done).(*freshSets)
		}
		if c.staysLive != (f.retired == 0) || c.staysLive != (readsOfRetired == 0) {
			t.Errorf("failures of %s with %q: %d sets were retired, and the older ones got %d reads", cmp.Or(c.f, "nothing"), c.err, f.retired, readsOfRetired)
		}
	}
}
