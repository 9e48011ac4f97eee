package sequence

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// triesOf returns the number of tries in h. The run must have enough operations, and none before the last try has ended.
func (w *world) triesOf(h histories.History) (n int) {
	w.Helper()
	used, erasing := false, false
	for _, op := range h.All() {
		f, _ := nemesis.Decode(op)
		switch {
		case op.Process.Client():
			used = true
		case op.Type == histories.Invoke && op.F == histories.Inject && f.Erases():
			n, erasing = n+1, true
		case op.Type == histories.Fail, op.Type == histories.OK && op.F == histories.Cure:
			erasing = false
		}
		if used && erasing {
			w.Fatalf("%s: at op %d, a client has begun before the end of the tries", w, op.Index)
		}
	}
	stats := health.Stats(health.StatsOptions{MinOps: w.MinOps, Serving: w.Nodes, Faults: []string{"kill"}})
	if r := stats.Check(w.Context(), h); r.Verdict != checker.Valid {
		w.Errorf("%s: %s", w, r.Why)
	}
	return n
}

func TestTriesPrecedeTheClients(t *testing.T) {
	for _, c := range []struct{ points, least, most int }{{3, 4, 4}, {100, 10, 14}} {
		w := newWorld(t, firstStart, clusterOf(3), store.Manifest{Nemesis: allKinds}, 0)
		w.firstPoints, w.Pace.Overtime = c.points, 0
		h := w.play()
		n := w.triesOf(h)
		if s := Summarize(firstStart, h); n < c.least || n > c.most || s.Completed == 0 {
			t.Errorf("%+v: %d tries, and %v", c, n, s)
		}
		w.boot, w.TimeLimit = w.boot/2, length(h) // the nodes are up before the next line is due
		if again := w.triesOf(w.run(w.Replay(scriptOf(h), load()))); again != n {
			t.Errorf("%+v: the replay has %d of %d tries", c, again, n)
		}
	}
}

func TestRefusedTryLeavesOtherCrashes(t *testing.T) {
	w := newWorld(t, firstStart, clusterOf(3), store.Manifest{Nemesis: allKinds}, 0)
	w.firstPoints = 0
	h := w.play()
	if s := Summarize(firstStart, h); w.triesOf(h) != 1 || s.Rounds < 2 || s.Completed != 0 {
		t.Errorf("%d tries, and %v", w.triesOf(h), s)
	}
	w.firstPoints, w.TimeLimit = 1, length(h)+time.Second // the script has no cure for the try
	w.triesOf(w.run(w.Replay(scriptOf(h), load())))
}

func TestCheckSystem(t *testing.T) {
	for want, s := range map[string]system.System{
		"jobs":           {Jobs: []system.Node{{}}},
		"bystanders":     {Bystanders: []system.Node{{}}},
		"shared volumes": {Nodes: []system.Node{{}, {Shared: []system.SharedVolume{{}}}}},
		"depends_on":     {Nodes: []system.Node{{}, {After: []system.Dependency{{}}}}},
	} {
		if err := (Config{Name: firstStart, System: s}).CheckSystem(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
		if err := (Config{Name: "lag", System: s}).CheckSystem(); err != nil {
			t.Error(err)
		}
	}
}
