package conduct

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/targets/all"
)

// The files of a run in containers are read one after the other, and the records of some nodes arrive late.
func TestJudgeSoFarWithUnevenFiles(t *testing.T) {
	c := &Conductor{Targets: all.Targets()}
	for _, bug := range []string{"", "deliver-on-arrival"} {
		tr, err := c.Trial(named(t, c, "causal"), store.Manifest{Seed: 1, Bug: bug, TimeLimit: 12 * time.Second, Rate: 30, Nemesis: []string{"delay"}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		h, r, err := tr.Simulate(t.Context())
		if err != nil || (r.Verdict == checker.Invalid) != (bug != "") {
			t.Fatalf("bug %q: %v, %v", bug, r.Verdict, err)
		}
		for _, behind := range []string{"harness", "n1"} {
			written, err := store.Create(filepath.Join(t.TempDir(), "run"), tr.Manifest)
			if err != nil {
				t.Fatal(err)
			}
			for i, op := range h.All() {
				source := "harness"
				if !op.Process.Client() && !op.Process.Nemesis() && op.Process != histories.World {
					source = op.Process.String()
				}
				if at := op.Time.Duration(); at > 11*time.Second || source == behind && at > 8*time.Second {
					continue
				}
				op.Lamport = uint64(i + 1)
				if err := written.Record(op); err != nil {
					t.Fatal(err)
				}
			}
			if err := written.CloseAs(store.Killed); err != nil {
				t.Fatal(err)
			}
			if v, err := c.JudgeSoFar(t.Context(), string(written.Dir)); err != nil || (v != nil) != (bug != "") {
				t.Errorf("bug %q, with the file of %s behind: %v, %v", bug, behind, v, err)
			}
		}
	}
}
