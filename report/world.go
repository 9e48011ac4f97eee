package report

import (
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/worldkind"
)

// A report has the manifest of a run, but not its run.Place. The functions of this file derive
// from the manifest what a report must know about the world.

// generated reports whether a generator planned the operations of the run m. An explored run has
// none, so its seed, rate and time limit had no effect.
func generated(m store.Manifest) bool { return m.Explored == nil }

// foreignClients reports whether the history comes from other clients than those of torture's own
// nodes. Such clients may record outcomes wrongly.
func foreignClients(m store.Manifest) bool { return m.System || m.Target == "" }

// simulatedClocks reports whether the nodes of the run m had the simulator's clocks, which differ
// even without a fault.
func simulatedClocks(m store.Manifest) bool { return worldkind.Named(m.World).SkewedClocks }
