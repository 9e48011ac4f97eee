package story

import (
	"slices"

	"github.com/torture-harness/torture/internal/data/rollout"
)

// versionsMax is the greatest length of the list of versions.
const versionsMax = 400

// versionsThen returns a sentence with the version of each node at the anomaly, or "" if the run had no upgrade.
// If versions changed between the anomaly's first and last op, it tells both: a final read may reveal a loss by the old version.
func (s *scene) versionsThen() string {
	if len(s.versions) == 0 {
		return ""
	}
	at := func(i int) string { return "Versions " + s.at(i) + ": " + clip(s.versions.At(i).String(), versionsMax) }
	if len(s.ops) == 0 || slices.Equal(s.versions.At(s.ops[0]), s.versions.At(s.last)) {
		return at(s.last)
	}
	return at(s.ops[0]) + ". " + at(s.last)
}

// upgradedIn returns the version that the node has got during the outage o, or "" if it has kept its version.
func (s *scene) upgradedIn(o outage) string {
	for _, v := range s.versions {
		if v.Name == o.node && v.Next == "" && o.crash < v.Index && v.Index < o.restart {
			return clip(v.Version, 80)
		}
	}
	return ""
}

// migrations returns an event for each job that has run in its next version.
func (s *scene) migrations() (all []disturbance) {
	for _, v := range s.versions {
		if !v.Job || v.Next != "" || !s.matters(v.Index) {
			continue
		}
		effect := "the job " + clip(v.Name, 60) + " ran in its next version"
		all = append(all, disturbance{
			from: v.Index, to: v.Index, nodes: s.nodes, lasting: true, kind: rollout.Kind,
			effect: func() string { return effect }, text: func() string { return effect + " " + s.at(v.Index) },
		})
	}
	return all
}
