package timeline

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// startMax is the longest time for which a node counts as starting if the harness does not wait for it.
const startMax = 5 * time.Second

// Starting reports whether the node was still starting at op i, and returns the record of that restart.
//
// That needs a heal that restarted the node, and has not seen it come up. The node must not have served a request or
// taken a role since. If the heal has ended without seeing the node, the start lasts for at most startMax.
func (t *Timeline) Starting(node string, i int) (restart int, ok bool) {
	if restart = t.Started(node, i); restart == 0 || t.Lives.Next(node, restart) < i {
		return 0, false
	}
	unseen := func(f Fault) bool {
		if !f.Traits().Ends || f.Cure < 0 || restart < f.Cure || orNever(f.Over) < restart {
			return false
		}
		return orNever(f.Over) > i || t.Time(i) <= t.Time(restart).Add(startMax) && t.leftUnseen(f, node)
	}
	if !slices.ContainsFunc(t.Faults.On(node), unseen) {
		return 0, false
	}
	for j := restart + 1; j < min(i, t.h.Len()); j++ {
		if t.showsLife(node, j, restart) {
			return 0, false
		}
	}
	return restart, true
}

// BeforeStart returns the node's crashes since it last worked, if it was still starting at op i. Otherwise it returns nil.
// Each of them but the first has struck during a restart.
func (t *Timeline) BeforeStart(node string, i int) (crashes []Crash) {
	for {
		restart, starting := t.Starting(node, i)
		c, _ := t.CrashAt(node, restart)
		if !starting || c.Node == "" {
			return crashes
		}
		crashes, i = slices.Insert(crashes, 0, c), c.From
	}
}

// leftUnseen reports whether the completed heal of f has failed its check of the node, or has left the node to another fault.
func (t *Timeline) leftUnseen(f Fault, node string) bool {
	type check struct {
		Node string
		OK   bool
	}
	evidence, _ := histories.Decode[struct {
		Checks  []check
		Holders []string
	}](t.h.At(f.Over)) // malformed evidence shows neither
	holds := func(other Fault) bool { return slices.Contains(evidence.Holders, other.ID) }
	return slices.Contains(evidence.Checks, check{node, false}) || slices.ContainsFunc(t.Faults.On(node), holds)
}

// showsLife reports whether op i proves that the node has been at work since its restart.
func (t *Timeline) showsLife(node string, i, restart int) bool {
	if p := t.h.Process(i); p.Client() {
		return t.h.Type(i) == histories.OK && t.h.Node(i) == node && t.h.Pair(i) > restart
	} else if p.String() != node {
		return false
	}
	f := t.h.F(i)
	return (f == histories.SeenRoleRecord || f == histories.RoleRecord) && text(jsontext.Field(t.h.Value(i), "role")) != ""
}

// Missed reports whether f is a crash that has waited for a step of its victims, and has ended none of them.
func (t *Timeline) Missed(f Fault) bool {
	struck := func(c Crash) bool {
		return c.Kind == f.Kind && f.Inject < c.From && c.From <= f.Possibly.To && slices.Contains(f.Targets, c.Node)
	}
	on := text(jsontext.Field(f.Param("trigger"), "on"))
	return !f.Verified && f.Traits().Ends && (on == "disk" || on == "send") && !slices.ContainsFunc(t.Crashes, struck)
}
