package hunt

import (
	"errors"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets/all"
)

// The same seed gives the same history, whatever the target and the faults, and
// whether somebody has simulated before in the process or not.
func TestDeterminism(t *testing.T) {
	seeds := 2
	if testing.Short() {
		seeds = 1
	}
	w, err := Process(part(t, "worker"))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	here, err := Here(conductor())
	if err != nil {
		t.Fatal(err)
	}
	for _, tested := range all.Targets() {
		h := &Hunt{Target: tested, Base: faulty(tested, store.Manifest{TimeLimit: 6 * time.Second})}
		for seed := range uint64(seeds) {
			first, err1 := here.Simulate(t.Context(), Request{Manifest: h.Manifest(seed), Hash: true})
			second, err2 := w.Simulate(t.Context(), Request{Manifest: h.Manifest(seed), Hash: true})
			if err := errors.Join(err1, err2); err != nil || first.Hash == "" || first.Hash != second.Hash || first.Ops < 100 || first.Error != "" {
				t.Errorf("%s, seed %d: %+v, then %+v; %v", tested.Name, seed, first, second, err)
			}
		}
	}
}

// Where crashes came is told of seeds in which there were to be any.
func TestGaps(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	total := target(t, "total")
	h := &Hunt{Target: total, Base: store.Manifest{Nemesis: []string{"kill", "loss"}, TimeLimit: 10 * time.Second}, Seeds: 6}
	tally, err := h.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g := tally.Gaps
	if g == nil || g.Occurred != len(g.Classes) || g.Crashed == 0 || g.Crashed > g.Occurred || g.SharpHit == 0 || g.SharpHit > g.Sharp || g.Sharp >= g.Occurred {
		t.Fatalf("gaps %+v", g)
	}
	seen := map[string]bool{}
	for _, c := range g.Classes {
		seen[c.Handler+": "+c.After+", "+c.Before] = true
	}
	for _, want := range []string{"start: role, sync", "request broadcast: begin, write"} {
		if !seen[want] {
			t.Errorf("no class %q among %v", want, seen)
		}
	}
	h = &Hunt{Target: total, Base: store.Manifest{Nemesis: []string{"loss"}, TimeLimit: 10 * time.Second}, Seeds: 1}
	if tally, err := h.Run(t.Context()); err != nil || tally.Gaps != nil {
		t.Errorf("gaps without kill or power: %+v, %v", tally.Gaps, err)
	}
}
