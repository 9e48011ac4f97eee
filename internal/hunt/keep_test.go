package hunt

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A process in which a handler does not come back does no more, and says why.
func TestStuckHere(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	out, err := part(t, "stuck").Output()
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		Tally Tally
		Err   string
	}
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got.Tally.Seeds != 1 || !slices.Equal(got.Tally.Found[0].Kinds, []string{"livelock"}) || !strings.Contains(got.Err, "still running") {
		t.Errorf("%+v, %s", got.Tally, got.Err)
	}
}

// What is found is kept as a run, which is what was found; what cannot be kept is
// told.
func TestKeeper(t *testing.T) {
	h := buggy(t)
	h.Seeds, h.KeepGoing = 3, true
	c := conductor()
	c.Store = t.TempDir()
	var lost []string
	k := &Keeper{Target: h.Target, Conductor: c, Lost: func(s Seed, why error) { lost = append(lost, why.Error()) }}
	h.Keep = func(s *Seed) { k.Keep(t.Context(), s) }
	tally, err := h.Run(t.Context())
	if err != nil || len(tally.Found) < 2 || tally.Failed != 0 || k.First == nil || k.First.Run.Run != tally.Found[0].Run || len(lost) > 0 {
		t.Fatalf("%+v, %v, %+v, %v", tally, err, k.First, lost)
	}
	for _, f := range tally.Found {
		if opened, err := store.Open(f.Run); err != nil || opened.Manifest.Seed != f.Seed || opened.History.Len() != f.Ops {
			t.Errorf("seed %d: %v, %v", f.Seed, opened, err)
		}
	}
	other := tally.Found[0]
	other.Hash = "another"
	c.Store = t.TempDir()
	if k.Keep(t.Context(), &other); !strings.Contains(other.Error, "not deterministic: repeated, it gave another history") {
		t.Errorf("%q", other.Error)
	}
	c.Store = "/dev/null/runs"
	if k.Keep(t.Context(), &other); len(lost) != 1 || !strings.Contains(lost[0], "/dev/null/runs") {
		t.Errorf("%q", lost)
	}
}

// A run is the same where a client's value is an object, whose members have an order only in
// the file.
func TestKeeperOfObjects(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	h := &Hunt{Target: target(t, "crdt"), Seeds: 1, Workers: processes(t, 1)}
	h.Base = faulty(h.Target, store.Manifest{Bug: "rga-order-by-arrival", TimeLimit: 5 * time.Second})
	c := conductor()
	c.Store = t.TempDir()
	k := &Keeper{Target: h.Target, Conductor: c}
	h.Keep = func(s *Seed) { k.Keep(t.Context(), s) }
	if tally, err := h.Run(t.Context()); err != nil || len(tally.Found) != 1 || tally.Failed > 0 {
		t.Errorf("%+v, %v", tally, err)
	}
}

// A process that simulates nothing itself has others keep a run, and shrink it.
func TestKeeperApart(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	h := buggy(t)
	h.Workers = processes(t, 1)
	c := conductor()
	c.Store = t.TempDir()
	k := &Keeper{Target: h.Target, Conductor: c, Start: h.Workers.Start, Apart: true}
	h.Keep = func(s *Seed) { k.Keep(t.Context(), s) }
	spent.Store(true) // here nothing could be
	defer spent.Store(false)
	tally, err := h.Run(t.Context())
	if err != nil || tally.Failed > 0 || k.First == nil || k.First.Err != nil || k.First.Run.Verdict != checker.Invalid {
		t.Fatalf("%+v, %v, %+v", tally, err, k.First)
	}
	small, err := k.Shrink(t.Context(), k.First.Run.Run, time.Minute)
	if err != nil || small.Verdict != checker.Invalid || small.Run != k.First.Run.Run+"-shrunk" || small.History.Len() >= k.First.Run.Ops/10 {
		t.Errorf("%+v, %v", small, err)
	}
	if _, err := k.Shrink(t.Context(), "nowhere", time.Minute); err == nil || !strings.Contains(err.Error(), "nowhere") {
		t.Errorf("%v", err)
	}
}
