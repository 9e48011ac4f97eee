package conduct

import (
	"fmt"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/run"
)

// fitWorld fits the variants, the model and the sequence of the trial to its started world, and records the result in dir.
func (c *Conductor) fitWorld(tr *run.Trial, world run.World, dir store.Dir) error {
	var supports []string
	if w, ok := world.(interface{ ClientSupports() []string }); ok {
		supports = w.ClientSupports()
	}
	before := tr.Manifest
	if err := tr.FitClient(supports); err != nil {
		return err
	}
	starter, ok := world.(interface{ CrashesFirstStarts() bool })
	if before.FaultsDrawn && ok && !starter.CrashesFirstStarts() {
		tr.Manifest.Sequence = sequence.WithoutFirstStart(before.Sequence)
	}
	if tr.Manifest.Model != before.Model {
		c.say("the run checks the model " + tr.Manifest.Model + ", which this server promises for such transactions. --model names another")
	} else if !before.VariantsDrawn && tr.Manifest.Sequence == before.Sequence {
		return nil
	}
	return dir.Save(store.ManifestName, tr.Manifest)
}

// lackingVariants returns an entry of Outcome.Misses for each variant that the client could add.
func lackingVariants(m store.Manifest) (misses []string) {
	for _, name := range m.VariantsLacking {
		misses = append(misses, fmt.Sprintf("those that need the variant %s, which %s (add it to the client: the workloads command has the requests of %s)", name, variant.Named(name).Doc, m.Workload))
	}
	return misses
}
