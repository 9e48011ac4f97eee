package recovery

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/rollout"
	"github.com/torture-harness/torture/internal/timeline"
)

// judgeUpgraded reports the nodes that never answered after a start in their next version. Such a start leaves its fault
// uncured, so the final operations are not judged. The node must have been silent for the recovery time after all other faults.
func (j judge) judgeUpgraded() {
	versions := rollout.In(j.h)
	// A node may wait for a peer that has crashed for good. That crash is an anomaly of its own.
	staysDown := func(c timeline.Crash) bool { return c.To == histories.Never && c.Kind != histories.CrashSupervised }
	if versions == nil || slices.ContainsFunc(j.line.Crashes, staysDown) {
		return
	}
	for _, f := range j.line.Faults {
		if f.Over < 0 || f.CuredWell || !f.Traits().Ends {
			continue
		}
		silence := j.calmBefore(f)
		for _, v := range versions.At(f.Over) {
			if v.Next == "" && silence > j.Recovery && j.silentFrom(f.Over, v.Name) && !j.damaged(v.Name) {
				j.With(fact.Nodes.Are(v.Name)).Addf(noRecovery, []int{j.line.Started(v.Name, f.Over), f.Over},
					"%s did not answer the probe alive in its new version, even after %v without any other fault. If it needs longer to start, declare a longer boot time",
					v.Name, silence.Round(time.Second))
			}
		}
	}
}

// calmBefore returns for how long no other fault had been in force when the last attempt to cure f ended. The time counts from
// the first attempt at the earliest. It is not positive if another fault was not cured by then.
func (j judge) calmBefore(f timeline.Fault) time.Duration {
	from := f.Cure
	for _, other := range j.line.Faults {
		switch {
		case other.Inject == f.Inject, other.Failed:
		case !other.CuredWell:
			return 0
		default:
			from = max(from, other.Over)
		}
	}
	return (j.h.Time(f.Over) - j.h.Time(from)).Duration()
}

// silentFrom reports whether the cure that completes with op i found the node down, and no request has succeeded there since.
func (j judge) silentFrom(i int, node string) bool {
	type check struct {
		Node, Want string
		OK         bool
	}
	var evidence struct{ Checks []check }
	if json.Unmarshal(j.h.Value(i), &evidence) != nil || !slices.Contains(evidence.Checks, check{node, "not down", false}) {
		return false
	}
	for ; i < j.h.Len(); i++ {
		if j.h.Process(i).Client() && j.h.Type(i) == histories.OK && j.h.Node(i) == node {
			return false
		}
	}
	return true
}
