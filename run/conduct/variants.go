package conduct

import (
	"fmt"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/data/variant"
	"github.com/torture-harness/torture/run"
)

// settleVariants fits the variants of the trial to the client of its world, and records the result in dir.
func settleVariants(tr *run.Trial, world run.World, dir store.Dir) error {
	var supports []string
	if w, ok := world.(interface{ ClientSupports() []string }); ok {
		supports = w.ClientSupports()
	}
	drawn := tr.Manifest.VariantsDrawn
	if err := tr.FitClient(supports); err != nil || !drawn {
		return err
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
