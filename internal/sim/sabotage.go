package sim

import "github.com/torture-harness/torture/internal/nemesis/ledger"

// Sabotage is an error that a test builds into the simulator: faults are acknowledged,
// but not enacted as requested. The evidence must reveal that.
type Sabotage = ledger.Sabotage

const (
	Idle    = ledger.Idle      // faults have no effect
	Astray  = ledger.Elsewhere // each fault affects the node after its target
	OneWay  = ledger.OneWay    // faults of links and clients act in one direction instead of both, or in the opposite one
	Endless = ledger.Endless   // cures have no effect
)
