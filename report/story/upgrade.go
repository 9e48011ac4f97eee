package story

import (
	"github.com/torture-harness/torture/internal/rollout"
	"github.com/torture-harness/torture/internal/symptom"
)

// versionsMax is the greatest length of the list of versions.
const versionsMax = 400

// versionsThen returns a sentence with the version of each node at the anomaly, or "" if the run had no upgrade.
func (s *scene) versionsThen() string {
	at := s.last
	if symptom.IsCrash(s.Kind) && len(s.ops) > 0 { // the further ops are crashes after restarts
		at = s.ops[0]
	}
	if len(s.versions) == 0 {
		return ""
	}
	return "Versions " + s.at(at) + ": " + clip(s.versions.At(at).String(), versionsMax)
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
