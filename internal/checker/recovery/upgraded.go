package recovery

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// judgeStop judges an upgrade that has stopped. A failed migration leaves the run without a verdict, since it may
// be a mistake in the set-up. The checker panics reports a node that kept exiting.
func (j judge) judgeStop() {
	switch stop, i, stopped := rollout.StopIn(j.h); {
	case !stopped || stop.Loops():
	case stop.Node == "":
		why, log, quotes := strings.Cut(strings.TrimSpace(stop.Why), "\n")
		if quotes {
			why += ". Its log ends with: " + strings.TrimSpace(log[strings.LastIndexByte(log, '\n')+1:])
		}
		j.Undecided(reason.Independent(j.Stats, "the migration has failed, so the run ended before any node was upgraded: "+why))
	default:
		j.With(fact.Nodes.Are(stop.Node)).Addf(noRecovery, []int{j.line.Started(stop.Node, i), i},
			"%s did not become healthy after its step of the upgrade, even after %v without any other fault: %.400s. The upgrade stopped there. If the node needs longer, declare a longer boot time",
			stop.Node, stop.Waited, stop.Why)
	}
}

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
		silent := j.silentAfter(f)
		if silent == nil {
			continue
		}
		silence := j.calmBefore(f, versions)
		for _, v := range versions.At(f.Over) {
			if v.Next == "" && silence > j.Recovery && slices.Contains(silent, v.Name) && !j.damaged(v.Name) {
				j.With(fact.Nodes.Are(v.Name)).Addf(noRecovery, []int{j.line.Started(v.Name, f.Over), f.Over},
					"%s did not answer the probe alive in its new version, even after %v without any other fault. If it needs longer to start, declare a longer boot time",
					v.Name, silence.Round(time.Second))
			}
		}
	}
}

// calmBefore returns for how long no other fault had been in force when the last attempt to cure f ended. The time counts from
// the first attempt at the earliest. It is not positive if another fault was not cured by then.
func (j judge) calmBefore(f timeline.Fault, versions rollout.Versions) time.Duration {
	// A node that is silent in its old version, or with a damaged file, may be what the victim of f waits for.
	excuses := func(node string) bool {
		return j.damaged(node) || !slices.ContainsFunc(versions, func(v rollout.Version) bool { return v.Name == node && v.Next == "" })
	}
	from := f.Cure
	for _, other := range j.line.Faults {
		switch silent := j.silentAfter(other); {
		case other.Inject == f.Inject, other.Failed:
		case silent != nil && !slices.ContainsFunc(silent, excuses): // the new version hangs there too
			from = max(from, other.Cure)
		case !other.CuredWell:
			return 0
		default:
			from = max(from, other.Over)
		}
	}
	return (j.h.Time(f.Over) - j.h.Time(from)).Duration()
}

// silentAfter returns the nodes that did not answer at the last attempt to cure f, a crash or a pause, and have served no request since.
func (j judge) silentAfter(f timeline.Fault) (nodes []string) {
	var evidence struct {
		Checks []struct {
			Node, Want string
			OK         bool
		}
	}
	if f.Over < 0 || f.CuredWell || json.Unmarshal(j.h.Value(f.Over), &evidence) != nil {
		return nil
	}
	for _, c := range evidence.Checks {
		wantsAnswer := c.Want == faultkind.WantNot+faultkind.WantDown || c.Want == faultkind.WantNot+faultkind.WantPaused
		if !c.OK && wantsAnswer && !j.servedAfter(f.Over, c.Node) {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// servedAfter reports whether a request has succeeded at the node after op i.
func (j judge) servedAfter(i int, node string) bool {
	for ; i < j.h.Len(); i++ {
		if j.h.Process(i).Client() && j.h.Type(i) == histories.OK && j.h.Node(i) == node {
			return true
		}
	}
	return false
}
