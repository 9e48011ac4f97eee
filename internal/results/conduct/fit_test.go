package conduct

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
)

// scripted is the world of a system that starts with a script.
type scripted struct{ run.World }

func (scripted) CrashesFirstStarts() bool { return false }

func TestOnlyADrawnSequenceYieldsToTheSystem(t *testing.T) {
	const firstStart = "crash-in-first-start"
	for _, c := range []struct {
		sequence string
		drawn    bool
		want     string
	}{{firstStart, true, "crash-in-recovery"}, {firstStart, false, firstStart}, {"lag", true, "lag"}} {
		tr, dir := &run.Trial{Manifest: store.Manifest{Sequence: c.sequence, FaultsDrawn: c.drawn}}, store.Dir(t.TempDir())
		err := dir.Save(store.ManifestName, tr.Manifest)
		if err == nil {
			err = new(Conductor).fitWorld(tr, scripted{}, dir)
		}
		text, _ := os.ReadFile(filepath.Join(string(dir), store.ManifestName))
		var stored store.Manifest
		if err != nil || json.Unmarshal(text, &stored) != nil || stored.Sequence != c.want || tr.Manifest.Sequence != c.want {
			t.Errorf("%+v: the run has %q, and has stored %q; error %v", c, tr.Manifest.Sequence, stored.Sequence, err)
		}
	}
}
