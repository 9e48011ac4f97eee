package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

func TestJumpsOnly(t *testing.T) {
	s := clusterState{Cluster: Cluster{Nodes: names(3), JumpsOnly: true}}
	ahead := map[bool]int{}
	for seed := range uint64(200) {
		f, result := choose(rand.New(rand.NewPCG(seed, 1)), Clock, []term{{word: "one"}}, s)
		f.ID = "x"
		offset := time.Duration(f.Params.Offset)
		if result != chosen || f.Validate() != nil || f.Params.Shape != "jump" || offset.Abs() < time.Second || offset.Abs() > 100*time.Second {
			t.Fatalf("seed %d draws %+v", seed, f)
		}
		ahead[offset > 0]++
	}
	if len(ahead) != 2 {
		t.Errorf("all jumps have one direction: %v", ahead)
	}
}

func TestClockOfCutLeaderIsSetBack(t *testing.T) {
	for aim, follows := range map[string]bool{"primaries": true, "partition=primaries; clock=n1": false} {
		c := group(3)
		c.JumpsOnly = true
		p := Plan{Kinds: []Kind{Clock, Partition}, Interval: time.Second, Cluster: c, TimeLimit: 30 * time.Second, Containers: true, Aim: must(ParseAim(aim, c))}
		const runs = 20
		setBacks := 0
		for seed := range uint64(runs) {
			var cut histories.Op
			for _, op := range newWorld(t, seed, p).run(p.Generator(), time.Hour) {
				if op.Type != histories.Invoke || op.F != histories.Inject {
					continue
				}
				f, since := must(Decode(op)), (op.Time - cut.Time).Duration()
				switch {
				case f.Kind == Partition:
					cut = op
				case !follows && !slices.Equal(f.Targets, []string{"n1"}):
					t.Fatalf("aim %q, seed %d: %s strikes %v", aim, seed, f.ID, f.Targets)
				case cut.Value != nil && since >= setBackSoonest && since <= setBackLatest && f.Params.Offset < 0:
					setBacks++
				}
			}
		}
		if follows && setBacks < 2*runs {
			t.Errorf("aim %q: %d clocks jump back just after a partition in %d runs: want two a run", aim, setBacks, runs)
		}
	}
}
