package hunts

import (
	"path"
	"slices"

	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/symptom"
)

// Heading returns plain words for what has broken in g, such as "acknowledged writes are lost" or "crash at worker: KeyError in load".
func (s Settings) Heading(g Group) string {
	if g.Standstill {
		return "the system stands still, according to the checker " + g.Cause
	}
	checker := s.checkerOf(g)
	heading, telling := symptom.Words(checker, g.Anomaly, extent.Shape(g.Shape))
	if g.Service != "" {
		heading += " at " + g.Service
	}
	if g.Cause != "" && (symptom.IsCrash(g.Anomaly) || kinds.TraitsOf(g.Anomaly).Story == kinds.Logged) {
		return heading + ": " + g.Cause
	}
	if rule := kinds.Rule(checker, g.Anomaly); !telling && rule != "" && checker != kinds.Judge {
		heading += ", against the rule that " + rule
	}
	return heading
}

// checkerOf returns the checker that has reported the example of g, or "" if that is unknown.
func (s Settings) checkerOf(g Group) (checker string) {
	hasGuarantees := g.Workload == "" || g.Workload == s.Workload
	for _, name := range s.Guarantees {
		switch name = path.Base(name); {
		case hasGuarantees && slices.Contains(kinds.Names(name), g.Anomaly):
			return name
		case name == kinds.Judge:
			checker = name
		}
	}
	return checker
}
