package sequence

import (
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
)

func compactingLoad() gen.Generator { return gen.Clients(&writing{compactsEvery: 7}) }

// timedCrashes counts the injections of h that have waited for a compaction: those during one, those at
// the moment of its answer, and the others.
func timedCrashes(h histories.History) (during, atAnswer, astray int) {
	var latest histories.Op
	for _, op := range h.All() {
		switch n, _ := noteOf(op); {
		case op.F == variant.CompactBefore:
			latest = op
		case op.F != histories.Inject || op.Type != histories.Invoke || n.InCompaction == 0:
		case latest.F != "" && latest.Type == histories.Invoke:
			during++
		case latest.Time == op.Time:
			atAnswer++
		default:
			astray++
		}
	}
	return during, atAnswer, astray
}

func TestCrashesFollowTheCompactionsOfClients(t *testing.T) {
	for seed := range uint64(5) {
		w := newWorld(t, "crash-in-maintenance", clusterOf(3), store.Manifest{Nemesis: allKinds, TimeLimit: time.Minute}, seed)
		h := w.run(w.Generator(compactingLoad()))
		during, atAnswer, astray := timedCrashes(h)
		if during == 0 || atAnswer == 0 || astray > 0 {
			t.Errorf("%s: %d crashes during compactions, %d at their answers, %d elsewhere", w, during, atAnswer, astray)
		}

		w.slowness, w.TimeLimit = 13*ms, length(h)
		replay := w.run(w.Replay(scriptOf(h), compactingLoad()))
		if d, a, _ := timedCrashes(replay); d != during || a != atAnswer {
			t.Errorf("%s: a slower replay has %d and %d such crashes: want %d and %d", w, d, a, during, atAnswer)
		}
	}
}

func TestReplayGoesOnWithoutCompactions(t *testing.T) {
	w := newWorld(t, "crash-in-maintenance", clusterOf(3), store.Manifest{Nemesis: allKinds}, 0)
	h := w.run(w.Generator(compactingLoad()))
	during, atAnswer, _ := timedCrashes(h)
	w.TimeLimit = length(h)
	if _, _, astray := timedCrashes(w.run(w.Replay(scriptOf(h), load()))); astray == 0 || astray != during+atAnswer {
		t.Errorf("the replay has %d of %d crashes", astray, during+atAnswer)
	}
}
