package story

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
)

// brokenMax is the number of links that an explanation names for one fault of connections.
const brokenMax = 3

// lingering is the time after an operation in which a broken connection may still carry its work, as that of an outbox does.
const lingering = 200 * time.Millisecond

// broken returns a clause about the connections that a fault has broken, or "". It prefers those that broke
// during the anomaly's operations, and otherwise counts them.
func (s *scene) broken(iv timeline.Fault) string {
	if iv.Over < 0 {
		return ""
	}
	links := decode[nemesis.Evidence](s.h.Value(iv.Over)).Broken
	name := func(l nemesis.BrokenConnections) string {
		server := "a bystander or an outside server"
		if l.To != nemesis.Clients {
			server = s.names([]string{l.To}, iv.Inject)
		}
		return "from " + s.names([]string{l.From}, iv.Inject) + " to " + server
	}
	var near []nemesis.BrokenConnections
	for _, l := range links {
		if i := slices.IndexFunc(l.At, s.nearOps); i >= 0 {
			l.At = l.At[i:]
			near = append(near, l)
		}
	}
	slices.SortStableFunc(near, func(a, b nemesis.BrokenConnections) int { return cmp.Compare(a.At[0], b.At[0]) })
	slices.SortStableFunc(links, func(a, b nemesis.BrokenConnections) int { return cmp.Compare(b.Count, a.Count) })
	var parts []string
	heading := "broken around these operations: "
	for _, l := range near[:min(len(near), brokenMax)] {
		parts = append(parts, fmt.Sprintf("a connection %s at %.3fs", name(l), l.At[0].Duration().Seconds()))
	}
	if near == nil {
		heading = "broken connections: "
		for _, l := range links[:min(len(links), brokenMax)] {
			parts = append(parts, fmt.Sprintf("%d %s", l.Count, name(l)))
		}
	}
	if cmp.Or(len(near), len(links)) > brokenMax {
		parts = append(parts, "others")
	}
	if parts == nil {
		return ""
	}
	return " (" + heading + list(parts) + ")"
}

// nearOps reports whether the time t lies within an operation of the anomaly, or just after one. Final operations do not count.
func (s *scene) nearOps(t histories.Time) bool {
	return slices.ContainsFunc(s.ops, func(i int) bool {
		end := max(i, s.h.Pair(i))
		return !s.h.Final(i) && s.h.Time(s.begin(i)) <= t && t <= s.h.Time(end).Add(lingering)
	})
}
