package overload

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

const (
	// loopMin is the number of immediate exits in a row that slowness does not explain. A node may exit a few
	// times while a slow peer starts.
	loopMin = 5
	// immediate is the longest life of a process that exits at once. A slow node that loses a lease runs for longer.
	immediate = 10 * time.Second
)

// byItself reports whether the crash c is an exit of the node that no fault has caused.
func byItself(t *timeline.Timeline, c timeline.Crash) bool {
	ofFault := faultkind.Of(c.Kind).Ends || slices.Contains([]string{"", diskfault.Exit, diskfault.Repair, histories.CrashRemoved}, c.Kind)
	return !ofFault && !t.Damage.Damaged(c.Node, c.From)
}

// looping returns the nodes that were in a crash loop between two ops, or within twice the margin before the first.
func looping(t *timeline.Timeline, from, to int) (nodes []string) {
	inRow := map[string]int{}
	for _, c := range t.Crashes {
		lived := (t.Time(c.From) - t.Time(t.Started(c.Node, c.From))).Duration()
		if inRow[c.Node]++; !byItself(t, c) || lived > immediate {
			inRow[c.Node] = 0
		}
		if inRow[c.Node] >= loopMin && c.From <= to && t.Time(from) <= t.Time(c.From).Add(2*margin) {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// exited reports whether the node had exited for good at op i, or was in a crash loop then.
// The harness may see an exit before it has recorded it, so a record soon after op i counts too.
func exited(t *timeline.Timeline, node string, i int) bool {
	c, down := t.CrashAt(node, i)
	if next := t.Lives.Next(node, i); !down && next != histories.Never && t.Time(next) <= t.Time(i).Add(immediate) {
		c, down = t.CrashAt(node, next)
	}
	return down && c.Kind != histories.CrashSupervised && byItself(t, c) || slices.Contains(looping(t, i, i), node)
}
