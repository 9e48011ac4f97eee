package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
)

// load returns a sentence about the time in which the nodes' machine was overloaded, and in which nodes used
// up their own CPU limits. It returns "" if there was no such time.
func load(h histories.History) string {
	if h.Len() == 0 {
		return ""
	}
	span := brief(h.Time(h.Len() - 1).Duration())
	var parts []string
	if l := histories.Overloaded(h); l.For > 0 {
		sign := fmt.Sprintf("%.0f runnable threads on %d CPUs", l.Ready, l.Processors)
		if waits := overload.Waits(l); waits != "" {
			sign = waits
		}
		parts = append(parts, fmt.Sprintf("the machine was short of CPU for %s of %s (%s), which slowed the nodes", brief(l.For), span, sign))
	}
	throttled := map[string]time.Duration{}
	for i := range h.Len() {
		if h.Process(i) != histories.World || h.F(i) != overload.ThrottleRecord {
			continue
		}
		op := h.At(i)
		if t, err := histories.Decode[overload.Throttle](op); err == nil {
			throttled[op.Node] += t.For
		}
	}
	var nodes []string
	for _, node := range slices.Sorted(maps.Keys(throttled)) {
		nodes = append(nodes, fmt.Sprintf("%s for %s", node, brief(throttled[node])))
	}
	if len(nodes) > 0 {
		parts = append(parts, fmt.Sprintf("a node's own CPU limit, which excuses no anomaly, slowed %s of %s", clip(strings.Join(nodes, ", "), textValue), span))
	}
	return strings.Join(parts, "; ")
}
