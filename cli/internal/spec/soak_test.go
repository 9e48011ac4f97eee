package spec

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/histories/worldkind"
)

func TestCommandsOfASoak(t *testing.T) {
	s := Spec{Command: Run, World: worldkind.Containers.Name, Seed: 3, System: System{At: []string{"db:1"}, Client: "c"}}.Giving("at", "client", "seed", "time-limit")
	s.Base.TimeLimit = 8 * time.Hour
	soak := s.Soak()
	for got, want := range map[string]string{
		soak.String():           "hunt --at db:1 --client c --for 1h0m0s",
		soak.OfSeed(7).String(): "run --at db:1 --client c --swarm --seed 7",
		soak.Identity():         "--at db:1 --client c",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if !soak.Endless() || soak.Giving("seeds").Endless() {
		t.Error("--for alone must limit a soak, unless it has --seeds")
	}
}
