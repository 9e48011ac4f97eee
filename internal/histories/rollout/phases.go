package rollout

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A Phase is the part of a run in which the cluster is old, mixed or new. The cluster is mixed from the first
// change of a version to the last. A migration is one change, and so is a step that replaces several nodes.
type Phase struct {
	Name      string `json:"name"`
	Successes int    `json:"ok"`       // operations of the load that succeeded
	Writes    int    `json:"writes"`   // those of them that may change the system's state
	Restarts  int    `json:"restarts"` // of nodes that kept their version
}

// Coverage says how much of an upgrade a run has tested.
type Coverage struct {
	Phases []Phase  `json:"phases"`           // those that the run has reached, in their order
	Behind []string `json:"behind,omitempty"` // the nodes and jobs that were never upgraded

	triedWrites bool
}

// A Stage has the ops of a Phase. It begins with the injection of a change, and so includes that change.
type Stage struct {
	Name string
	timeline.Period[int]
}

// Stages returns the stages that h has reached, in their order. They cover the whole history.
func Stages(h histories.History) []Stage {
	stages, _, _ := stagesOf(h, timeline.Of(h))
	return stages
}

// stagesOf also returns the faults that have changed a version, and the nodes and jobs that were never upgraded.
func stagesOf(h histories.History, line *timeline.Timeline) (stages []Stage, changes timeline.Faults, behind []string) {
	versions := In(h)
	for _, v := range versions.At(h.Len()) {
		if v.Next != "" {
			behind = append(behind, v.Name)
		}
	}
	changes = line.Faults.OfKind(Kind).Where(func(f timeline.Fault) bool {
		return slices.ContainsFunc(versions, func(v Version) bool { return v.Next == "" && f.Possibly.Contains(v.Index) })
	})
	begin := func(name string, from int) {
		if n := len(stages); n > 0 {
			stages[n-1].To = from - 1
		}
		stages = append(stages, Stage{name, timeline.Period[int]{From: from, To: histories.Never}})
	}
	begin("old", 0)
	if n := len(changes); n > 1 || n == 1 && behind != nil {
		begin("mixed", changes[0].Inject)
	}
	if n := len(changes); n > 0 && behind == nil {
		begin("new", changes[n-1].Inject)
	}
	return stages, changes, behind
}

// CoverageOf returns the coverage of h. readOnly reports whether an operation changes nothing.
func CoverageOf(h histories.History, readOnly func(histories.Op) bool) (c Coverage) {
	line := timeline.Of(h)
	stages, changes, behind := stagesOf(h, line)
	for _, s := range stages {
		c.Phases = append(c.Phases, Phase{Name: s.Name})
	}
	c.Behind = behind
	// Events during a change count for no phase, since the victim then runs in neither version.
	changing := changes.Possibly()
	phaseAt := func(i int) *Phase {
		if changing.Contains(i) {
			return new(Phase)
		}
		return &c.Phases[slices.IndexFunc(stages, func(s Stage) bool { return s.Contains(i) })]
	}
	for call := range h.Spans() {
		if h.Final(call.Begin) {
			continue
		}
		writes := !readOnly(h.At(call.Begin))
		c.triedWrites = c.triedWrites || writes
		if call.Outcome == histories.OK {
			p := phaseAt(call.End)
			if p.Successes++; writes {
				p.Writes++
			}
		}
	}
	for _, crash := range line.Crashes {
		if crash.To != histories.Never && phaseAt(crash.From) == phaseAt(crash.To) {
			phaseAt(crash.From).Restarts++
		}
	}
	return c
}

// Gaps returns a clause for each part of the upgrade that the run has not tested. Each phase needs minOps successes.
func (c Coverage) Gaps(minOps int) (gaps []string) {
	if c.Behind != nil || len(c.Phases) == 1 {
		gaps = append(gaps, "the upgrade did not reach "+cmp.Or(plural.List(c.Behind, "and"), "any node"))
	}
	for i, p := range c.Phases {
		switch {
		case p.Successes < minOps:
			gaps = append(gaps, fmt.Sprintf("only %d of the required %d operations succeeded in the %s cluster", p.Successes, minOps, p.Name))
		case p.Writes == 0 && c.triedWrites:
			gaps = append(gaps, "no write succeeded in the "+p.Name+" cluster")
		case p.Restarts == 0 && i > 0:
			gaps = append(gaps, "no node was restarted in the "+p.Name+" cluster")
		}
	}
	return gaps
}

// String returns a phrase such as "the old cluster (310 operations) and the new cluster (280 operations, 1 restart)".
func (c Coverage) String() string {
	var parts []string
	for _, p := range c.Phases {
		counts := plural.Count(p.Successes, "operation")
		if p.Restarts > 0 {
			counts += ", " + plural.Count(p.Restarts, "restart")
		}
		parts = append(parts, fmt.Sprintf("the %s cluster (%s)", p.Name, counts))
	}
	return plural.List(parts, "and")
}
