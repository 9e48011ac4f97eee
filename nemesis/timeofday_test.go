package nemesis

import (
	"math/rand/v2"
	"testing"
	"time"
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
