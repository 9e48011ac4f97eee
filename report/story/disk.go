package story

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/diskfault"
	"github.com/torture-harness/torture/nemesis"
)

// diskEffect returns a clause about f, a fault of the kind disk, with the roles at op i.
func (s *scene) diskEffect(f nemesis.Fault, i int) string {
	p, disk := f.Params, "the disk of "+s.names(f.Targets, i)
	calls := func(call string) string {
		if p.Once {
			call = "one " + call
		} else {
			call += "s"
		}
		if p.File != "" {
			call += " of " + clip(p.File, 60)
		}
		return call
	}
	switch p.Shape {
	case diskfault.Slow:
		return fmt.Sprintf("%s delayed %s by %s", disk, calls("sync"), brief(time.Duration(p.Delay)))
	case diskfault.Stall:
		return disk + " stalled " + calls("sync")
	case diskfault.FailWrite:
		return disk + " failed " + calls("write")
	case diskfault.FailSync:
		return disk + " failed " + calls("sync") + " (a second sync then succeeds, but writes nothing)"
	}
	return disk + " was full"
}

// lostName returns a clause about a name that the power loss of a group of nodes has undone, or "".
// It prefers the nodes of the anomaly.
func (s *scene) lostName(group []outage) string {
	for _, iv := range s.h.Intervals() {
		if iv.Kind != string(nemesis.Power) || iv.InForce < 0 {
			continue
		}
		e := decode[nemesis.Evidence](s.h.Value(iv.InForce))
		aside := func(n nemesis.LostName) bool { return !slices.Contains(s.nodes, n.Node) }
		for _, n := range slices.Concat(slices.DeleteFunc(slices.Clone(e.Names), aside), e.Names) {
			if !slices.ContainsFunc(group, func(o outage) bool { return o.node == n.Node && iv.Inject < o.crash && o.crash < iv.InForce }) {
				continue
			}
			what, more := "the name", ""
			if n.Change != "creation" {
				what = "the " + clip(n.Change, 20) + " of"
			}
			if e.LostNames > 1 {
				more = fmt.Sprintf("; %d unsynced names in all", e.LostNames)
			}
			return fmt.Sprintf(" (%s lost %s %s, because it had not synced the directory%s)", n.Node, what, clip(n.Path, 100), more)
		}
	}
	return ""
}
