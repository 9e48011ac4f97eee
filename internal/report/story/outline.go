package story

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// An Outline has the main parts of an explanation, for a result that must be short.
type Outline struct {
	Anomaly checker.Anomaly // the one that Explain tells
	Rule    string          // the rule that it breaks; "" if that is not known
	Damage  []Sentence      // how large the whole damage is
	Events  []Sentence      // what happened, told once
	Context []Sentence      // such as two primaries, or lines of the logs
	Faults  []string        // a clause for each fault that bears on the anomaly; without one, what the network may do at any time
	Doubt   string          // why the client may be at fault instead of the system, or ""
}

// OutlineOf returns the outline of what Explain tells. There must be an anomaly.
func OutlineOf(r Run, anomalies []checker.Anomaly) Outline {
	damage := extent.NewIndex(r.History, anomalies)
	anomalies = explainedFirst(r, anomalies, damage)
	s := newScene(newCluster(r), anomalies[0])
	o := Outline{Anomaly: s.Anomaly}
	if r.byJudge(s.Anomaly) {
		o.Events = s.judgement()
	} else {
		o.Damage = sentences(s.measured(damage).wholeDamage())
		explained := s.toldAs()
		o.Events, o.Rule = s.events(templates[kinds.TraitsOf(explained.Kind).Story]), r.rule(explained)
		o.Context = slices.Concat(sentences(s.duringMigration(), s.primaries(), s.surge()), s.fromLogs(), sentences(s.damages(), s.versionsThen()))
		o.Doubt = s.doubt(anomalies)
	}
	for _, d := range s.chooseFaults().told {
		o.Faults = append(o.Faults, d.text())
	}
	if o.Faults == nil {
		o.Faults = appendSome(nil, s.links())
	}
	return o
}
