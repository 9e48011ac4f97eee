package docker

import (
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
)

// Sabotage is an error that a test builds into a world of containers: faults are
// acknowledged, but not enacted as requested. The evidence must reveal that.
type Sabotage = ledger.Sabotage

const (
	Liar      = cluster.SabotageLiar      // agents acknowledge requests, and ignore them
	Powerless = cluster.SabotagePowerless // agents lack the Linux capabilities that they need
	Idle      = ledger.Idle               // faults have no effect
	Elsewhere = ledger.Elsewhere          // each fault affects the node after its target
	Uncured   = ledger.Endless            // cures have no effect
)
