package story

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/report/cast"
)

// A Scene is the nodes and the faults that take part in an anomaly.
type Scene = cast.Scene

// A Fault is a fault or an outage in a Scene.
type Fault = cast.Fault

// Involved returns the nodes and the faults that take part in an anomaly. The faults are those that Explain
// tells if a is the only anomaly. Like sentences, its texts quote the system under test.
func Involved(r Run, a checker.Anomaly) Scene {
	s := newScene(newCluster(r), a).measured(extent.NewIndex(r.History, []checker.Anomaly{a}))
	if !r.byJudge(a) {
		s.events(templates[kinds.TraitsOf(s.toldAs().Kind).Story]) // it may find further nodes and ops, which decide on the faults
	}
	involved := cast.Scene{Actors: map[int]string{}, Nodes: sorted(s.nodes)}
	for _, i := range s.ops {
		if clear(s.named); s.node(i) != "" { // each label stands alone, so each has its role
			involved.Actors[i] = s.actor(i)
		}
	}
	for _, d := range s.chooseFaults().told {
		clear(s.named)
		involved.Faults = append(involved.Faults, cast.Fault{Kind: d.kind, From: d.from, To: d.to, Nodes: slices.Clone(d.nodes), Effect: d.effect()})
	}
	return involved
}
