package workload

import (
	"slices"

	"github.com/torture-harness/torture/internal/targets/registers"
)

// adaptToSessions adapts the traits of registers to a model of sessions. Such a model allows a node
// to answer on its own for ever. A lost write violates it only if the same session survives the
// outage, which is rare.
func adaptToSessions(e *evidence) {
	if registers.OfSessions(e.Model) {
		e.traits.defects = []Defect{missedOwnWrites, earlyEffects}
		e.traits.allows, e.traits.stricter = allSymptoms, guarantee{model: registers.Linearizable}
	}
}

// orderingModels are the models that forbid both defects of sessions.
var orderingModels = []string{"sequential", "causal", "causal-memory", "weak-causal", "pram"}

// missedOwnWrites needs reads of a key that their session wrote last. Under read-your-writes, the key must be new.
func (e *evidence) missedOwnWrites() (bool, string) {
	if e.Model == "read-your-writes" { // it may order any other write of the key after the session's own
		return e.whileLagging(true, e.sessions().OwnFirst)
	}
	return e.whileLagging(slices.Contains(orderingModels, e.Model), e.sessions().OwnWrite)
}

// earlyEffects needs reads of another node's write, each followed by a read of that writer's previous write.
func (e *evidence) earlyEffects() (bool, string) {
	if len(e.Nodes) < 2 {
		return false, ""
	}
	return e.whileLagging(slices.Contains(orderingModels, e.Model) || e.Model == "monotonic-writes", e.sessions().Cause)
}

// whileLagging completes the rule of a defect that breaks the order of a session. It shows only while
// a replica lags, so some reads must have been stale. probes is the number of reads that could show it.
func (e *evidence) whileLagging(forbidden bool, probes int) (bool, string) {
	switch lagged := e.sessions().Stale >= registers.Enough; {
	case !forbidden:
		return false, e.advise("", guarantee{model: "causal"})
	case !lagged && !e.External:
		return false, "few reads reached a lagging replica: --nemesis delay,partition"
	case !lagged:
		return false, "few reads reached a lagging replica: a higher --rate"
	}
	return probes >= registers.Enough, longer
}
